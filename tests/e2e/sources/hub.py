#!/usr/bin/env python3
"""hub.py PORT FOLDER: the routes of Hugging Face's hub that clients use, for FOLDER/<org>/<name>/<file>.

Weights are large files: they redirect to "storage", this server under another address, which refuses every token.
Repositories of the organisation "private" want the token hf_secret.
"""

import hashlib
import http.server
import json
import re
import sys
from pathlib import Path

PORT, ROOT = int(sys.argv[1]), Path(sys.argv[2])


def blob_id(data: bytes) -> str:
    """As git names it, and the hub."""
    return hashlib.sha1(b"blob %d\0" % len(data) + data).hexdigest()


def commit(repository: Path) -> str:
    return hashlib.sha1(b"".join(file.name.encode() + file.read_bytes() for file in sorted(repository.iterdir()))).hexdigest()


class Hub(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        token = self.headers.get("Authorization", "")
        if storage := re.fullmatch(r"/storage/([^/]+)/([^/]+)/([^/?]+)", self.path):
            if token:
                return self.reply(400, b"a stranger was given a token")
            return self.send_file((ROOT / storage[1] / storage[2] / storage[3]).read_bytes(), {})
        found = re.match(r"/api/models/([^/]+)/([^/?]+)(?:/(?:revision|tree)/([^/?]+))?", self.path) or \
            re.match(r"/([^/]+)/([^/]+)/resolve/([^/]+)/([^?]+)", self.path)
        if not found:
            return self.reply(404, b"{}")
        repository = ROOT / found[1] / found[2]
        if not repository.is_dir() or (found[1] == "private" and token != "Bearer hf_secret"):
            return self.reply(401, b'{"error":"Repository not found"}', {"X-Error-Code": "RepoNotFound"})
        sha = commit(repository)
        if found[3] not in (None, "main", sha):
            return self.reply(404, b'{"error":"Invalid rev id"}', {"X-Error-Code": "RevisionNotFound"})
        if "/tree/" in self.path:
            return self.reply(200, json.dumps(self.tree(repository)).encode())
        if self.path.startswith("/api/"):
            about = {"id": "/".join(repository.parts[-2:]), "sha": sha} if "?expand=sha" in self.path else \
                self.describe(repository, sha)
            return self.reply(200, json.dumps(about).encode())
        file = repository / found[4]
        if not file.is_file():
            return self.reply(404, b"Entry not found", {"X-Error-Code": "EntryNotFound"})
        data = file.read_bytes()
        head = {"X-Repo-Commit": sha}
        if file.suffix != ".safetensors":
            return self.send_file(data, {**head, "ETag": f'"{blob_id(data)}"'})
        self.reply(302, b"", {**head, "X-Linked-Size": str(len(data)), "X-Linked-ETag": f'"{hashlib.sha256(data).hexdigest()}"',
                              "Location": f"http://127.0.0.2:{PORT}/storage/{found[1]}/{found[2]}/{file.name}"})

    do_HEAD = do_GET

    def describe(self, repository: Path, sha: str) -> dict:
        siblings = []
        for file in sorted(repository.iterdir()):
            data = file.read_bytes()
            sibling = {"rfilename": file.name, "size": len(data), "blobId": blob_id(data)}
            if file.suffix == ".safetensors":
                sibling["lfs"] = {"sha256": hashlib.sha256(data).hexdigest(), "size": len(data), "pointerSize": 130}
            siblings.append(sibling)
        name = "/".join(repository.parts[-2:])
        return {"_id": "0", "id": name, "modelId": name, "sha": sha, "private": False, "tags": [], "downloads": 0,
                "siblings": siblings}

    def tree(self, repository: Path) -> list:
        """What huggingface_hub 2 asks for instead of a model's `siblings`."""
        return [{"type": "file", "path": file["rfilename"], "size": file["size"], "oid": file["blobId"],
                 **({"lfs": {"oid": file["lfs"]["sha256"], **file["lfs"]}} if "lfs" in file else {})}
                for file in self.describe(repository, "")["siblings"]]

    def send_file(self, data: bytes, head: dict):
        head["Accept-Ranges"] = "bytes"
        if wanted := re.fullmatch(r"bytes=(\d+)-(\d*)", self.headers.get("Range", "")):
            first, last = int(wanted[1]), min(int(wanted[2] or len(data) - 1), len(data) - 1)
            return self.reply(206, data[first:last + 1], {**head, "Content-Range": f"bytes {first}-{last}/{len(data)}"})
        self.reply(200, data, head)

    def reply(self, code: int, body: bytes, head: dict | None = None):
        self.send_response(code)
        for name, value in {"Content-Length": str(len(body)), **(head or {})}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def log_message(self, *_):
        pass


http.server.ThreadingHTTPServer(("0.0.0.0", PORT), Hub).serve_forever()
