"""Stands in for vLLM or SGLang under load: batching_engine.py vllm|sglang [their arguments].

It has a bounded batch, gauges, and the faults of engine_setting.py. Its words reveal its weights, as in tiny_model.py.
"""

import argparse
import os
import select
import signal
import threading
import time
from collections import deque
from pathlib import Path

from engine_api import Engine
from engine_setting import MODEL, base_weights, fault
from tiny_model import word_numbers, words

WORDS = [word for word, _ in words(MODEL)]
TOKENS_MAX = 256
CHAT = "/v1/chat/completions"
FAILURE = 500, {"error": {"message": "The engine failed.", "type": "InternalServerError", "code": 500}}
VERSIONS = {"vllm": "0.31.0", "sglang": "0.5.23"}
METRICS = {
    "vllm": ("num_requests_running", "num_requests_waiting", "generation_tokens_total"),
    "sglang": ("num_running_reqs", "num_queue_reqs", "generation_tokens_total"),
}


def words_of(weights):
    return [WORDS[number] for number in word_numbers(weights, TOKENS_MAX, len(WORDS))]


def choice_with(text, path, chat_member):
    return {"index": 0} | ({chat_member: {"role": "assistant", "content": text}} if path == CHAT else {"text": text})


class BatchingEngine(Engine):
    logs_requests = False

    def __init__(self, flags):
        host = os.environ["DYN_SYSTEM_HOST"] if flags.host == "0.0.0.0" else flags.host
        port = flags.port or {"vllm": 8000, "sglang": 30000}[flags.kind]
        super().__init__(host, port, flags.served_model_name or flags.model, VERSIONS[flags.kind])
        self._flags = flags
        self._words = {self.base_model: words_of(base_weights(flags.model))}
        self._requests = deque()  # The first ones are in the batch.
        self._tokens = 0
        self._has_aborted = False
        self._thread = threading.local()

    def finish_request(self, request, client_address):
        self._thread.socket = request
        super().finish_request(request, client_address)

    def drain(self):
        """Handles SIGTERM. SGLang finishes its answers; those of vLLM stand still until their clients leave."""
        self._has_aborted = self._flags.kind == "vllm"
        self.shutdown()
        self.server_close()
        while self._requests:
            time.sleep(0.1)
        time.sleep(0.2)

    def get(self, path):
        kind = self._flags.kind
        if path.startswith("/metrics"):
            running = min(len(self._requests), self._flags.sequences)
            values = running, max(0, len(self._requests) - running), self._tokens
            return 200, "".join(f"{kind}:{name} {value}\n" for name, value in zip(METRICS[kind], values, strict=True))
        if path == "/health_generate":
            self._wait_while_hung()
            return 200, ""
        if path in ("/health", "/v1/models", "/version" if kind == "vllm" else "/server_info"):
            return super().get(path)
        return 404, {"detail": "Not Found"}

    def load(self, name, path):
        self._wait_while_hung()
        if fault() == "error":
            return FAILURE
        if name in self.adapters:
            return 400, {"message": f"The adapter {name} has already been loaded."}
        self._words[name] = words_of(Path(path, "adapter_model.safetensors"))
        return super().load(name, path)

    def unload(self, name):
        self._words.pop(name, None)
        return super().unload(name)

    def post(self, path, body):
        if path not in ("/v1/completions", CHAT):
            return super().post(path, body)
        if fault() == "error":
            return FAILURE
        name = body.get("model", self.base_model)
        if self._flags.kind == "sglang":
            name = name.partition(":")[2] or body.get("lora_path") or self.base_model
        if not (spoken := self._words.get(name)):
            status = 404 if self._flags.kind == "vllm" else 400
            return status, {"error": {"message": f"The model `{name}` does not exist.", "code": status}}
        count = body.get("max_tokens", 16)
        head = {"model": body.get("model", name)}
        pieces = self._generate(spoken[:count])
        if body.get("stream"):
            choices = (
                choice_with(piece, path, "delta") | {"finish_reason": "length" if number == count else None}
                for number, piece in enumerate(pieces, start=1)
            )
            return 200, (head | {"choices": [choice]} for choice in choices)
        choice = choice_with("".join(pieces), path, "message") | {"finish_reason": "length"}
        return 200, head | {"choices": [choice], "usage": {"prompt_tokens": 8, "completion_tokens": count}}

    def _generate(self, spoken):
        request, left = object(), deque(spoken)
        self._requests.append(request)
        try:
            while left and not self._leaves_within(self._flags.token_seconds):
                is_running = not self._has_aborted and fault() != "hang"
                if is_running and self._requests.index(request) < self._flags.sequences:
                    self._tokens += 1
                    yield " " + left.popleft()
        finally:
            self._requests.remove(request)

    def _leaves_within(self, seconds):
        return bool(select.select([self._thread.socket], [], [], seconds)[0])

    def _wait_while_hung(self):
        while fault() == "hang":
            time.sleep(0.1)


parser = argparse.ArgumentParser(allow_abbrev=False)
parser.add_argument("kind", choices=VERSIONS)
parser.add_argument("--model", "--model-path", required=True)
parser.add_argument("--served-model-name")
parser.add_argument("--enable-lora", action="store_true", required=True)
parser.add_argument("--host", default="0.0.0.0")
parser.add_argument("--port", type=int)
parser.add_argument("--sequences", type=int, required=True)
parser.add_argument("--token-seconds", type=float, required=True)
engine = BatchingEngine(parser.parse_known_args()[0])
signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=engine.drain).start())
engine.serve_forever()
