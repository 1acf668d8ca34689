"""ThreadSanitizer reports nothing while workers fail and models change under traffic.

Each step waits for a number of answers, so a slow machine takes longer and covers as much.
"""

import http.client
import itertools
import json
import os
import random
import shlex
import signal
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

import pytest

from harness.folder_fleet import FOLDER, FolderStore, adapter_files, outcome
from harness.idling_fleet import IdlingFleet
from harness.mock_fleet import BASE, WAIT_SECONDS, WORKERS, MockFleet
from harness.paths import REPOSITORY
from harness.ports import free_port
from harness.publishing_fleet import HELLO, LOAD, UNLOAD, save
from traffic import Traffic

PROGRAM = Path(os.environ.get("DYNAMOD_TSAN_BINARY") or REPOSITORY / "build/tsan/src/cli/dynamod-core")
SUPPRESSIONS = Path(__file__).resolve().with_name("suppressions.txt")
TRAINERS = 4


@pytest.fixture
def program(tmp_path):
    """A script that runs the program with its reports in files, also in a pod. Any report fails the test."""
    script = tmp_path / "dynamod"
    options = shlex.quote(f"log_path={tmp_path}/report second_deadlock_stack=1 suppressions={SUPPRESSIONS}")
    # All threads make spans, for a collector that is down.
    traces = f"OTEL_EXPORTER_OTLP_ENDPOINT=http://127.0.0.1:{free_port()} OTEL_TRACES_SAMPLER=always_on"
    script.write_text(f'#!/bin/sh\n{traces} TSAN_OPTIONS={options} exec {shlex.quote(str(PROGRAM))} "$@"\n')
    script.chmod(0o755)
    yield script
    if reports := [path.read_text() for path in tmp_path.glob("report.*")]:
        pytest.fail("\n".join(reports), pytrace=False)


def test_the_program_has_thread_sanitizer():
    done = subprocess.run([PROGRAM, "--help"], env={"TSAN_OPTIONS": "help=1"}, capture_output=True, text=True)
    assert "ThreadSanitizer" in done.stderr


def test_no_race_while_workers_fail_and_models_change(program, tmp_path):
    # There are more adapters than slots, so loads and evictions never end.
    with MockFleet(tmp_path, 8, "--host-slots=3", "--mock-token-rate=200", program=program) as fleet:
        gateway = fleet.start_gateway("--threads=4", "--access-log", "--drain-delay=0s", "--hold-limit=5s")
        with Traffic(gateway, [BASE, "unknown", *fleet.names]) as traffic:
            wait_for_workers(traffic, *WORKERS)
            change_models(fleet, traffic)
            fail_workers(fleet, traffic)
            assert gateway.process.stop(WAIT_SECONDS) == 0


def test_no_race_while_trainers_publish_and_workers_fail(program, tmp_path):
    names = ["policy-a", "policy-b"]
    with MockFleet(tmp_path, 1, "--host-slots=12", "--mock-token-rate=200", program=program) as fleet:
        flags = (
            "--threads=4",
            "--drain-delay=0s",
            "--hold-limit=5s",
            f"--publish-from={tmp_path}",
            "--publish-expiry=10s",
        )
        gateway, stopped, published = fleet.start_gateway(*flags), threading.Event(), []

        def train(number):
            """Two trainers share each name, so that calls overtake each other."""
            for step in itertools.count(number, TRAINERS):
                digest = save(tmp_path / f"step-{step}", step)
                body = {"lora_name": names[number % 2], "lora_path": f"{tmp_path}/step-{step}"}
                with suppress(OSError, http.client.HTTPException):  # The gateway is stopped during calls.
                    if (answer := gateway.post(body, LOAD)).status == 200:
                        published.append(answer.json()["digest"] == digest)
                    if step % 5 == 0:
                        gateway.post(body, UNLOAD)
                if stopped.wait(random.uniform(0, 2)):
                    return

        with Traffic(gateway, [BASE, *names]) as traffic, ThreadPoolExecutor(TRAINERS) as pool:
            trainers = pool.map(train, range(TRAINERS))
            try:
                gateway.process.wait_until(lambda: len(published) >= 20, 3 * WAIT_SECONDS, "publications")
                fail_workers(fleet, traffic)
                traffic.wait_for(20, "published weights", lambda model, answer: model in names and answer.status == 200)
                assert gateway.process.stop(WAIT_SECONDS) == 0
            finally:
                stopped.set()
            list(trainers)
        assert all(published)


class IdlingFolderFleet(IdlingFleet):
    annotations = IdlingFleet.annotations | {"dynamod.dev/gateway-args": f"--drain-delay=0s --threads=4 {FOLDER}"}
    agent_flags = ("--max-lora-rank=16", "--host-slots=4")


def test_no_race_while_requests_for_a_folder_wake_the_workers(program, tmp_path):
    fleet = IdlingFolderFleet(tmp_path, HELLO, 2)
    with FolderStore() as store:
        fleet.write_image_map(pattern="dynamod*", entrypoint=[str(program)], env=store.variables())
        expected = {"acme/missing": "404"}
        with fleet, ThreadPoolExecutor(32) as pool:
            # Each round has the adapters of the earlier ones, whose models exist, and new ones.
            for first in (0, 4, 8):
                for number in range(first, first + 4):
                    expected[f"acme/a{number}"] = store.put(f"acme/a{number}", adapter_files(number))
                names = list(expected) * 8
                fleet.wait_idle()
                assert list(map(outcome, pool.map(fleet.post, names))) == [expected[name] for name in names]


def change_models(fleet, traffic):
    def wait_for_digest(name, digest):
        traffic.wait_for(
            5,
            f"{name} with {digest}",
            lambda model, answer: (model, answer.headers["x-dynamod-digest"]) == (name, digest),
        )

    def wait_for_error(name):
        traffic.wait_for(5, f"errors for {name}", lambda model, answer: model == name and answer.status != 200)

    def create(name, spec):
        model = {"apiVersion": "nvidia.com/v1alpha1", "kind": "DynamoModel", "metadata": {"name": name}, "spec": spec}
        fleet.kubectl("create", "-f", "-", stdin=json.dumps(model))

    spec, digest = fleet.get("dynamomodel/a0")["spec"], fleet.digest("team/a0")
    changes = {
        "a1": {"source": spec["source"]},
        "a2": {"canary": {"source": spec["source"], "weight": 50}},
        "a3": {"source": spec["source"], "placement": {"policy": "All"}},
    }
    for name, change in changes.items():
        fleet.patch(name, **change)
        wait_for_digest(f"team/{name}", digest)
    fleet.kubectl("delete", "dynamomodel/a0", f"--timeout={WAIT_SECONDS}s")
    wait_for_error("team/a0")
    create("a0", spec)
    wait_for_digest("team/a0", digest)


def fail_workers(fleet, traffic):
    first, second = WORKERS
    fleet.signal_worker(first, signal.SIGSTOP)
    try:
        wait_for_workers(traffic, second)
    finally:
        fleet.signal_worker(first, signal.SIGCONT)
    wait_for_workers(traffic, *WORKERS)
    for worker, number in ((first, signal.SIGKILL), (second, signal.SIGTERM)):
        fleet.signal_worker(worker, number)
        restarted = "--for=jsonpath={.status.containerStatuses[0].restartCount}=1"
        fleet.kubectl("wait", restarted, f"--timeout={WAIT_SECONDS}s", f"pod/{worker}")
        wait_for_workers(traffic, *WORKERS)
    fleet.kubectl("delete", f"pod/{first}", f"--timeout={WAIT_SECONDS}s")
    wait_for_workers(traffic, second)


def wait_for_workers(traffic, *workers):
    for worker in workers:
        traffic.wait_for(
            100,
            f"answers from {worker}",
            lambda _, answer, worker=worker: (answer.status, answer.headers["x-dynamod-worker"]) == (200, worker),
        )
