"""A graph of mock workers with a gateway on `dynamod up`, and an S3 server that counts what it sends."""

import functools
import hashlib
import http.client
import json
import re
import threading
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from types import MappingProxyType
from urllib.parse import parse_qs, urlsplit

from .metadata import NO_METADATA
from .mock_fleet import Answer, chat, post
from .paths import DYNAMOD
from .up import WAIT_SECONDS, Up, lora

BASE = "org/base"
# Enough requests at once that the gateway uses several workers, if each takes a while.
_REQUESTS_PER_WORKER = 24
_TOKENS_PER_SECOND = 20


class CountedStore(ThreadingHTTPServer):
    """Serves the files of `adapter` under every prefix of every bucket, except the prefixes in `others`."""

    request_queue_size = 128

    def __init__(self, adapter: Path):
        super().__init__(("127.0.0.1", 0), _Bucket)
        self.serve_files({path.name: path.read_bytes() for path in adapter.glob("adapter_*")})
        self.sent: list[int] = []  # the bytes of each answer with a file
        self.is_down = False
        self.answers = threading.Event()  # Requests wait while it is clear.
        self.answers.set()
        self.others: dict[str, dict[str, bytes]] = {}  # by prefix, without slashes
        self._versions = 0

    def new_version(self) -> tuple[dict[str, bytes], str]:
        """Returns files whose weights differ from all before, and their digest."""
        self._versions += 1
        weights = bytearray(self.files["adapter_model.safetensors"])
        weights[-4] ^= self._versions  # This is the lowest byte of a number.
        files = self.files | {"adapter_model.safetensors": bytes(weights)}
        lines = (f"{hashlib.sha256(files[name]).hexdigest()}  {name}\n" for name in sorted(files))
        return files, "sha256:" + hashlib.sha256("".join(lines).encode()).hexdigest()

    def serve_files(self, files: dict[str, bytes]) -> None:
        self.files = files
        self.size = sum(map(len, files.values()))

    def variables(self) -> dict[str, str]:
        """The environment of an agent that reads this store."""
        keys = {"AWS_ACCESS_KEY_ID": "any", "AWS_SECRET_ACCESS_KEY": "any", "AWS_REGION": "us-east-1"}
        return {"AWS_ENDPOINT_URL": f"http://127.0.0.1:{self.server_port}", **keys, **NO_METADATA}


@functools.cache
def _etag(data: bytes) -> str:
    return f'"{hashlib.md5(data).hexdigest()}"'


class _Bucket(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: CountedStore

    def do_GET(self) -> None:
        store, url = self.server, urlsplit(self.path)
        store.answers.wait(WAIT_SECONDS)
        directory, _, name = url.path.rpartition("/")
        [prefix] = parse_qs(url.query).get("prefix", [directory.rpartition("/")[2]])
        files = store.others.get(prefix.strip("/"), store.files)
        if store.is_down:
            self._answer(503, b"<Error><Code>ServiceUnavailable</Code></Error>")
        elif data := files.get(name):
            first, last = re.findall(r"\d+", self.headers.get("Range", f"0-{len(data)}"))
            part = data[int(first) : int(last) + 1]
            store.sent.append(len(part))
            span = f"bytes {first}-{int(first) + len(part) - 1}/{len(data)}"
            self._answer(206 if "Range" in self.headers else 200, part, {"ETag": _etag(data), "Content-Range": span})
        else:
            entries = "".join(
                f"<Contents><Key>{prefix}{name}</Key><ETag>{_etag(data)}</ETag><Size>{len(data)}</Size></Contents>"
                for name, data in files.items()
            )
            self._answer(
                200, f"<ListBucketResult><IsTruncated>false</IsTruncated>{entries}</ListBucketResult>".encode()
            )

    def _answer(self, status: int, body: bytes, headers: dict[str, str] | None = None) -> None:
        self.send_response(status)
        for name, value in {**(headers or {}), "Content-Length": str(len(body))}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_) -> None:
        pass


class CopyingFleet(Up):
    """A context manager. Each worker has a cache of its own."""

    annotations: Mapping[str, str] = MappingProxyType({"dynamod.dev/gateway": "true"})
    agent_flags: tuple[str, ...] = (f"--mock-token-rate={_TOKENS_PER_SECOND}",)

    def __init__(self, directory: Path, adapter: Path, workers: int, program: Path = DYNAMOD):
        super().__init__(directory, program)
        self.workers = workers
        self.store = CountedStore(adapter)
        self.image_map = self.write_image_map(pattern="dynamod*", entrypoint=[str(program)], env=self.store.variables())
        (directory / "graph.yaml").write_text(json.dumps(self._graph()))

    def set_up(self) -> None:
        threading.Thread(target=self.store.serve_forever, daemon=True).start()
        self.start(self.image_map, "-f", "graph.yaml")
        self.wait_printed("Ctrl-C stops everything")
        self.gateway = self.addresses("gateway")[0]

    def __exit__(self, *_) -> None:
        super().__exit__()
        self.store.shutdown()
        self.store.server_close()

    def pods(self, component_type: str, output: str = "name") -> list[str]:
        selector = f"--selector=nvidia.com/dynamo-component-type={component_type}"
        return self.kubectl("get", "pods", selector, f"--output={output}").split()

    def addresses(self, component_type: str) -> list[str]:
        return self.pods(component_type, "jsonpath={.items[*].status.podIP}")

    def declare(self, name: str, policy: str) -> None:
        """Returns when the model is ready."""
        self.apply(lora(name, BASE, f"s3://b/{name}", placement={"policy": policy}))
        self.kubectl("wait", "--for=condition=Ready", f"--timeout={WAIT_SECONDS}s", f"dynamomodel/{name}")

    def status(self, name: str) -> str:
        return self.kubectl("get", "dynamomodel", name, "--output=jsonpath={.status}")

    def post(self, name: str, headers: dict[str, str] | None = None) -> Answer:
        return post(http.client.HTTPConnection(self.gateway, 8000, timeout=WAIT_SECONDS), chat(name), headers=headers)

    def ask(self, name: str) -> str:
        """Returns the worker that has answered, or "" if the gateway does not know the model yet."""
        answer = self.post(name)
        if answer.status not in {200, 404}:
            raise RuntimeError(f"HTTP {answer.status}: {answer.body.decode()}")
        return answer.headers.get("x-dynamod-worker", "")

    def burst(self, name: str) -> set[str]:
        """Sends many requests at once, and returns the workers that have answered."""
        names = [name] * _REQUESTS_PER_WORKER * self.workers
        with ThreadPoolExecutor(len(names)) as pool:
            return set(filter(None, pool.map(self.ask, names)))

    def _graph(self) -> dict:
        flags = [f"--base-model={BASE}", "--cache-dir=adapters", *self.agent_flags]
        probe = {"httpGet": {"path": "/health", "port": 9090}, "periodSeconds": 1, "failureThreshold": 600}
        main = {"name": "main", "image": "dynamod", "args": ["agent", "--engine=mock", *flags]}
        pod = {"containers": [main | {"startupProbe": probe, "readinessProbe": probe}]}
        worker = {"name": "Worker", "type": "worker", "replicas": self.workers, "modelRef": {"name": BASE}}
        return {
            "apiVersion": "nvidia.com/v1beta1",
            "kind": "DynamoGraphDeployment",
            "metadata": {"name": "fleet", "annotations": dict(self.annotations)},
            "spec": {"components": [worker | {"podTemplate": {"spec": pod}}]},
        }
