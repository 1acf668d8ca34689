"""Stands in for `vllm serve`: plain_vllm.py MODEL [FLAGS]. An answer has a hash of the adapter's weights, which it reads each time.

A chat whose last message is "Take N s." is answered over N seconds.
"""

import argparse
import hashlib
import os
import re
import signal
import sys
import time
from collections.abc import Iterator
from pathlib import Path

from engine_api import Document, Engine, Reply, chat_completion


class Vllm(Engine):
    def load(self, name: str, path: str) -> Reply:
        return super().load(name, path) if Path(path, "adapter_config.json").exists() else (400, "No adapter found")

    def post(self, path: str, body: Document) -> Reply:
        if path == "/v1/chat/completions":
            duration = re.fullmatch(r"Take (\d+) s\.", str(body["messages"][-1]["content"]))
            return self.chat(body["model"], body.get("stream", False), int(duration[1]) if duration else 0)
        if path != "/v1/completions":
            return super().post(path, body)
        text = self.weights(body["model"])
        return 200, {"choices": [{"text": text, "logprobs": {"top_logprobs": [{text: -1.5}]}}]}

    def weights(self, name: str) -> str:
        data = Path(self.adapters[name], "adapter_model.safetensors").read_bytes() if name in self.adapters else b""
        return hashlib.sha256(data).hexdigest()[:8]

    def chat(self, name: str, stream: bool, seconds: int) -> Reply:
        if name != self.base_model and name not in self.adapters:
            return 404, {"error": {"message": f"The model `{name}` does not exist.", "code": 404}}
        words = ["My weights are ", self.weights(name), "."] if name in self.adapters else ["I have ", "no adapter."]
        if not stream:
            time.sleep(seconds)
            return 200, chat_completion(name, "".join(words))
        choices = [{"delta": {"role": "assistant", "content": ""}}, *({"delta": {"content": word}} for word in words)]
        choices.append({"delta": {}, "finish_reason": "stop"})
        head = {"object": "chat.completion.chunk", "model": name}
        return 200, spread([head | {"choices": [{"index": 0, **choice}]} for choice in choices], seconds)


def spread(events: list[Document], seconds: int) -> Iterator[Document]:
    yield events[0]
    for event in events[1:]:
        time.sleep(seconds / (len(events) - 1))
        yield event


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))  # vLLM aborts its requests.
parser = argparse.ArgumentParser(allow_abbrev=False)
parser.add_argument("--served-model-name", default=sys.argv[1])
parser.add_argument("--enable-lora", action="store_true", required=True)
parser.add_argument("--host")
parser.add_argument("--port", type=int, default=8000)
flags, _ = parser.parse_known_args()
assert os.environ["VLLM_ALLOW_RUNTIME_LORA_UPDATING"] == "True"
version = os.environ.get("STAND_IN_VERSION", "0.31.0")
Vllm(flags.host or os.environ["DYN_SYSTEM_HOST"], flags.port, flags.served_model_name, version).serve_forever()
