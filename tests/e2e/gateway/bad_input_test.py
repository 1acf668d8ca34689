"""Bad requests, bad clients and bad workers. Beside each test, a client sends good requests, and none may fail."""

import gzip
import json
import select
import signal
import socket
import struct
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness.mock_fleet import CHAT, WAIT_SECONDS, WORKERS, Answer, MockFleet, chat

GOOD = "team/a0"
HOST_SLOTS = 4
BODY_BYTES_MAX = 32 << 20
ENDLESS = {"ignore_eos": True, "max_tokens": 30_000}  # minutes, at the workers' token rate


@pytest.fixture(scope="module")
def fleet(tmp_path_factory):
    flags = [f"--host-slots={HOST_SLOTS}", "--batch-slots=2", "--mock-load-time=50ms", "--mock-token-rate=200"]
    with MockFleet(tmp_path_factory.mktemp("bad-input"), 60, *flags) as started:
        yield started


@pytest.fixture(autouse=True)
def good_client(fleet):
    digest = fleet.digest(GOOD)
    stop = threading.Event()

    def ask() -> None:
        answer = fleet.gateway.post(chat(GOOD))
        assert answer.status == 200 and digest in answer.body.decode(), answer.body

    def keep_asking() -> None:
        while not stop.wait(0.02):
            ask()

    ask()
    with ThreadPoolExecutor(1) as pool:
        asking = pool.submit(keep_asking)
        yield
        stop.set()
        asking.result()
    ask()


def error_of(answer: Answer) -> tuple[int, str]:
    return answer.status, answer.json()["error"]["message"]


def raw_request(fleet: MockFleet, body: dict, missing_bytes: int = 0) -> socket.socket:
    content = json.dumps(body).encode()
    head = f"POST {CHAT} HTTP/1.1\r\nHost: gateway\r\nContent-Length: {len(content) + missing_bytes}\r\n\r\n"
    connection = socket.create_connection(("127.0.0.1", fleet.gateway.port), WAIT_SECONDS)
    connection.sendall(head.encode() + content)
    return connection


def requests_for(fleet: MockFleet, name: str) -> int:
    copies = [copy for worker in WORKERS for copy in fleet.holdings(worker).get("copies", [])]
    return sum(copy.get("requests", 0) for copy in copies if copy["name"] == name)


def wait_for(fleet: MockFleet, condition, what: str) -> None:
    fleet.gateway.process.wait_until(condition, WAIT_SECONDS, what)


BAD_BODIES = {
    "empty": (b"", "not valid JSON"),
    "truncated": (b'{"model":"team/a0","messages":[', "ends too early"),
    "two documents": (b'{"model":"team/a0"}{"model":"team/a1"}', "at byte 19"),
    "deep": (b'{"model":"team/a0","x":' + b"[" * 1_000_000, "nested"),
    "not UTF-8": (b'{"model":"team/a0","x":"\xff"}', "UTF-8"),
    "UTF-16": (json.dumps(chat(GOOD)).encode("utf-16"), "UTF-8"),
    "duplicate": (b'{"model":"team/a0","model":"team/a1"}', "twice"),
    "escaped duplicate": (rb'{"model":"team/a0","mod\u0065l":"team/a1"}', "twice"),
    "not a string": (b'{"model":["team/a0"]}', "must be a string"),
    "long name": (json.dumps(chat("a" * 100_000)).encode(), "1024 bytes"),
    "lora_path": (json.dumps(chat(GOOD, lora_path="team/a1")).encode(), "lora_path"),
}


@pytest.mark.parametrize("case", BAD_BODIES)
def test_a_bad_body_gets_400_in_the_shape_of_its_api(case, fleet):
    body, cause = BAD_BODIES[case]
    for path, kind in [(CHAT, None), ("/v1/messages", "error")]:
        answer = fleet.gateway.post(body, path)
        status, message = error_of(answer)
        assert status == 400 and cause in message
        assert answer.json().get("type") == kind


def test_an_escaped_key_and_name_select_the_adapter(fleet):
    answer = fleet.gateway.post(rb'{"messages":[{}],"mod\u0065l":"team\/\u00611"}').json()
    assert answer["model"] == "team/a1"
    assert fleet.digest("team/a1") in answer["choices"][0]["message"]["content"]


def test_a_compressed_body_gets_415(fleet):
    body = gzip.compress(json.dumps(chat(GOOD)).encode())
    assert error_of(fleet.gateway.post(body, headers={"Content-Encoding": "gzip"}))[0] == 415


def test_an_oversize_body_gets_413_with_the_limit(fleet):
    megabyte = b" " * (1 << 20)
    declared = {"Content-Length": str(100 * BODY_BYTES_MAX)}
    for body, headers in [(megabyte * 32 + b"{}", {}), (iter([megabyte] * 33), {}), (b"{", declared)]:
        status, message = error_of(fleet.gateway.post(body, headers=headers))
        assert status == 413 and "32 MiB" in message


def test_only_inference_paths_and_the_bodys_model_count(fleet):
    for path in ["/v1/loras", "/v1/load_lora_adapter", "/v1/revocations", f"{CHAT}/../../loras"]:
        assert error_of(fleet.gateway.post(chat(GOOD), path))[0] == 404
    uid = fleet.get("dynamomodel", "a1")["metadata"]["uid"]
    answer = fleet.gateway.post(chat(GOOD), headers={"x-dynamod-model": "team/a1", "x-dynamod-uid": uid})
    assert answer.headers["x-dynamod-digest"] == fleet.digest(GOOD)


def test_clients_that_stall_in_their_bodies_get_408(fleet):
    stalled = [raw_request(fleet, chat(GOOD), missing_bytes=BODY_BYTES_MAX // 2) for _ in range(200)]
    assert fleet.gateway.post(chat(GOOD, padding="x" * 1_000_000)).status == 200
    for connection in stalled:
        with connection:
            assert connection.recv(4096).startswith(b"HTTP/1.1 408")


def test_uploads_that_stall_with_reserved_memory_give_way(fleet):
    begun = chat(GOOD, padding="x" * 70_000)
    stalled = [raw_request(fleet, begun, missing_bytes=900_000) for _ in range(400)]
    assert fleet.gateway.post(chat(GOOD, padding="x" * 1_000_000)).status == 200
    answered, _, _ = select.select(stalled, [], [], WAIT_SECONDS)
    with answered[0].makefile("rb") as answer:
        assert answer.readline().startswith(b"HTTP/1.1 408")
        assert any(b"other requests wait" in line for line in answer)
    for connection in stalled:
        connection.close()


@pytest.mark.parametrize("stream", [True, False], ids=["streamed", "whole"])
@pytest.mark.parametrize("reset", [True, False], ids=["reset", "closed"])
def test_clients_that_vanish_end_their_requests_on_the_workers(stream, reset, fleet):
    clients = [raw_request(fleet, chat("team/a2", stream=stream, **ENDLESS)) for _ in range(20)]
    wait_for(fleet, lambda: requests_for(fleet, "team/a2") == len(clients), "requests in flight")
    for connection in clients:
        if reset:
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        connection.close()
    wait_for(fleet, lambda: requests_for(fleet, "team/a2") == 0, "the end of the requests")


def test_a_flood_of_unknown_names_gets_404_and_loads_nothing(fleet):
    def held() -> set[str]:
        return {copy["name"] for worker in WORKERS for copy in fleet.holdings(worker).get("copies", [])}

    before = held()
    names = [f"team/b{number}\r\nx: {'y' * (number % 1000)}" for number in range(2000)]
    with ThreadPoolExecutor(16) as pool:
        assert set(pool.map(lambda name: fleet.gateway.post(chat(name)).status, names)) == {404}
    assert held() <= before


def test_a_flood_of_cold_names_is_served_or_told_to_retry(fleet):
    names = fleet.names[1:] * 3
    digests = {name: fleet.digest(name) for name in fleet.names[1:]}
    with ThreadPoolExecutor(len(names)) as pool:
        answers = list(pool.map(lambda name: fleet.gateway.post(chat(name)), names))
    for name, answer in zip(names, answers, strict=True):
        if answer.status == 200:
            assert digests[name] in answer.body.decode()
        else:
            assert answer.status in (429, 503) and answer.headers["Retry-After"], answer.body
    statuses = Counter(answer.status for answer in answers)
    assert statuses[200] > 0, statuses
    assert all(len(fleet.holdings(worker)["copies"]) <= HOST_SLOTS for worker in WORKERS)


@pytest.mark.parametrize("fault", [signal.SIGSTOP, signal.SIGKILL], ids=["hangs", "dies"])
def test_a_failed_worker_ends_its_streams_with_an_error_and_the_other_takes_over(fault, fleet):
    connection = fleet.gateway.connect()
    connection.request("POST", CHAT, json.dumps(chat(GOOD, stream=True, **ENDLESS)))
    stream = connection.getresponse()
    assert stream.readline().startswith(b"data: ")
    victim = stream.headers["x-dynamod-worker"]
    fleet.signal_worker(victim, fault)
    try:
        answer = fleet.gateway.post(chat(GOOD))
        assert answer.status == 200, answer.body
        events = b""
        while b'"error"' not in (line := stream.readline()):
            assert line, f"the stream ended without an error: {events[-300:]}"
            events += line
        assert b"[DONE]" not in events and json.loads(line.removeprefix(b"data: "))["error"]["message"]
    finally:
        connection.close()
        if fault == signal.SIGSTOP:
            fleet.signal_worker(victim, signal.SIGCONT)
    fleet.gateway.wait_for_workers()
