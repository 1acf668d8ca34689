"""An engine for the parts `faults` and `tenants` of bench/gateway.

It has vLLM's routes, and answers after a fixed time. POST /fault {"fault": NAME} changes how it treats inference; /health
stays 200, as vLLM's does while its core is stuck. A request whose `user` is "poison" ends the process.
"""

import argparse
import os
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from harness.stand_ins.engine_api import Document, Engine, Reply, chat_completion


class FaultyEngine(Engine):
    logs_requests = False

    def __init__(self, options: argparse.Namespace) -> None:
        super().__init__("127.0.0.1", options.port, options.base_model, "0.32.0")
        self.options = options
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

    def get(self, path: str) -> Reply:
        if path == "/metrics":
            return 200, self.metrics()
        return super().get(path) if path in {"/health", "/version", "/v1/models"} else (404, "")

    def load(self, name: str, path: str) -> Reply:
        time.sleep(self.options.load_seconds)
        return super().load(name, path)

    def post(self, path: str, body: Document) -> Reply:
        if path == "/fault":
            self.fault = body["fault"]
            return 200, ""
        return self.infer(body) if path.endswith("/completions") else super().post(path, body)

    def infer(self, body: Document) -> Reply:
        fault = self.fault
        if body.get("user") == "poison":
            os._exit(1)
        if fault == "hung":
            threading.Event().wait()
        if fault == "dropping":
            return None
        if fault:
            return int(fault), {"error": {"message": "the engine's fault", "code": int(fault)}}
        self.generate()
        return 200, chat_completion(body.get("model", ""), "Paris.")


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("port", type=int)
    parser.add_argument("base_model")
    parser.add_argument("--sequences", type=int, default=0, help="run this many at a time, and report the queue")
    parser.add_argument("--answer-seconds", type=float, default=0.05)
    parser.add_argument("--load-seconds", type=float, default=0)
    FaultyEngine(parser.parse_args()).serve_forever()
