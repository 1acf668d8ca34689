"""Measures what following a folder costs and how soon it notices overwrites, under `dynamod serve` with the mock engine."""

import http.client
import os
import statistics
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from pathlib import Path

from harness.folder_fleet import FOLDER, FolderStore, outcome, trained_files
from harness.mock_fleet import chat, post
from harness.up import WAIT_SECONDS, Up

QUIET_MODELS = 1000
CPU_SECONDS = 60  # This spans two intervals.
BUSY_MODELS = 400
BUSY_STORE_SECONDS = 0.4
OVERWRITTEN = 20
GATEWAY = "--selector=nvidia.com/dynamo-component-type=gateway"


def served(instance: Up, name: str) -> str:
    """Returns the digest that has answered, or the status, or "" while the gateway is down."""
    with (
        suppress(OSError, http.client.HTTPException),
        closing(http.client.HTTPConnection("127.0.0.1", instance.port, timeout=WAIT_SECONDS)) as connection,
    ):
        return outcome(post(connection, chat(name, max_tokens=1)))
    return ""


@contextmanager
def serving(count: int) -> Iterator[tuple[Up, FolderStore, list[str]]]:
    """Yields once each of `count` adapters has answered."""
    with tempfile.TemporaryDirectory() as directory, FolderStore() as store:
        digests = {f"acme/a{number}": store.put(f"acme/a{number}", trained_files(number)) for number in range(count)}
        os.environ.update(store.variables())
        instance = Up(Path(directory))
        try:
            instance.start("Qwen/Qwen3-0.6B", "--engine=mock", FOLDER, verb="serve")
            instance.wait_printed("Ctrl-C stops everything")
            with ThreadPoolExecutor(8) as pool:
                if list(pool.map(lambda name: served(instance, name), digests)) != list(digests.values()):
                    raise RuntimeError("a first request has failed")
            yield instance, store, list(digests)
        finally:
            instance.clean()


def await_answer(instance: Up, name: str) -> None:
    assert instance.process
    instance.process.wait_until(lambda: served(instance, name).startswith("sha256:"), WAIT_SECONDS, "an answer")


def cpu_seconds(root: int) -> float:
    """Adds up a process and all its descendants."""
    children: dict[int, list[int]] = {}
    ticks = {}
    for entry in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            fields = (entry / "stat").read_text().rpartition(")")[2].split()
            children.setdefault(int(fields[1]), []).append(int(entry.name))
            ticks[int(entry.name)] = int(fields[11]) + int(fields[12])
    family = [root]
    for pid in family:
        family += children.get(pid, [])
    return sum(ticks[pid] for pid in family) / os.sysconf("SC_CLK_TCK")


def print_cost(instance: Up, store: FolderStore, state: str) -> None:
    assert instance.process
    time.sleep(CPU_SECONDS / 2)  # The operator finishes its earlier work.
    before, reads = cpu_seconds(instance.process.pid), len(store.reads)
    time.sleep(CPU_SECONDS)
    share = (cpu_seconds(instance.process.pid) - before) / CPU_SECONDS
    print(f"| {state} | {share:.2%} | {(len(store.reads) - reads) / CPU_SECONDS:.1f} |", flush=True)


def measure_quiet_models() -> None:
    print("\n| models | share of a core, for all of `serve` | reads of the store a second |\n|---|---|---|")
    with serving(1) as (instance, store, _):
        print_cost(instance, store, "1 in use")
    with serving(QUIET_MODELS) as (instance, store, _):
        print_cost(instance, store, f"{QUIET_MODELS:,} in use")
        # A new gateway knows of no later use than the stored one, so nobody has to wait for the models to be quiet.
        instance.kubectl("delete", "pod", GATEWAY)
        await_answer(instance, "acme/a0")
        used_at = time.strftime("%FT%TZ", time.gmtime(time.time() - 1800))
        instance.kubectl("annotate", "dynamomodels", "--all", "--overwrite", f"dynamod.dev/used-at={used_at}")
        print_cost(instance, store, f"{QUIET_MODELS:,} quiet")


def measure_busy_models() -> None:
    with serving(BUSY_MODELS) as (instance, store, names), ThreadPoolExecutor(OVERWRITTEN) as pool:
        store.delay_seconds = BUSY_STORE_SECONDS
        chosen = names[:: BUSY_MODELS // OVERWRITTEN]
        digests = {name: store.put(name, trained_files(BUSY_MODELS + turn)) for turn, name in enumerate(chosen)}
        began = time.monotonic()

        def seconds_until_served(name: str) -> float:
            while served(instance, name) != digests[name] and time.monotonic() < began + WAIT_SECONDS:
                time.sleep(1)
            return time.monotonic() - began

        seconds = list(pool.map(seconds_until_served, chosen))
    print(f"\n{OVERWRITTEN} overwrites among {BUSY_MODELS} busy adapters; store {BUSY_STORE_SECONDS * 1e3:g} ms")
    print(f"they serve after {statistics.median(seconds):.0f} s in the median, and {max(seconds):.0f} s at most")
    print(f"the wait ends after {WAIT_SECONDS} s")
