"""The HTTP server and the adapter routes that all stand-ins for vLLM and SGLang share.

The scripts beside this file run in pods and images, so it imports only the standard library.
"""

import itertools
import json
import os
import socket
import sys
from collections.abc import Iterable
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

Document = dict[str, Any]
# A status with text, JSON, or the events of a stream. None closes the connection without an answer.
Reply = tuple[int, str | Document | Iterable[Document]] | None


class Server(ThreadingHTTPServer):
    request_queue_size = 1024
    logs_requests = True

    def __init__(self, host: str, port: int) -> None:
        """As in vLLM, `--uds=PATH` replaces the port, and an old socket at that path is an error."""
        path = next((word.removeprefix("--uds=") for word in sys.argv if word.startswith("--uds=")), "")
        self.address_family = socket.AF_UNIX if path else socket.AF_INET6 if ":" in host else socket.AF_INET
        super().__init__((host, port), _Handler, bind_and_activate=not path)
        if path:
            self.socket.bind(path)
            self.server_activate()

    def get_request(self) -> tuple[socket.socket, Any]:
        connection, address = super().get_request()
        return connection, address or ("", 0)

    def respond(self, method: str, path: str, body: Document) -> Reply:
        raise NotImplementedError


class Engine(Server):
    """Loads, lists and unloads adapters. Subclasses add other routes in get() and post()."""

    def __init__(self, host: str, port: int, base_model: str, version: str) -> None:
        super().__init__(host, port)
        self.base_model, self.version = base_model, version
        self.adapters: dict[str, str] = {}  # paths by name

    def respond(self, method: str, path: str, body: Document) -> Reply:
        if method == "GET":
            return self.get(path)
        if not path.endswith("load_lora_adapter"):
            return self.post(path, body)
        if not (name := body.get("lora_name")):
            return 400, {"message": "The request needs a lora_name."}
        if path.endswith("/load_lora_adapter"):
            return self.load(name, body["lora_path"])
        if name in self.adapters:
            return self.unload(name)
        if path.startswith("/v1/"):  # vLLM's route
            return 404, f"The lora adapter '{name}' cannot be found."
        return 400, {"success": False, "error_message": f"LoRA with name {name} does not exist."}

    def get(self, path: str) -> Reply:
        base = self.base_model
        if path == "/v1/models":
            adapters = [{"id": name, "root": root, "parent": base} for name, root in self.adapters.copy().items()]
            models = [{"id": base, "root": base, "parent": None, "owned_by": "vllm"}, *adapters]
            return 200, {"object": "list", "data": models}
        return 200, "" if path == "/health" else {"version": self.version}

    def post(self, path: str, body: Document) -> Reply:
        return 400, {"message": f"This engine does not answer {path}."}

    def load(self, name: str, path: str) -> Reply:
        self.adapters[name] = path
        return 200, {"success": True}

    def unload(self, name: str) -> Reply:
        self.adapters.pop(name, None)
        return 200, {"success": True}


def chat_completion(model: str, text: str) -> Document:
    choice = {"index": 0, "message": {"role": "assistant", "content": text}, "finish_reason": "stop"}
    return {"object": "chat.completion", "model": model, "choices": [choice]}


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Server

    def setup(self) -> None:
        super().setup()
        if self.server.address_family != socket.AF_UNIX:
            self.connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, True)

    def do_GET(self) -> None:
        if self.path == "/v1/realtime":
            return self._echo()
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        key = os.environ.get("VLLM_API_KEY")
        if key and self.path.startswith("/v1/") and self.headers["Authorization"] != f"Bearer {key}":
            reply: Reply = 401, {"error": "Unauthorized"}
        elif (reply := self.server.respond(self.command, self.path, body)) is None:
            self.close_connection = True
            return
        status, content = reply
        if self.server.logs_requests:
            self.log_request(status)
        with suppress(ConnectionError):
            self.send_response_only(status)
            if isinstance(content, str | dict):
                self._send_body(content)
            else:
                self._send_events(content)

    do_POST = do_DELETE = do_GET

    def _echo(self) -> None:
        """Stands in for a WebSocket: after the upgrade, every byte comes back."""
        self.send_response_only(101)
        self.send_header("Upgrade", self.headers["Upgrade"])
        self.end_headers()
        self.close_connection = True
        while data := self.connection.recv(65536):
            self.wfile.write(data)

    def _send_body(self, content: str | Document) -> None:
        data = (content if isinstance(content, str) else json.dumps(content, separators=(",", ":"))).encode()
        self.send_header("Content-Type", "text/plain" if isinstance(content, str) else "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def _send_events(self, events: Iterable[Document]) -> None:
        self.send_header("Content-Type", "text/event-stream")
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        lines = (f"data: {json.dumps(event)}\n\n".encode() for event in events)
        for chunk in itertools.chain(lines, [b"data: [DONE]\n\n", b""]):
            self.wfile.write(b"%x\r\n%s\r\n" % (len(chunk), chunk))
