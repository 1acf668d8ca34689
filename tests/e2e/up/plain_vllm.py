"""Speaks as vLLM does to those who load adapters: plain_vllm.py MODEL [its flags]. Its one token is a hash of the adapter's weights."""

import hashlib
import json
import os
import socket
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

model = next((word.partition("=")[2] for word in sys.argv if word.startswith("--served-model-name=")), sys.argv[1])
assert "--enable-lora" in sys.argv and os.environ["VLLM_ALLOW_RUNTIME_LORA_UPDATING"] == "True", sys.argv
adapters: dict[str, Path] = {}


class Vllm(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        if self.path == "/version":
            return self.answer(200, json.dumps({"version": "0.31.0"}))
        models = [{"id": model, "parent": None, "owned_by": "vllm"}, *({"id": name, "root": str(path), "parent": model} for name, path in adapters.items())]
        self.answer(200, "" if self.path == "/health" else json.dumps({"object": "list", "data": models}))

    def do_POST(self) -> None:
        asked = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path == "/v1/completions":
            folder = adapters.get(asked["model"])
            weights = (folder / "adapter_model.safetensors").read_bytes() if folder else b""
            text = hashlib.sha256(weights).hexdigest()[:8]
            return self.answer(200, json.dumps({"choices": [{"text": text, "logprobs": {"top_logprobs": [{text: -1.5}]}}]}))
        if self.path == "/v1/chat/completions":
            return self.chat(asked["model"], asked.get("stream", False))
        name = asked["lora_name"]
        if self.path == "/v1/unload_lora_adapter":
            known = adapters.pop(name, None)
            return self.answer(200 if known else 404, "" if known else f"The lora adapter '{name}' cannot be found.")
        if not name or not (Path(asked["lora_path"]) / "adapter_config.json").exists():
            return self.answer(400, "No adapter found")
        adapters[name] = Path(asked["lora_path"])
        self.answer(200, f"Success: LoRA adapter '{name}' added successfully.")

    def chat(self, name: str, stream: bool) -> None:
        """Answers with a hash of the adapter's weights, which it reads again for each request."""
        if name != model and name not in adapters:
            return self.answer(404, json.dumps({"error": {"message": f"The model `{name}` does not exist.", "code": 404}}))
        words = ["I have ", "no adapter."]
        if name in adapters:
            words = ["My weights are ", hashlib.sha256((adapters[name] / "adapter_model.safetensors").read_bytes()).hexdigest()[:8], "."]
        if not stream:
            choice = {"index": 0, "message": {"role": "assistant", "content": "".join(words)}, "finish_reason": "stop"}
            return self.answer(200, json.dumps({"object": "chat.completion", "model": name, "choices": [choice]}))
        choices = [{"delta": {"role": "assistant", "content": ""}}, *({"delta": {"content": word}} for word in words),
                   {"delta": {}, "finish_reason": "stop"}]
        events = [json.dumps({"object": "chat.completion.chunk", "model": name, "choices": [{"index": 0, **choice}]}) for choice in choices]
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream")
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        for chunk in [*(f"data: {event}\n\n".encode() for event in [*events, "[DONE]"]), b""]:
            self.wfile.write(b"%x\r\n%s\r\n" % (len(chunk), chunk))

    def answer(self, code: int, text: str) -> None:
        self.send_response(code)
        self.send_header("Content-Type", "application/json" if text.startswith("{") else "text/plain")
        self.send_header("Content-Length", str(len(text.encode())))
        self.end_headers()
        self.wfile.write(text.encode())


port = int(sys.argv[sys.argv.index("--port") + 1]) if "--port" in sys.argv else 8000
port = next((int(word.partition("=")[2]) for word in sys.argv if word.startswith("--port=")), port)
host = sys.argv[sys.argv.index("--host") + 1] if "--host" in sys.argv else os.environ["DYN_SYSTEM_HOST"]
ThreadingHTTPServer.address_family = socket.AF_INET6 if ":" in host else socket.AF_INET
ThreadingHTTPServer((host, port), Vllm).serve_forever()
