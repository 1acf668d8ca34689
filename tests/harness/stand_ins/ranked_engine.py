#!/usr/bin/python3
"""Stands in for `vllm serve` and `python3 -m sglang.launch_server` on several nodes.

For each load and each request, every rank reads the adapter's path in its own pod; one that cannot ends the engine.
An answer has each rank's hash of the files.
"""

import argparse
import contextlib
import hashlib
import os
import signal
import socket
import sys
import threading
import time
from pathlib import Path
from typing import TextIO

from engine_api import Document, Engine, Reply

IS_VLLM = sys.argv[1] == "serve"
parser = argparse.ArgumentParser(allow_abbrev=False)
for flag in ("--served-model-name", "--master-addr", "--master-port", "--dist-init-addr"):
    parser.add_argument(flag)
parser.add_argument("--nnodes", type=int, required=True)
parser.add_argument("--node-rank", type=int, required=True)
parser.add_argument("--enable-lora", action="store_true", required=True)
parser.add_argument("--host", default="0.0.0.0")
parser.add_argument("--port", type=int, default=8000 if IS_VLLM else 30000)
flags, _ = parser.parse_known_args()
leader_host, leader_port = (flags.master_addr, flags.master_port) if IS_VLLM else flags.dist_init_addr.split(":")
followers: list[TextIO] = []
step = threading.Lock()


def read(path: str) -> str:
    files = [Path(path, name).read_bytes() for name in ("adapter_config.json", "adapter_model.safetensors")]
    return hashlib.sha256(b"".join(files)).hexdigest()[:8]


def read_on_all_ranks(path: str) -> str:
    with step, contextlib.suppress(OSError):
        for follower in followers:
            print(path, file=follower, flush=True)
        hashes = [read(path), *(follower.readline().strip() for follower in followers)]
        if all(hashes):
            return " ".join(hashes)
    os._exit(1)


class RankedEngine(Engine):
    logs_requests = False

    def post(self, path: str, body: Document) -> Reply:
        if path != "/v1/completions":
            return super().post(path, body)
        name = body.get("lora_path") or (body["model"] if IS_VLLM else body["model"].partition(":")[2])
        text = read_on_all_ranks(self.adapters[name]) if name in self.adapters else "base"
        return 200, {"model": body["model"], "choices": [{"text": text}]}

    def load(self, name: str, path: str) -> Reply:
        print("load", name, path, flush=True)
        read_on_all_ranks(path)
        return super().load(name, path)

    def unload(self, name: str) -> Reply:
        print("unload", name, flush=True)
        return super().unload(name)


def lead() -> None:
    listener = socket.create_server(("", int(leader_port)))
    followers.extend(listener.accept()[0].makefile("rw") for _ in range(flags.nnodes - 1))
    RankedEngine(flags.host, flags.port, flags.served_model_name, "0.31.0" if IS_VLLM else "1.0.1").serve_forever()


def follow() -> None:
    while True:
        with contextlib.suppress(OSError):
            connection = socket.create_connection((leader_host, leader_port), 3)
            break
        time.sleep(0.5)
    connection.settimeout(None)
    for path in connection.makefile():
        connection.sendall(f"{read(path.strip())}\n".encode())
    signal.pause()  # After an exit, its successor could miss the pod's SIGTERM while Python starts.


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
(follow if flags.node_rank else lead)()
