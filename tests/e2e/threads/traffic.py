"""Clients that send a gateway every kind of request at once, each on a new connection, until they are stopped."""

import http.client
import json
import queue
import random
import threading
import time
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from typing import Self

from harness.mock_fleet import CHAT, WAIT_SECONDS, Answer, Gateway, chat

CLIENTS = 12
LARGE_BODY_BYTES = 100_000  # Counts against the body budget, which all threads share.


class Traffic:
    def __init__(self, gateway: Gateway, models: list[str]):
        self._gateway = gateway
        self._models = models
        self._answers: queue.SimpleQueue[tuple[float, str, Answer]] = queue.SimpleQueue()
        self._stopped = threading.Event()

    def __enter__(self) -> Self:
        self._pool = ThreadPoolExecutor(CLIENTS)
        self._clients = [self._pool.submit(self._run, random.Random(seed)) for seed in range(CLIENTS)]
        return self

    def __exit__(self, *_) -> None:
        self._stopped.set()
        self._pool.shutdown()
        for client in self._clients:
            client.result()

    def wait_for(self, count: int, what: str, matches: Callable[[str, Answer], bool]) -> None:
        """Returns when `count` requests that start from now on have a model and an answer that match."""
        since = time.monotonic()

        def is_reached() -> bool:
            nonlocal count
            while not self._answers.empty():
                started, model, answer = self._answers.get()
                count -= started >= since and matches(model, answer)
            return count <= 0

        self._gateway.process.wait_until(is_reached, 3 * WAIT_SECONDS, what)

    def _run(self, rng: random.Random) -> None:
        while not self._stopped.is_set():
            body = chat(rng.choice(self._models), max_tokens=4, stream=rng.random() < 0.5)
            if rng.random() < 0.1:
                body["padding"] = "x" * LARGE_BODY_BYTES
            [send] = rng.choices([self._ask, self._abandon, self._read_state], [8, 1, 1])
            with suppress(OSError, http.client.HTTPException):  # A worker's end cuts its streams.
                send(body)

    def _ask(self, body: dict) -> None:
        started = time.monotonic()
        answer = self._gateway.post(body)
        if answer.status == 200 and not body["stream"]:
            assert answer.json()["model"] == body["model"]
        self._answers.put((started, body["model"], answer))

    def _abandon(self, body: dict) -> None:
        with closing(self._gateway.connect()) as connection:
            connection.request("POST", CHAT, json.dumps(body), {"Content-Type": "application/json"})
            if body["stream"]:
                connection.getresponse().close()

    def _read_state(self, _: dict) -> None:
        pages = f"http://127.0.0.1:{self._gateway.metrics_port}"
        for url in (f"{self._gateway.url}/v1/models", f"{pages}/metrics", f"{pages}/activity"):
            with urllib.request.urlopen(url, timeout=WAIT_SECONDS) as response:
                response.read()
