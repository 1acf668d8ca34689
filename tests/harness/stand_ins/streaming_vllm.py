"""Stands in for both programs that bench/gpu runs: `streaming_vllm.py serve MODEL [FLAGS]`, and `streaming_vllm.py peft ...`.

The engine streams tokens at a fixed pace. Its log-probabilities are a hash of the adapter's weights, which `peft`
computes too. With the variable MIXED_UP, the adapter of that name answers with the base model's weights. With
REFUSED_FLAG, an engine that gets these words does not start.
"""

import argparse
import json
import os
import signal
import sys
import time
import zlib
from collections.abc import Iterator
from pathlib import Path

from engine_api import Document, Engine, Reply

TOKEN_SECONDS = 0.002
CANDIDATES = [10, 11, 12]


def signs(adapter: str) -> bytes:
    """Returns the signs of the first weights, which neither a cast nor a scale changes."""
    if not adapter:
        return b""
    data = Path(adapter, "adapter_model.safetensors").read_bytes()
    start = 8 + int.from_bytes(data[:8], "little")
    _, tensor = min(item for item in json.loads(data[8:start]).items() if "lora_A" in item[0])
    size = 4 if tensor["dtype"] == "F32" else 2
    return bytes(byte >> 7 for byte in data[start + tensor["data_offsets"][0] + size - 1 :: size][:64])


def logprobs(adapter: str, tokens: int) -> list[list[float]]:
    weights = signs(adapter)
    return [[-(zlib.crc32(weights + bytes([n, token])) % 997) / 100 for token in CANDIDATES] for n in range(tokens)]


class StreamingVllm(Engine):
    logs_requests = False

    def get(self, path: str) -> Reply:
        return (200, "") if path.startswith("/metrics") else super().get(path)

    def post(self, path: str, body: Document) -> Reply:
        name, tokens = body["model"], body.get("max_tokens", 1)
        if name != self.base_model and name not in self.adapters:
            return 404, {"error": {"message": f"The model `{name}` does not exist.", "code": 404}}
        if body.get("stream"):
            return 200, paced(name, tokens)
        adapter = "" if name.partition("@")[0] == os.environ.get("MIXED_UP") else self.adapters.get(name, "")
        words = [f"token_id:{token}" for token in CANDIDATES]
        top = [dict(zip(words, row, strict=True)) for row in logprobs(adapter, tokens)]
        return 200, {"choices": [{"text": "t", "logprobs": {"tokens": words[:1] * tokens, "top_logprobs": top}}]}


def paced(name: str, tokens: int) -> Iterator[Document]:
    for left in reversed(range(tokens)):
        time.sleep(TOKEN_SECONDS)
        yield {"model": name, "choices": [{"index": 0, "text": "t", "finish_reason": None if left else "length"}]}


def serve() -> None:
    if os.environ.get("REFUSED_FLAG", "\0") in " ".join(sys.argv):
        sys.exit("This engine refuses its flags.")
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))  # vLLM aborts its requests.
    parser = argparse.ArgumentParser(allow_abbrev=False)
    parser.add_argument("--served-model-name", required=True)
    parser.add_argument("--host")
    parser.add_argument("--port", type=int)
    flags, _ = parser.parse_known_args()
    StreamingVllm(flags.host, flags.port, flags.served_model_name, "0.31.0").serve_forever()


def peft(jobs: str, scores: str) -> None:
    rows = [logprobs(job["adapter"], len(job["tokens"])) for job in json.loads(Path(jobs).read_text())]
    Path(scores).write_text(json.dumps(rows))


if sys.argv[1] == "serve":
    serve()
else:
    peft(*sys.argv[-2:])
