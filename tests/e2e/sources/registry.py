"""Debian's docker-registry with three kinds of authentication, and the oras command."""

import base64
import http.server
import json
import shutil
import socket
import subprocess
import threading
import time
import urllib.parse
from pathlib import Path

from harness import programs
from harness.certificates import Authority
from harness.paths import CACHE
from harness.ports import free_port
from harness.process import Process

HERE = Path(__file__).resolve().parent
PASSWORD = "password"  # of the users writer and reader
PASSWORD_HASH = "$2b$04$abcdefghijklmnopqrstuughE8Ev8uGFaUgY2cNEySvxngrb/Jzdm"
REFRESH_TOKEN = "refresh-token-of-reader"


def registry_program() -> Path:
    """The package is unpacked and not installed, so that no service starts."""
    folder = CACHE / "docker-registry"
    target = folder / "usr" / "bin" / "docker-registry"
    with programs.locked(folder / ".lock"):
        if not target.exists():
            subprocess.run(["apt-get", "download", "--quiet", "docker-registry"], cwd=folder, check=True)
            subprocess.run(["dpkg-deb", "--extract", max(folder.glob("*.deb")), folder], check=True)
    return target


def oras_program() -> Path:
    """From conda-forge if micromamba is on PATH, else built from its Go module."""
    target = CACHE / "oras" / "bin" / "oras"
    with programs.locked(CACHE / ".oras.lock"):
        if not target.exists() and shutil.which("micromamba"):
            create = ["micromamba", "create", "--yes", "--quiet", "--prefix", CACHE / "oras"]
            subprocess.run([*create, "--override-channels", "--channel", "conda-forge", "oras=1.2.3"], check=True)
        elif not target.exists():
            programs.build_module(HERE / "build" / "oras", "oras.land/oras/cmd/oras", target)
    return target


def basic(user: str, password: str = PASSWORD) -> str:
    return base64.b64encode(f"{user}:{password}".encode()).decode()


class TokenServer(http.server.ThreadingHTTPServer):
    """Grants pull and push to writer, pull to reader, and pull below public/ to anyone."""

    def __init__(self, folder: Path):
        super().__init__(("127.0.0.1", 0), TokenHandler)
        self.key, self.certificate = folder / "token.key", folder / "token.crt"
        request = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=tokens"]
        subprocess.run([*request, "-keyout", self.key, "-out", self.certificate], check=True, capture_output=True)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def token(self, user: str, scopes: list[str]) -> str:
        def encode(data: bytes) -> str:
            return base64.urlsafe_b64encode(data).decode().rstrip("=")

        access = []
        for scope in scopes:
            kind, name, actions = scope.split(":")
            allowed = {"writer": {"pull", "push"}, "reader": {"pull"}}.get(user, set())
            allowed |= {"pull"} if name.startswith("public/") else set()
            access.append({"type": kind, "name": name, "actions": sorted(allowed & set(actions.split(",")))})
        header = {"alg": "RS256", "typ": "JWT", "x5c": ["".join(self.certificate.read_text().splitlines()[1:-1])]}
        claims = {"iss": "tokens", "aud": "registry", "sub": user, "exp": int(time.time()) + 600, "access": access}
        text = ".".join(encode(json.dumps(part).encode()) for part in (header, claims))
        sign = ["openssl", "dgst", "-sha256", "-sign", self.key]
        return f"{text}.{encode(subprocess.run(sign, input=text.encode(), capture_output=True, check=True).stdout)}"


class TokenHandler(http.server.BaseHTTPRequestHandler):
    server: TokenServer

    def do_GET(self):
        users = {None: "", f"Basic {basic('writer')}": "writer", f"Basic {basic('reader')}": "reader"}
        self.grant(users.get(self.headers["Authorization"]), urllib.parse.urlsplit(self.path).query, "token")

    def do_POST(self):
        form = self.rfile.read(int(self.headers["Content-Length"])).decode()
        is_valid = urllib.parse.parse_qs(form).get("refresh_token") == [REFRESH_TOKEN]
        self.grant("reader" if is_valid else None, form, "access_token")

    def grant(self, user: str | None, form: str, field: str):
        self.send_response(401 if user is None else 200)
        self.end_headers()
        if user is not None:
            scopes = urllib.parse.parse_qs(form).get("scope", [])
            self.wfile.write(json.dumps({field: self.server.token(user, scopes)}).encode())

    def log_message(self, *_):
        pass


class Registry:
    """`kind` is anonymous (plain HTTP), htpasswd or token (both with TLS)."""

    def __init__(self, kind: str, folder: Path):
        port = free_port()
        self.host = f"127.0.0.1:{port}"
        self.kind, self.storage = kind, folder / "storage"
        self.authority = Authority(folder / "ca")
        self.tokens = TokenServer(folder) if kind == "token" else None
        config = {
            "version": "0.1",
            "storage": {"filesystem": {"rootdirectory": str(self.storage)}},
            "http": {"addr": self.host},
        }
        if kind != "anonymous":
            certificate, key = self.authority.server("registry", ["IP:127.0.0.1"])
            config["http"]["tls"] = {"certificate": str(certificate), "key": str(key)}
        if kind == "htpasswd":
            (folder / "htpasswd").write_text(f"writer:{PASSWORD_HASH}\nreader:{PASSWORD_HASH}\n")
            config["auth"] = {"htpasswd": {"realm": "test", "path": str(folder / "htpasswd")}}
        if self.tokens:
            realm = f"http://127.0.0.1:{self.tokens.server_port}/token"
            bundle = str(self.tokens.certificate)
            config["auth"] = {
                "token": {"realm": realm, "service": "registry", "issuer": "tokens", "rootcertbundle": bundle}
            }
        (folder / "config.yml").write_text(json.dumps(config))
        self.process = Process("registry", [registry_program(), "serve", folder / "config.yml"], folder / "log")
        self.process.wait_until(lambda: self._listens(port), 60, "open port")

    @staticmethod
    def _listens(port: int) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    def stop(self) -> None:
        self.process.kill()
        if self.tokens:
            self.tokens.shutdown()
