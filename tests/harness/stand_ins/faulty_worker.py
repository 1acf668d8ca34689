"""A worker that fails in one way: faulty_worker.py FAULT [MARKER]. Without the fault, it becomes a mock agent."""

import os
import socket
import sys
import time
from pathlib import Path

from engine_api import Document, Reply, Server

ADDRESS = os.environ["POD_IP"], 9090
MEMORY_BYTES = 300 << 20


class FailingEngine(Server):
    def respond(self, method: str, path: str, body: Document) -> Reply:
        if method == "POST":
            return 500, {"status": "error", "message": "RuntimeError: the engine is dead"}
        return 200, {"status": "success", "loras": {}, "count": 0} if method == "GET" else {"status": "success"}


def become_agent(*flags: str) -> None:
    os.execvp("dynamod", ["dynamod", "agent", "--engine=mock", "--cache-dir=adapters", f"--host={ADDRESS[0]}", *flags])


match sys.argv[1:]:
    case ["errors"]:
        FailingEngine(*ADDRESS).serve_forever()
    case ["hangs-once", marker] if not Path(marker).exists():
        Path(marker).touch()
        with socket.create_server(ADDRESS):
            time.sleep(3600)
    case ["other-port"]:
        become_agent("--port=9191")
    case ["needs-memory"]:
        weights = b"x" * MEMORY_BYTES
become_agent()
