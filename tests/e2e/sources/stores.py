"""One loopback server that answers as S3, STS, a container, an instance and the hub, and records what it is asked.

It is also a proxy that forwards nothing: it answers every request itself, with a certificate of its own CA for HTTPS.
So a client that has it as its proxy shows which public host it would have asked, without reaching that host.
"""

import hashlib
import hmac
import http.server
import json
import re
import ssl
import threading
import time
import urllib.parse
from dataclasses import dataclass
from email.message import Message
from pathlib import Path

from harness.certificates import Authority

SECRET = "secret"  # of every access key
COMMIT = "c0" * 20
EXPIRATION = "2099-01-01T00:00:00Z"

Answer = tuple[int, dict, bytes | str]


@dataclass
class Request:
    method: str
    origin: str
    path: str
    query: str
    headers: Message
    body: bytes
    is_proxied: bool
    time: float

    @property
    def form(self) -> dict:
        return dict(urllib.parse.parse_qsl(self.body.decode() or self.query))

    def signer(self) -> str:
        """The access key, region and session token of a correct signature."""
        if "Authorization" not in self.headers:
            return "anonymous"
        key, scope, names, signature = re.fullmatch(
            r"AWS4-HMAC-SHA256 Credential=([^/]+)/([^,]+), ?SignedHeaders=([^,]+), ?Signature=(\w+)",
            self.headers["Authorization"],
        ).groups()
        lines = "".join(f"{name}:{self.headers[name]}\n" for name in names.split(";"))
        query = "&".join(sorted(self.query.split("&")))
        canonical = "\n".join([self.method, self.path, query, lines, names, hashlib.sha256(self.body).hexdigest()])
        text = (
            f"AWS4-HMAC-SHA256\n{self.headers['X-Amz-Date']}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"
        )
        digest = f"AWS4{SECRET}".encode()
        for part in [*scope.split("/"), text]:
            digest = hmac.digest(digest, part.encode(), "sha256")
        verdict = "" if digest.hex() == signature else " with a wrong signature"
        return f"{key} in {scope.split('/')[1]}, token {self.headers['X-Amz-Security-Token']}{verdict}"


def role_keys(name: str) -> dict:
    return {"AccessKeyId": name, "SecretAccessKey": SECRET, "Token": f"{name}-token", "Expiration": EXPIRATION}


class Stores(http.server.ThreadingHTTPServer):
    """Every bucket has `files` under a/. The repository org/model has them at its top and in runs/1."""

    def __init__(self, directory: Path, files: dict[str, bytes]):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.authority = Authority(directory / "ca")
        self.files = files
        self.repository = files | {f"runs/1/{name}": data for name, data in files.items()}
        self.requests: list[Request] = []
        self.failures: list[Answer] = []  # answered first, in order
        self._contexts: dict[str, ssl.SSLContext] = {}
        self._lock = threading.Lock()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, request, client_address):
        """Clients close connections when they like, and refuse certificates."""

    def context(self, host: str) -> ssl.SSLContext:
        with self._lock:
            if host not in self._contexts:
                self._contexts[host] = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
                self._contexts[host].load_cert_chain(*self.authority.server(f"n{len(self._contexts)}", [f"DNS:{host}"]))
            return self._contexts[host]

    def answer(self, request: Request) -> Answer:
        if request.path.endswith("/api/agent-harnesses"):  # huggingface_hub asks this for its User-Agent
            return 404, {}, ""
        self.requests.append(request)
        if self.failures:
            return self.failures.pop(0)
        if "/org/model" in request.path:
            return self.hub(request)
        if "/latest/" in request.path:
            return self.instance(request)
        if request.path == "/container":
            return 200, {}, json.dumps(role_keys(f"container-{request.headers['Authorization']}"))
        return self.sts(request) if request.method == "POST" else self.s3(request)

    def instance(self, request: Request) -> Answer:
        if request.path.endswith("/token"):
            return (403, {}, "") if request.path.startswith("/v1/") else (200, {}, "session")
        if request.path.endswith("/"):
            return (404, {}, "") if request.path.startswith("/no-role/") else (200, {}, "role")
        return 200, {}, json.dumps(role_keys(f"instance-{request.headers['X-aws-ec2-metadata-token']}"))

    def sts(self, request: Request) -> Answer:
        action = request.form["Action"]
        keys = role_keys(request.form["RoleArn"].rpartition("/")[2])
        keys["SessionToken"] = keys.pop("Token")
        fields = "".join(f"<{name}>{value}</{name}>" for name, value in keys.items())
        result = f"<{action}Result><Credentials>{fields}</Credentials></{action}Result>"
        return 200, {}, f"<{action}Response>{result}</{action}Response>"

    def s3(self, request: Request) -> Answer:
        if "list-type" not in request.form:
            return 200, {}, self.files[request.path.rpartition("/")[2]]
        objects = "".join(
            f"<Contents><Key>a/{name}</Key><Size>{len(data)}</Size></Contents>" for name, data in self.files.items()
        )
        return 200, {}, f"<ListBucketResult>{objects}</ListBucketResult>"

    def hub(self, request: Request) -> Answer:
        def blob_id(data: bytes) -> str:
            return hashlib.sha1(b"blob %d\0%s" % (len(data), data)).hexdigest()

        path = urllib.parse.unquote(request.path)
        if found := re.search(r"/resolve/\w+/(.+)", path):
            data = self.repository[found[1]]
            headers = {"ETag": f'"{blob_id(data)}"', "X-Repo-Commit": COMMIT}
            if wanted := re.fullmatch(r"bytes=(\d+)-(\d+)", request.headers.get("Range", "")):
                first, part = int(wanted[1]), data[int(wanted[1]) : int(wanted[2]) + 1]
                return 206, headers | {"Content-Range": f"bytes {first}-{first + len(part) - 1}/{len(data)}"}, part
            return 200, headers, data
        if found := re.search(r"/tree/\w+/?(.*)", path):
            entries = [
                {"type": "file", "path": name, "size": len(data), "oid": blob_id(data)}
                for name, data in self.repository.items()
                if request.form.get("recursive", "").lower() == "true" or name.rpartition("/")[0] == found[1]
            ]
            if not any(name.startswith(found[1]) for name in self.repository):
                return 404, {"X-Error-Code": "EntryNotFound"}, ""
            return 200, {}, json.dumps(entries)
        return 200, {}, json.dumps({"id": "org/model", "sha": COMMIT})


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Stores
    scheme = "http"

    def do_CONNECT(self):
        self.send_response(200)
        self.end_headers()
        self.request = self.server.context(self.path.rpartition(":")[0]).wrap_socket(self.request, server_side=True)
        self.scheme = "https"
        self.close_connection = False
        self.setup()

    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        origin = f"{self.scheme}://{self.headers['Host']}"
        is_proxied = self.scheme == "https" or bool(url.scheme)
        request = Request(self.command, origin, url.path, url.query, self.headers, body, is_proxied, time.monotonic())
        status, headers, content = self.server.answer(request)
        content = content.encode() if isinstance(content, str) else content
        self.send_response(status)
        for name, value in {"Content-Length": str(len(content)), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(content)

    do_HEAD = do_POST = do_PUT = do_GET

    def log_message(self, *_):
        pass
