"""Serves a directory as an S3 bucket, with an object store's latency and its rate for each connection."""

import os
import re
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

BUCKET = "bench"
LATENCY_SECONDS = 0.02
BYTES_PER_SECOND = 90e6
CHUNK_BYTES = 1 << 20
ETAG = '"1"'  # No file ever changes.


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self) -> None:
        time.sleep(LATENCY_SECONDS)
        url = urlsplit(self.path)
        key = url.path.removeprefix(f"/{BUCKET}").lstrip("/")
        files = {str(path): path for path in Path().glob("*/*/*")}
        if not key:
            prefix = parse_qs(url.query).get("prefix", [""])[0]
            self.send_list([files[name] for name in sorted(files) if name.startswith(prefix)])
        elif key in files:
            self.send_file(files[key])
        else:
            self.send_error(404)

    def send_head(self, status: int, length: int, headers: dict[str, str]) -> None:
        self.send_response_only(status)
        for name, value in (headers | {"Content-Length": str(length)}).items():
            self.send_header(name, value)
        self.end_headers()

    def send_list(self, paths: list[Path]) -> None:
        contents = "".join(
            f"<Contents><Key>{path}</Key><ETag>{ETAG}</ETag><Size>{path.stat().st_size}</Size></Contents>"
            for path in paths
        )
        body = f"<ListBucketResult><IsTruncated>false</IsTruncated>{contents}</ListBucketResult>".encode()
        self.send_head(200, len(body), {"Content-Type": "application/xml"})
        self.wfile.write(body)

    def send_file(self, path: Path) -> None:
        size = path.stat().st_size
        if asked := re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers.get("Range", "")):
            start, end = int(asked[1]), min(int(asked[2] or size) + 1, size)
            self.send_head(206, end - start, {"ETag": ETAG, "Content-Range": f"bytes {start}-{end - 1}/{size}"})
        else:
            start, end = 0, size
            self.send_head(200, size, {"ETag": ETAG})
        due = time.monotonic()
        with path.open("rb") as file:
            for offset in range(start, end, CHUNK_BYTES):
                length = min(CHUNK_BYTES, end - offset)
                due += length / BYTES_PER_SECOND
                time.sleep(max(due - time.monotonic(), 0))
                self.connection.sendfile(file, offset, length)


class Server(ThreadingHTTPServer):
    request_queue_size = 256


if __name__ == "__main__":
    os.chdir(sys.argv[1])
    Server(("127.0.0.1", int(sys.argv[2])), Handler).serve_forever()
