#!/usr/bin/env python3
"""Stands in for `vllm serve MODEL` without a network. It prints the digest of what it finds in HF_HUB_CACHE at its start.

It waits for nothing and checks nothing, so its log shows any file that an agent should have kept from it.
"""

import argparse
import hashlib
import os
import signal
from pathlib import Path

from engine_api import Document, Engine, Reply, chat_completion

ANSWER = "I have no adapter."


class OfflineVllm(Engine):
    logs_requests = False

    def post(self, path: str, body: Document) -> Reply:
        if path == "/v1/completions":
            return 200, {"choices": [{"text": ANSWER}]}
        if path != "/v1/chat/completions":
            return super().post(path, body)
        if not body.get("stream"):
            return 200, chat_completion(self.base_model, ANSWER)
        choice = {"index": 0, "delta": {"role": "assistant", "content": ANSWER}, "finish_reason": "stop"}
        return 200, [{"object": "chat.completion.chunk", "model": self.base_model, "choices": [choice]}]


def digest_in_cache(model: str) -> str:
    repository = Path(os.environ["HF_HUB_CACHE"], "models--" + model.replace("/", "--"))
    snapshot = repository / "snapshots" / (repository / "refs" / "main").read_text()
    lines = (f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.name}\n" for path in sorted(snapshot.iterdir()))
    return "sha256:" + hashlib.sha256("".join(lines).encode()).hexdigest()


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
parser = argparse.ArgumentParser(allow_abbrev=False)
parser.add_argument("verb", choices=["serve"])
parser.add_argument("model")
parser.add_argument("--node-rank", type=int, default=0)
parser.add_argument("--host", default=os.environ["DYN_SYSTEM_HOST"])
parser.add_argument("--port", type=int, default=8000)
flags, _ = parser.parse_known_args()
assert os.environ["HF_HUB_OFFLINE"] == "1"
print(digest_in_cache(flags.model), flush=True)
if flags.node_rank:
    signal.pause()
OfflineVllm(flags.host, flags.port, flags.model, "0.31.0").serve_forever()
