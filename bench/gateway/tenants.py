"""The tenants' part of bench/gateway: how long a quiet key waits beside another key's flood, or its sweep of cold adapters."""

import http.client
import itertools
import json
import statistics
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path

import faults
from benchlib.proxies import API_KEY, QUIET_API_KEY, Site

SEQUENCES, ANSWER_SECONDS, LOAD_SECONDS = 8, 0.5, 0.1
LOUD_CLIENTS = 240
WARM_UP_SECONDS, MEASURED_SECONDS = 10, 15
MODELS = 600


@dataclass(frozen=True)
class Scenario:
    """The adapters that each key asks for in turn."""

    loud: range
    quiet: range


SCENARIOS = {
    "a flood of one adapter": Scenario(loud=range(100, 101), quiet=range(1)),
    "a sweep": Scenario(loud=range(100, MODELS), quiet=range(1)),
    "a sweep, with cold adapters of its own": Scenario(loud=range(100, MODELS), quiet=range(100)),
}


@dataclass(frozen=True)
class Answer:
    status: int
    ended: float
    waited: float


def ask(port: int, key: str, model: int) -> Answer:
    body = json.dumps({"model": f"adapters/m-{model}", "messages": [{"role": "user", "content": "Hello"}]})
    begun = time.monotonic()
    with closing(http.client.HTTPConnection("127.0.0.1", port, timeout=120)) as connection:
        connection.request("POST", "/v1/chat/completions", body, {"Content-Type": "application/json", "x-api-key": key})
        response = connection.getresponse()
        response.read()
    ended = time.monotonic()
    return Answer(response.status, ended, ended - begun - ANSWER_SECONDS)


def ask_until(stop: threading.Event, port: int, key: str, models: Iterator[int], pause: float = 0) -> list[Answer]:
    answers = []
    while not stop.wait(pause):
        answers.append(ask(port, key, next(models)))
    return answers


def measure(port: int, scenario: Scenario) -> str:
    """Returns the cells of a row."""
    ask(port, QUIET_API_KEY, scenario.quiet[0])
    stop, swept = threading.Event(), itertools.cycle(scenario.loud)
    with ThreadPoolExecutor(LOUD_CLIENTS + 1) as pool:
        try:
            loud = [pool.submit(ask_until, stop, port, API_KEY, swept) for _ in range(LOUD_CLIENTS)]
            time.sleep(WARM_UP_SECONDS)
            begun = time.monotonic()
            quiet = pool.submit(ask_until, stop, port, QUIET_API_KEY, itertools.cycle(scenario.quiet), pause=0.3)
            time.sleep(MEASURED_SECONDS)
        finally:
            stop.set()
    waits = [answer.waited for answer in quiet.result()]
    answers = [answer for client in (*loud, quiet) for answer in client.result()]
    served = sum(answer.status == 200 and 0 <= answer.ended - begun < MEASURED_SECONDS for answer in answers)
    failed = sum(answer.status != 200 for answer in answers)
    return f"{statistics.median(waits):.2f} / {max(waits):.2f} s | {served / MEASURED_SECONDS:.1f} | {failed} of {len(answers):,}"


def print_table(directory: Path, sources: str) -> None:
    print("\n| a quiet key beside | its wait, median / longest | answers a second | failed |\n" + "|---" * 4 + "|")
    for number, (name, scenario) in enumerate(SCENARIOS.items()):
        with Site(directory / str(number)) as site:
            faults.start_engines(
                site, f"--sequences={SEQUENCES}", f"--answer-seconds={ANSWER_SECONDS}", f"--load-seconds={LOAD_SECONDS}"
            )
            print(f"| {name} | {measure(site.start_dynamod(name, sources, MODELS).port, scenario)} |", flush=True)
