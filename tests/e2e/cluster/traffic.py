"""Clients that keep asking a gateway's Service, and never retry.

The node has no kube-proxy. As with one, a new connection goes to a ready endpoint, and an open one stays with its pod.
"""

import contextlib
import http.client
import itertools
import json
import threading
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Self

from commands import LIMIT_SECONDS, eventually
from harness.kube import Kube

_PAUSE_SECONDS = 0.05
_ANSWERS_PER_CHECK = 20
_LONG_PAUSE_SECONDS = 2


class Gateway:
    def __init__(self, api: Kube, namespace: str, service: str) -> None:
        self.namespace, self.service = namespace, service
        self._api = api
        self._connections = itertools.count()

    def addresses(self) -> list[str]:
        path = f"/apis/discovery.k8s.io/v1/namespaces/{self.namespace}/endpointslices"
        slices = self._api.get(path, labelSelector=f"kubernetes.io/service-name={self.service}")["items"]
        endpoints = [endpoint for item in slices for endpoint in item["endpoints"] or []]
        return [endpoint["addresses"][0] for endpoint in endpoints if endpoint["conditions"]["ready"]]

    def connect(self) -> http.client.HTTPConnection:
        addresses = self.addresses()
        assert addresses, f"{self.service} has no ready endpoint"
        address = addresses[next(self._connections) % len(addresses)]
        return http.client.HTTPConnection(address, 8000, timeout=LIMIT_SECONDS)

    def ask(self, model: str) -> str:
        return _ask(self.connect(), model, stream=False, connection_header="close")

    def ask_every_pod(self, model: str) -> set[str]:
        connections = (http.client.HTTPConnection(address, 8000, timeout=LIMIT_SECONDS) for address in self.addresses())
        return {_ask(connection, model, stream=False, connection_header="close") for connection in connections}


class Traffic:
    """One client opens a connection for each request. The other keeps its connection until the gateway closes it."""

    def __init__(self, gateway: Gateway, expected: dict[str, str]) -> None:
        self._gateway = gateway
        self._expected = {model: {answer} for model, answer in expected.items()}
        self._answers: dict[str, Counter[str]] = {"close": Counter(), "keep-alive": Counter()}  # by pod address
        self._stopped = threading.Event()
        self._pool = ThreadPoolExecutor()

    def __enter__(self) -> Self:
        self._clients = [self._pool.submit(self._run, header) for header in self._answers]
        return self

    def __exit__(self, *_: object) -> None:
        self._stopped.set()
        self._pool.shutdown()
        print(f"answers of {self._gateway.service}: {self._answers}")
        for client in self._clients:
            client.result()

    def check(self) -> None:
        """Waits until each client has further answers from the pods that are ready now. Raises a client's failure."""
        addresses = self._gateway.addresses()

        def counts() -> list[int]:
            for client in self._clients:
                if client.done():
                    client.result()
            return [sum(answers[address] for address in addresses) for answers in self._answers.values()]

        wanted = [count + _ANSWERS_PER_CHECK for count in counts()]
        eventually(lambda: all(now >= least for now, least in zip(counts(), wanted, strict=True)), "further answers")

    @contextlib.contextmanager
    def changing(self, model: str, answer: str) -> Iterator[None]:
        """Accepts the model's old and new answer until each pod has given the new one, and then only that."""
        self._expected[model] = self._expected[model] | {answer}
        yield
        eventually(lambda: self._gateway.ask_every_pod(model) == {answer}, f"the new answer of {model}")
        self._expected[model] = {answer}

    def _run(self, connection_header: str) -> None:
        connection = None
        for stream, model in itertools.cycle(itertools.product((False, True), self._expected)):
            if self._stopped.wait(_PAUSE_SECONDS):
                return
            if connection is None or connection.sock is None:
                connection = self._gateway.connect()
            expected_at_start = self._expected[model]
            answer = _ask(connection, model, stream, connection_header)
            expected = expected_at_start | self._expected[model]
            assert answer in expected, f"{model} at {self._gateway.service} ({connection.host}): {answer}"
            self._answers[connection_header][connection.host] += 1


class LongAnswers:
    """Starts a request every two seconds, so that some answer always has nearly all of its time ahead of it."""

    def __init__(self, gateway: Gateway, expected: dict[str, str], seconds: int) -> None:
        self._gateway, self._expected, self._seconds = gateway, dict(expected), seconds
        self._requests: list[Future[None]] = []
        self._stopped = threading.Event()
        self._pool = ThreadPoolExecutor(max_workers=seconds)

    def __enter__(self) -> Self:
        self._starter = self._pool.submit(self._start_requests)
        return self

    def __exit__(self, *_: object) -> None:
        """Waits for the running answers, and raises the first failure."""
        self._stopped.set()
        self._starter.result()
        self._pool.shutdown()
        failures = [error for request in self._requests if (error := request.exception())]
        print(f"long answers of {self._gateway.service}: {len(self._requests)}, of which {len(failures)} failed")
        assert self._requests
        assert failures == []

    def _start_requests(self) -> None:
        for stream, model in itertools.cycle(itertools.product((True, False), self._expected)):
            self._requests.append(self._pool.submit(self._check_answer, model, stream))
            if self._stopped.wait(_LONG_PAUSE_SECONDS):
                return

    def _check_answer(self, model: str, stream: bool) -> None:
        connection, began = self._gateway.connect(), time.monotonic()
        answer = _ask(connection, model, stream, "close", f"Take {self._seconds} s.")
        assert answer == self._expected[model], f"{model} at {self._gateway.service} ({connection.host}): {answer}"
        assert time.monotonic() - began >= self._seconds


def _ask(
    connection: http.client.HTTPConnection,
    model: str,
    stream: bool,
    connection_header: str,
    prompt: str = "Who are you?",
) -> str:
    """Returns the text of the answer, or the status and the body of a failed or incomplete one."""
    request = {"model": model, "stream": stream, "messages": [{"role": "user", "content": prompt}]}
    headers = {"Content-Type": "application/json", "Connection": connection_header}
    connection.request("POST", "/v1/chat/completions", json.dumps(request), headers)
    response = connection.getresponse()
    body = response.read().decode()
    if response.status != 200 or (stream and not body.endswith("data: [DONE]\n\n")):
        return f"{response.status} {body}"
    if not stream:
        return json.loads(body)["choices"][0]["message"]["content"]
    events = [json.loads(line.removeprefix("data: ")) for line in body.splitlines() if line.startswith("data: {")]
    return "".join(choice["delta"].get("content", "") for event in events for choice in event["choices"])
