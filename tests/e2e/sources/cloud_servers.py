"""fake-gcs-server and Azurite on loopback, Google's and Microsoft's Python clients, and a proxy that breaks downloads."""

import base64
import contextlib
import json
import shutil
import socket
import socketserver
import subprocess
import threading
from pathlib import Path

from harness import environments, programs
from harness.metadata import NO_METADATA
from harness.paths import CACHE

HERE = Path(__file__).resolve().parent
ACCOUNT = "loras"
ACCOUNT_KEY = base64.b64encode(b"the key of a test account").decode()


def cloud_python() -> Path:
    return environments.ensure_environment("cloud-clients", HERE / "cloud-requirements.txt") / "bin" / "python"


def fake_gcs_server() -> Path:
    target = CACHE / "fake-gcs-server-1.56.1" / "fake-gcs-server"
    with programs.locked(target.parent / ".lock"):
        if not target.exists():
            programs.build_module(HERE / "build" / "fake-gcs-server", "github.com/fsouza/fake-gcs-server", target)
    return target


def azurite() -> Path:
    directory = CACHE / "azurite-3.35.0"
    with programs.locked(directory / ".lock"):
        if not (directory / "installed").exists():
            if not shutil.which("npm"):
                raise programs.ProgramMissing("Azurite needs Node.js and npm in PATH.")
            programs.say("installing Azurite (once)")
            shutil.copytree(HERE / "build" / "azurite", directory, dirs_exist_ok=True)
            command = ["nice", "npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"]
            subprocess.run(command, cwd=directory, check=True)
            (directory / "installed").touch()
    return directory / "node_modules" / ".bin" / "azurite-blob"


def install_clouds() -> None:
    cloud_python()
    fake_gcs_server()
    azurite()


def call_client(name: str, environment: dict, *arguments):
    """The result of a function of cloud_client.py."""
    ran = subprocess.run(
        [cloud_python(), HERE / "cloud_client.py", name],
        input=json.dumps(arguments, default=str),
        env={"HOME": "/nonexistent", **NO_METADATA, **environment},
        capture_output=True,
        text=True,
        timeout=600,
    )
    assert ran.returncode == 0, ran.stderr
    return json.loads(ran.stdout)


class BreakingProxy(socketserver.ThreadingTCPServer):
    """Forwards TCP to a loopback port, and cuts the first connection that has carried `limit` bytes to the client."""

    daemon_threads = True

    def __init__(self, port: int, limit: int):
        super().__init__(("127.0.0.1", 0), Relay)
        self.upstream, self.limit = port, limit
        self.port = self.server_address[1]
        self.has_cut = False
        self.requests: list[bytes] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class Relay(socketserver.BaseRequestHandler):
    server: BreakingProxy

    def handle(self):
        with socket.create_connection(("127.0.0.1", self.server.upstream)) as upstream, contextlib.suppress(OSError):
            threading.Thread(target=self.forward_requests, args=[upstream], daemon=True).start()
            sent = 0
            while data := upstream.recv(1 << 16):
                self.request.sendall(data)
                sent += len(data)
                if sent >= self.server.limit and not self.server.has_cut:
                    self.server.has_cut = True
                    return

    def forward_requests(self, upstream: socket.socket):
        with contextlib.suppress(OSError):
            while data := self.request.recv(1 << 16):
                self.server.requests.append(data)
                upstream.sendall(data)
            upstream.shutdown(socket.SHUT_WR)
