"""The adapter routes of SGLang, and of a vLLM whose prefix cache knows adapters by name, in the caller's process."""

import threading
from collections.abc import Iterator
from contextlib import contextmanager

from harness.stand_ins.engine_api import Document, Engine, Reply
from stored_state import BASE_MODEL


class ListingEngine(Engine):
    logs_requests = False

    def __init__(self) -> None:
        super().__init__("127.0.0.1", 0, BASE_MODEL, "0.30.0")
        self.changes: list[str] = []  # "load NAME", "unload NAME" and "reset".

    def post(self, path: str, body: Document) -> Reply:
        if not path.startswith("/reset_prefix_cache"):
            return super().post(path, body)
        self.changes.append("reset")
        return 200, {"success": True}

    def load(self, name: str, path: str) -> Reply:
        self.changes.append(f"load {name}")
        return super().load(name, path)

    def unload(self, name: str) -> Reply:
        self.changes.append(f"unload {name}")
        return super().unload(name)


@contextmanager
def listing_engine() -> Iterator[ListingEngine]:
    with ListingEngine() as engine:
        threading.Thread(target=engine.serve_forever, daemon=True).start()
        try:
            yield engine
        finally:
            engine.shutdown()
