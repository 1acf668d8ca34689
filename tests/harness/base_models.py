"""Small base models, and one server that offers them as a bucket and as a hub, counts what it sends, and can fail."""

import contextlib
import functools
import hashlib
import json
import random
import re
import socket
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, Self
from urllib.parse import parse_qs, urlsplit

from .metadata import NO_METADATA

Files = dict[str, bytes]

WEIGHTS = "dynamod.dev/weights"
WEIGHTS_SIZE = "dynamod.dev/weights-size"
# examples/adapters/hello fits it.
CONFIG = {
    "architectures": ["Qwen3ForCausalLM"],
    "model_type": "qwen3",
    "hidden_size": 64,
    "intermediate_size": 128,
    "num_hidden_layers": 2,
    "num_attention_heads": 4,
    "num_key_value_heads": 2,
    "head_dim": 32,
    "vocab_size": 256,
}


def sharded_model(seed: int, shards: int, shard_bytes: int, **config: object) -> Files:
    """Models of different seeds have the same names and sizes."""
    generator = random.Random(seed)
    files, weight_map = {}, {}
    for number in range(1, shards + 1):
        tensor, name = f"tensor.{number:05}", f"model-{number:05}-of-{shards:05}.safetensors"
        header = json.dumps({tensor: {"dtype": "U8", "shape": [shard_bytes], "data_offsets": [0, shard_bytes]}})
        files[name] = len(header).to_bytes(8, "little") + header.encode() + generator.randbytes(shard_bytes)
        weight_map[tensor] = name
    documents = {
        "config.json": CONFIG | config,
        "model.safetensors.index.json": {"weight_map": weight_map},
        "tokenizer.json": {"version": "1.0"},
    }
    return files | {name: json.dumps(document).encode() for name, document in documents.items()}


@functools.cache
def _sha256(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


def digest_of(files: Files) -> str:
    return "sha256:" + _sha256("".join(f"{_sha256(files[name])}  {name}\n" for name in sorted(files)).encode())


def commit_of(files: Files) -> str:
    return hashlib.sha1(digest_of(files).encode()).hexdigest()


def size_of(files: Files) -> int:
    return sum(map(len, files.values()))


def with_flipped_bit(data: bytes) -> bytes:
    return data[:-1] + bytes([data[-1] ^ 1])


def write_files(directory: Path, files: Files) -> Path:
    directory.mkdir(parents=True, exist_ok=True)
    for name, data in files.items():
        (directory / name).write_bytes(data)
    return directory


def base_model(name: str, model_name: str, uri: str, **source: object) -> dict[str, Any]:
    spec = {"modelName": model_name, "baseModelName": model_name, "modelType": "base", "source": {"uri": uri, **source}}
    return {"apiVersion": "nvidia.com/v1alpha1", "kind": "DynamoModel", "metadata": {"name": name}, "spec": spec}


class ModelSource(ThreadingHTTPServer):
    """A context manager. The hub states the shards' SHA-256 and keeps every commit; the bucket does neither."""

    request_queue_size = 256

    def __init__(self, address: str = "127.0.0.1") -> None:
        self.address_family = socket.AF_INET6 if ":" in address else socket.AF_INET
        super().__init__((address, 0), _Handler)
        self.url = f"http://{f'[{address}]' if ':' in address else address}:{self.server_port}"
        self.latest: dict[str, Files] = {}  # by name
        self.commits: dict[str, Files] = {}
        self.is_down = False
        self.flipped = ""  # a file that is listed as it is, and sent with a flipped bit
        self.lost = ""  # a file that is listed, and not found
        self.sent_bytes = 0  # of files
        self._pause_bytes: int | None = None
        self._changed = threading.Condition()

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.pause_at(None)
        self.shutdown()
        self.server_close()

    def publish(self, name: str, files: Files) -> None:
        """Overwrites s3://models/NAME, and moves `main` of hf://org/NAME."""
        self.commits[commit_of(files)] = self.latest[name] = files

    def pause_at(self, sent_bytes: int | None) -> None:
        """Requests for files wait once that much has been sent in all. None lets them go on."""
        with self._changed:
            self._pause_bytes = sent_bytes
            self._changed.notify_all()

    def count(self, size: int) -> None:
        with self._changed:
            self._changed.wait_for(lambda: self._pause_bytes is None or self.sent_bytes < self._pause_bytes)
            self.sent_bytes += size

    def variables(self) -> dict[str, str]:
        """The environment of an agent that reads this source."""
        keys = {"AWS_ACCESS_KEY_ID": "any", "AWS_SECRET_ACCESS_KEY": "any", "AWS_REGION": "us-east-1"}
        return {"AWS_ENDPOINT_URL": self.url, "HF_ENDPOINT": self.url, **keys, **NO_METADATA}


def _blob_id(data: bytes) -> str:
    return hashlib.sha1(b"blob %d\0" % len(data) + data).hexdigest()


def _etag(data: bytes) -> str:
    return f'"{_sha256(data)[:32]}-2"'  # as after a multipart upload, when it is no checksum


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: ModelSource

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):  # Tests kill agents.
            super().handle()

    def do_GET(self) -> None:
        url = urlsplit(self.path)
        if self.server.is_down:
            self._answer(503, b"<Error><Code>ServiceUnavailable</Code></Error>")
        elif found := re.fullmatch(r"/api/models/org/([^/]+)(?:/revision/([^/]+))?", url.path):
            self._describe(self._revision(found[1], found[2] or "main"))
        elif found := re.fullmatch(r"/org/([^/]+)/resolve/([^/]+)/(.+)", url.path):
            self._send_file(self._revision(found[1], found[2]), found[3])
        elif found := re.fullmatch(r"/models/([^/]+)/(.+)", url.path):
            self._send_file(self.server.latest.get(found[1], {}), found[2])
        elif url.path.rstrip("/") == "/models":
            self._list(*parse_qs(url.query).get("prefix", [""]))
        else:
            self._answer(404, b"")

    do_HEAD = do_GET

    def _revision(self, name: str, revision: str) -> Files:
        return self.server.latest.get(name, {}) if revision == "main" else self.server.commits.get(revision, {})

    def _describe(self, files: Files) -> None:
        if not files:
            self._answer(404, b'{"error":"Repository not found"}', {"X-Error-Code": "RepoNotFound"})
            return
        siblings = [
            {"rfilename": name, "size": len(data), "blobId": _blob_id(b"pointer")}
            | {"lfs": {"sha256": _sha256(data), "size": len(data), "pointerSize": 130}}
            if name.endswith(".safetensors")
            else {"rfilename": name, "size": len(data), "blobId": _blob_id(data)}
            for name, data in sorted(files.items())
        ]
        self._answer(200, json.dumps({"sha": commit_of(files), "siblings": siblings}).encode())

    def _list(self, prefix: str) -> None:
        entries = "".join(
            f"<Contents><Key>{model}/{name}</Key><ETag>{_etag(data)}</ETag><Size>{len(data)}</Size>"
            "<LastModified>2026-01-01T00:00:00.000Z</LastModified></Contents>"
            for model, files in sorted(self.server.latest.items())
            for name, data in sorted(files.items())
            if f"{model}/{name}".startswith(prefix)
        )
        self._answer(200, f"<ListBucketResult><IsTruncated>false</IsTruncated>{entries}</ListBucketResult>".encode())

    def _send_file(self, files: Files, name: str) -> None:
        if name not in files or name == self.server.lost:
            self._answer(404, b"<Error><Code>NoSuchKey</Code></Error>", {"X-Error-Code": "EntryNotFound"})
            return
        headers = {"ETag": _etag(files[name]), "Accept-Ranges": "bytes"}
        data = with_flipped_bit(files[name]) if name == self.server.flipped else files[name]
        if wanted := re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers.get("Range", "")):
            first, last = int(wanted[1]), min(int(wanted[2] or len(data)), len(data) - 1)
            headers["Content-Range"] = f"bytes {first}-{last}/{len(data)}"
            data = data[first : last + 1]
        if self.command == "GET":
            self.server.count(len(data))
        self._answer(206 if wanted else 200, data, headers)

    def _answer(self, status: int, body: bytes, headers: dict[str, str] | None = None) -> None:
        self.send_response(status)
        for name, value in {**(headers or {}), "Content-Length": str(len(body))}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass
