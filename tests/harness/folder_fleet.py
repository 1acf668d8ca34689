"""An S3 server with many adapters, and a graph of mock workers with two gateways that serve them by name."""

import bisect
import hashlib
import http.client
import json
import re
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, Self
from urllib.parse import parse_qsl, unquote, urlsplit

from .copying_fleet import CopyingFleet
from .metadata import NO_METADATA
from .mock_fleet import Answer, chat, post
from .paths import DYNAMOD
from .publishing_fleet import HELLO
from .up import WAIT_SECONDS

WEIGHTS = "adapter_model.safetensors"
FOLDER = "--adapters-from=acme/=s3://loras/acme/"
ANY_KEY = "the-unnamed-key"
_ACCESS_KEY = "key-of-the-folder"
_PAGE_KEYS = 1000
_HELLO = {path.name: path.read_bytes() for path in HELLO.glob("adapter_*")}

Files = dict[str, bytes]


def adapter_files(number: int) -> Files:
    """Returns an adapter whose digest differs for each number."""
    config = json.loads(_HELLO["adapter_config.json"]) | {"lora_alpha": number + 1}
    return _HELLO | {"adapter_config.json": json.dumps(config).encode()}


def trained_files(number: int) -> Files:
    """Returns an adapter whose weights differ too. The last two bytes stay, because they have an exponent."""
    files = adapter_files(number)
    return files | {WEIGHTS: files[WEIGHTS][:-4] + number.to_bytes(2, "little") + files[WEIGHTS][-2:]}


def files_digest(files: Files) -> str:
    lines = (f"{hashlib.sha256(files[name]).hexdigest()}  {name}\n" for name in sorted(files))
    return "sha256:" + hashlib.sha256("".join(lines).encode()).hexdigest()


def outcome(answer: Answer) -> str:
    """Returns the digest that has answered, or the status of an error."""
    return answer.headers["x-dynamod-digest"] if answer.status == 200 else str(answer.status)


class FolderStore(ThreadingHTTPServer):
    """A context manager. It has the bucket `loras`, and refuses requests without the key of variables()."""

    request_queue_size = 128

    def __init__(self, delay_seconds: float = 0):
        super().__init__(("127.0.0.1", 0), _Bucket)
        self.delay_seconds = delay_seconds
        self.is_down = False
        self.reads: list[str] = []  # Each request adds its key, or the prefix that it lists.
        self.lock = threading.Lock()
        self.keys: list[str] = []  # sorted
        self.objects: dict[str, tuple[bytes, str, float]] = {}  # The value has the content, its ETag and its time.

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def handle_error(self, *_: object) -> None:
        """Clients close their connections when they like."""

    def variables(self) -> dict[str, str]:
        keys = {"AWS_ACCESS_KEY_ID": _ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": "any", "AWS_REGION": "us-east-1"}
        return {"AWS_ENDPOINT_URL": f"http://127.0.0.1:{self.server_port}", **keys, **NO_METADATA}

    def put(self, path: str, files: Files, age_seconds: float = 0) -> str:
        """Writes all files at once, and returns their digest."""
        with self.lock:
            for name, data in files.items():
                if f"{path}/{name}" not in self.objects:
                    bisect.insort(self.keys, f"{path}/{name}")
                self.objects[f"{path}/{name}"] = data, f'"{hashlib.md5(data).hexdigest()}"', time.time() - age_seconds
        return files_digest(files)

    def remove(self, path: str) -> None:
        with self.lock:
            for key in self.keys_under(f"{path}/"):
                self.keys.remove(key)
                del self.objects[key]

    def keys_under(self, prefix: str) -> list[str]:
        return self.keys[bisect.bisect_left(self.keys, prefix) : bisect.bisect_left(self.keys, prefix + "\U0010ffff")]

    def listing(self, query: dict[str, str]) -> str:
        prefix, after = query.get("prefix", ""), query.get("continuation-token", "")
        limit = min(int(query.get("max-keys", _PAGE_KEYS)), _PAGE_KEYS)
        entries: dict[str, str] = {}
        end = "<IsTruncated>false</IsTruncated>"
        for key in self.keys_under(prefix):
            slash = key.find("/", len(prefix)) if query.get("delimiter") else -1
            name = key if slash < 0 else key[: slash + 1]
            if name <= after or name in entries:
                continue
            if len(entries) == limit:
                end = f"<IsTruncated>true</IsTruncated><NextContinuationToken>{max(entries)}</NextContinuationToken>"
                break
            data, etag, written_at = self.objects[key]
            date = time.strftime("<LastModified>%FT%TZ</LastModified>", time.gmtime(written_at))
            file = f"<Contents><Key>{key}</Key><ETag>{etag}</ETag><Size>{len(data)}</Size>{date}</Contents>"
            entries[name] = file if slash < 0 else f"<CommonPrefixes><Prefix>{name}</Prefix></CommonPrefixes>"
        return f"<ListBucketResult>{end}{''.join(entries.values())}</ListBucketResult>"


class _Bucket(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: FolderStore

    def do_GET(self) -> None:
        store, url = self.server, urlsplit(self.path)
        query, key = dict(parse_qsl(url.query)), unquote(url.path).removeprefix("/loras").removeprefix("/")
        time.sleep(store.delay_seconds)
        with store.lock:
            store.reads.append(key or query.get("prefix", ""))
            listing, found = "" if key else store.listing(query), store.objects.get(key)
        if store.is_down:
            self._refuse(503, "ServiceUnavailable")
        elif _ACCESS_KEY not in self.headers.get("Authorization", ""):
            self._refuse(403, "AccessDenied")
        elif listing:
            self._answer(200, listing.encode())
        elif found is None:
            self._refuse(404, "NoSuchKey")
        elif self.headers.get("If-Match", found[1]) != found[1]:
            self._refuse(412, "PreconditionFailed")
        elif wanted := re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers.get("Range", "")):
            data, first = found[0], int(wanted[1])
            part = data[first : int(wanted[2] or len(data)) + 1]
            span = f"bytes {first}-{first + len(part) - 1}/{len(data)}"
            self._answer(206, part, {"ETag": found[1], "Content-Range": span})
        else:
            self._answer(200, found[0], {"ETag": found[1]})

    def do_HEAD(self) -> None:
        self.do_GET()

    def _refuse(self, status: int, code: str) -> None:
        self._answer(status, f"<Error><Code>{code}</Code></Error>".encode())

    def _answer(self, status: int, body: bytes, headers: dict[str, str] | None = None) -> None:
        self.send_response(status)
        for name, value in {**(headers or {}), "Content-Length": str(len(body))}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


class FolderFleet(CopyingFleet):
    """A context manager with two workers. `variables` is their environment, such as a store's credentials."""

    agent_flags = ("--max-lora-rank=16", "--host-slots=32")

    def __init__(self, directory: Path, variables: dict[str, str], *gateway_flags: str):
        self.annotations = {
            **self.annotations,
            "dynamod.dev/gateway-replicas": "2",
            "dynamod.dev/gateway-args": json.dumps(["--drain-delay=0s", *gateway_flags]),
        }
        super().__init__(directory, HELLO, 2)
        self.write_image_map(pattern="dynamod*", entrypoint=[str(DYNAMOD)], env=NO_METADATA | variables)

    def set_up(self) -> None:
        super().set_up()
        self.gateways = self.addresses("gateway")

    def connect(self, gateway: int = 0) -> http.client.HTTPConnection:
        return http.client.HTTPConnection(self.gateways[gateway], 8000, timeout=WAIT_SECONDS)

    def request(self, name: str, gateway: int = 0, key: str = ANY_KEY) -> Answer:
        return post(self.connect(gateway), chat(name, max_tokens=1), headers={"Authorization": f"Bearer {key}"})

    def served(self, name: str, gateway: int = 0, key: str = ANY_KEY) -> str:
        return outcome(self.request(name, gateway, key))

    def models(self, name: str) -> list[dict[str, Any]]:
        """Returns the objects that have this model name."""
        return [model for model in self.get("dynamomodels")["items"] if model["spec"]["modelName"] == name]
