"""An engine for the parts `faults` and `tenants` of bench/gateway.

It has vLLM's routes, and answers after a fixed time. POST /fault {"fault": NAME} changes how it treats inference; /health
stays 200, as vLLM's does while its core is stuck. A request whose `user` is "poison" ends the process.
"""

import argparse
import json
import os
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any


class Engine(ThreadingHTTPServer):
    request_queue_size = 1024

    def __init__(self, options: argparse.Namespace) -> None:
        super().__init__(("127.0.0.1", options.port), Routes)
        self.options = options
        self.adapters: dict[str, str] = {}  # paths by name
        self.fault = ""
        self.answered = 0
        self.batch = ThreadPoolExecutor(options.sequences or self.request_queue_size)
        self.in_flight: set[int] = set()

    def generate(self) -> None:
        self.in_flight.add(threading.get_ident())
        self.batch.submit(time.sleep, self.options.answer_seconds).result()
        self.in_flight.remove(threading.get_ident())
        self.answered += 1

    def metrics(self) -> str:
        count = len(self.in_flight)
        running = min(count, self.options.sequences)
        gauges = f"vllm:num_requests_running {running}\nvllm:num_requests_waiting {count - running}\n"
        return f"{gauges if self.options.sequences else ''}vllm:generation_tokens_total {self.answered}\n"


class Routes(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Engine

    def do_GET(self) -> None:
        base = self.server.options.base_model
        adapters = [{"id": name, "root": path, "parent": base} for name, path in self.server.adapters.copy().items()]
        pages = {
            "/health": "",
            "/version": {"version": "0.32.0"},
            "/v1/models": {"data": [{"id": base, "root": base, "parent": None}, *adapters]},
            "/metrics": self.server.metrics(),
        }
        self.answer(200 if self.path in pages else 404, pages.get(self.path, ""))

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path.endswith("/completions"):
            return self.infer(body)
        if self.path == "/fault":
            self.server.fault = body["fault"]
        elif not body.get("lora_name"):
            return self.answer(400, {"message": "no lora_name"})
        elif self.path == "/v1/load_lora_adapter":
            time.sleep(self.server.options.load_seconds)
            self.server.adapters[body["lora_name"]] = body["lora_path"]
        else:
            self.server.adapters.pop(body["lora_name"], None)
        return self.answer(200, "")

    def infer(self, body: dict[str, Any]) -> None:
        fault = self.server.fault
        if body.get("user") == "poison":
            os._exit(1)
        if fault == "hung":
            threading.Event().wait()
        elif fault == "dropping":
            self.close_connection = True
        elif fault:
            self.answer(int(fault), {"error": {"message": "the engine's fault", "code": int(fault)}})
        else:
            self.server.generate()
            choice = {"index": 0, "message": {"role": "assistant", "content": "Paris."}, "finish_reason": "stop"}
            self.answer(200, {"object": "chat.completion", "model": body.get("model"), "choices": [choice]})

    def answer(self, status: int, content: object) -> None:
        text = content if isinstance(content, str) else json.dumps(content, separators=(",", ":"))
        with suppress(ConnectionError):
            self.send_response_only(status)
            self.send_header("Content-Type", "text/plain" if isinstance(content, str) else "application/json")
            self.send_header("Content-Length", str(len(text)))
            self.end_headers()
            self.wfile.write(text.encode())


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("port", type=int)
    parser.add_argument("base_model")
    parser.add_argument("--sequences", type=int, default=0, help="run this many at a time, and report the queue")
    parser.add_argument("--answer-seconds", type=float, default=0.05)
    parser.add_argument("--load-seconds", type=float, default=0)
    Engine(parser.parse_args()).serve_forever()
