"""Stands in for `vllm serve DIRECTORY` with Llama 8B: batch slots limit a batch, and take memory from the KV cache.

GPU_ROOM_BYTES is what the slots and the cache share.
"""

import argparse
import os
import signal
import threading
import time
from collections import Counter

from engine_api import Document, Engine, Reply, chat_completion

SLOT_BYTES, TOKEN_BYTES, CONTEXT, BLOCK = 92_364_800, 131_072, 131_072, 16
ANSWER_SECONDS = 1


class SlottedVllm(Engine):
    logs_requests = False

    def __init__(self, flags: argparse.Namespace) -> None:
        super().__init__(flags.host or os.environ["DYN_SYSTEM_HOST"], flags.port, flags.served_model_name, "0.31.0")
        self.directory, self.slots = flags.model, flags.max_loras
        self.blocks = (int(os.environ["GPU_ROOM_BYTES"]) - self.slots * SLOT_BYTES) // TOKEN_BYTES // BLOCK
        assert self.blocks * BLOCK >= CONTEXT, "the KV cache cannot hold the longest request"
        assert (flags.max_cpu_loras or self.slots) >= self.slots, "max_cpu_loras must be >= max_loras"
        self.running: Counter[str] = Counter()
        self.waiting = self.tokens = 0
        self.changed = threading.Condition()

    def get(self, path: str) -> Reply:
        if path.startswith("/metrics"):
            return 200, self.metrics()
        if path != "/v1/models":
            return super().get(path)
        adapters = [
            {"id": name, "root": root, "parent": self.base_model} for name, root in self.adapters.copy().items()
        ]
        return 200, {"data": [{"id": self.base_model, "root": self.directory, "parent": None}, *adapters]}

    def metrics(self) -> str:
        tokens = self.blocks * BLOCK
        size = f'kv_cache_max_concurrency="{tokens / CONTEXT}",kv_cache_size_tokens="{tokens}"'
        with self.changed:
            return (
                f'vllm:cache_config_info{{block_size="{BLOCK}",{size},num_gpu_blocks="{self.blocks}"}} 1.0\n'
                f"vllm:num_requests_running {self.running.total()}\n"
                f"vllm:num_requests_waiting {self.waiting}\n"
                'vllm:num_requests_waiting_by_reason{reason="capacity"} 0\n'
                f"vllm:generation_tokens_total {self.tokens}\n"
            )

    def post(self, path: str, body: Document) -> Reply:
        name = body["model"]
        if name != self.base_model and name not in self.adapters:
            return 404, {"error": {"message": f"The model `{name}` does not exist.", "code": 404}}
        if path == "/v1/completions":  # an agent's probe
            return 200, {"choices": [{"text": name, "logprobs": {"top_logprobs": [{name: -1.5}]}}]}
        with self.changed:
            self.waiting += 1
            self.changed.wait_for(lambda: name in self.running or len(self.running) < self.slots)
            self.waiting -= 1
            self.running[name] += 1
        time.sleep(ANSWER_SECONDS)
        with self.changed:
            self.running -= Counter([name])
            self.tokens += 1
            self.changed.notify_all()
        return 200, chat_completion(name, f"I have {self.slots} batch slots.")


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))  # vLLM aborts its requests.
parser = argparse.ArgumentParser(allow_abbrev=False)
parser.add_argument("model")
parser.add_argument("--served-model-name", required=True)
parser.add_argument("--host")
parser.add_argument("--port", type=int, default=8000)
parser.add_argument("--max-loras", type=int, default=1)
parser.add_argument("--max-cpu-loras", type=int)
SlottedVllm(parser.parse_known_args()[0]).serve_forever()
