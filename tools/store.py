"""A read-only S3 server and HuggingFace hub: store.py ADDRESS PORT FOLDER PREFIX... As much of both as a client that fetches needs.

The folder's adapter is under each prefix, in a bucket of any name; a prefix is a repository of any owner too.
"""

import hashlib
import json
import re
import socket
import sys
from datetime import UTC, datetime
from email.utils import format_datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, quote, unquote, urlsplit

CHANGED = datetime(2026, 1, 1, tzinfo=UTC)  # clients insist on a time; ETags say what changed
address, port, folder, prefixes = sys.argv[1], int(sys.argv[2]), Path(sys.argv[3]), sys.argv[4:]


def objects() -> dict[str, bytes]:
    """Each adapter has another number of empty lines after its JSON, so that another source is another content."""
    return {f"{prefix}/{path.name}": path.read_bytes() + (b"\n" * number if path.suffix == ".json" else b"")
            for number, prefix in enumerate(prefixes) for path in sorted(folder.iterdir()) if path.is_file()}


def etag(data: bytes) -> str:
    return f'"{hashlib.md5(data).hexdigest()}"'


class Bucket(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        url = urlsplit(self.path)
        hub = re.fullmatch(r"/api/models/[^/]+/([^/]+)/revision/.+", url.path)
        if hub:
            return self.list_repository(hub[1] + "/")
        key = re.sub("/resolve/[^/]+/", "/", unquote(url.path).lstrip("/").partition("/")[2])
        if key:
            return self.give(key)
        wanted = parse_qs(url.query).get("prefix", [""])[0]
        entries = "".join(f"<Contents><Key>{quote(name)}</Key><ETag>{etag(data)}</ETag><Size>{len(data)}</Size>"
                          f"<LastModified>{CHANGED:%Y-%m-%dT%H:%M:%S.000Z}</LastModified></Contents>"
                          for name, data in objects().items() if name.startswith(wanted))
        self.answer(200, f"<ListBucketResult><EncodingType>url</EncodingType><IsTruncated>false</IsTruncated>{entries}</ListBucketResult>".encode())

    do_HEAD = do_GET

    def list_repository(self, prefix: str) -> None:
        files = [{"rfilename": name.removeprefix(prefix), "size": len(data)}
                 for name, data in objects().items() if name.startswith(prefix)]
        answer = {"sha": hashlib.sha1(prefix.encode()).hexdigest(), "siblings": files}
        self.answer(200 if files else 404, json.dumps(answer).encode(), {} if files else {"X-Error-Code": "RepoNotFound"})

    def give(self, key: str) -> None:
        data = objects().get(key)
        if data is None:
            return self.answer(404, b"<Error><Code>NoSuchKey</Code></Error>")
        headers = {"ETag": etag(data), "Last-Modified": format_datetime(CHANGED, usegmt=True)}
        part = re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers.get("Range", ""))
        if not part:
            return self.answer(200, data, headers)
        first, last = int(part[1]), min(int(part[2] or len(data)), len(data) - 1)
        self.answer(206, data[first:last + 1], {**headers, "Content-Range": f"bytes {first}-{last}/{len(data)}"})

    def answer(self, status: int, body: bytes, headers: dict[str, str] | None = None) -> None:
        self.send_response(status)
        for name, value in {**(headers or {}), "Content-Length": str(len(body))}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)


ThreadingHTTPServer.address_family = socket.AF_INET6 if ":" in address else socket.AF_INET
ThreadingHTTPServer((address, port), Bucket).serve_forever()
