"""The operator, the gateway and the agents are upgraded in turn, during a canary and failed updates."""

import json
import os
import re
import subprocess
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import pytest

from harness import releases
from harness.copying_fleet import BASE, CopyingFleet
from harness.mock_fleet import WAIT_SECONDS
from harness.paths import DYNAMOD, REPOSITORY

ROUNDS = 10


class Fleet(CopyingFleet):
    """Its processes start through a link, which points to the old program at first."""

    def __init__(self, directory, old):
        self.link = directory / "dynamod"
        self.link.symlink_to(old)
        super().__init__(directory, REPOSITORY / "examples/adapters/hello", workers=2, program=self.link)

    def upload(self, prefix):
        """Returns the digest of the new files."""
        self.store.others[prefix], digest = self.store.new_version()
        return digest

    def answer(self, name, version="stable"):
        """The digest of the weights that have answered, or else the error."""
        try:
            answer = self.post(name, {"x-dynamod-version": version})
        except OSError as error:
            return repr(error)
        text = answer.body.decode()
        return re.search("sha256:[0-9a-f]{64}", text)[0] if answer.status == 200 else text

    def plugin(self, *words):
        subprocess.run(
            [DYNAMOD, "kubectl", *words, f"--kubeconfig={self.kubeconfig}"], check=True, timeout=WAIT_SECONDS
        )

    def wait(self, what, condition):
        self.process.wait_until(condition, WAIT_SECONDS, what)

    def programs(self, command):
        """The program of each process with this command, by process ID."""
        found = {}
        for entry in Path("/proc").glob("[0-9]*"):
            try:
                if (entry / "cmdline").read_bytes().split(b"\0")[:2] == [bytes(self.link), command.encode()]:
                    found[entry.name] = Path(os.readlink(entry / "exe"))
            except OSError:
                continue
        return found

    def replace_pod(self, name):
        self.kubectl("delete", name)
        listing = "get", "pods", "--selector=nvidia.com/dynamo-component-type"
        self.wait("ready pods", lambda: self.kubectl(*listing).count("1/1") == self.workers + 1)


@contextmanager
def traffic(fleet, expected):
    """Asserts the weights of every answer, during its block and for some rounds after it."""
    block_ended = threading.Event()

    def wrong_answers():
        wrong, rounds_left = [], ROUNDS
        while rounds_left > 0:
            rounds_left -= block_ended.is_set()
            for key, digest in expected.items():
                if (answer := fleet.answer(*key)) != digest:
                    wrong.append((key, answer))
        return wrong

    with ThreadPoolExecutor(1) as pool:
        client = pool.submit(wrong_answers)
        try:
            yield
        finally:
            block_ended.set()
    assert client.result() == []


def wait_for_every_worker(fleet, name, digest):
    def loaded():
        status = json.loads(fleet.kubectl("get", f"dynamomodel/{name}", "--output=json"))["status"]
        ready = {one["podName"]: one.get("digest") for one in status.get("endpoints", []) if one.get("ready")}
        workers = [pod.removeprefix("pod/") for pod in fleet.pods("worker")]
        return status["accepted"]["digest"] == digest and ready == dict.fromkeys(workers, digest)

    fleet.wait(f"{digest} on every worker", loaded)


@pytest.fixture
def fleet(tmp_path):
    with Fleet(tmp_path, releases.program_of(releases.PREVIOUS)) as made:
        yield made


def test_each_part_is_upgraded_beside_the_old_others(fleet):
    old = fleet.link.resolve()
    policies = {"canaried": "All", "failed": "All", "rare": "OnDemand", "overwritten": "All"}
    expected = {(name, "stable"): fleet.upload(name) for name in policies}
    expected["canaried", "canary"] = fleet.upload("next")
    for name, policy in policies.items():
        fleet.declare(name, policy)
    fleet.patch("canaried", canary={"source": {"uri": "s3://b/next"}, "weight": 50})
    fleet.wait("every version", lambda: all(fleet.answer(*key) == digest for key, digest in expected.items()))
    fleet.store.others["typo"] = {}
    for name in ("failed", "rare"):
        fleet.patch(name, source={"uri": "s3://b/typo"})
        fleet.wait("a failed update", lambda name=name: "SourceNotFound" in fleet.status(name))
    rewritten = fleet.upload("overwritten")
    agents, gateways = fleet.programs("agent"), fleet.programs("gateway")
    assert [*agents.values(), *gateways.values()] == [old] * 3

    with traffic(fleet, expected):
        fleet.process.kill()
        fleet.link.unlink()
        fleet.link.symlink_to(DYNAMOD)
        fleet.start(fleet.image_map)
        fleet.wait("the new operator", lambda: all("UpdateFailed" in fleet.status(name) for name in ("failed", "rare")))
    assert (fleet.programs("agent"), fleet.programs("gateway")) == (agents, gateways)

    fleet.replace_pod(*fleet.pods("gateway"))
    [fleet.gateway] = fleet.addresses("gateway")
    with traffic(fleet, expected):
        assert list(fleet.programs("gateway").values()) == [DYNAMOD.resolve()]
    assert fleet.programs("agent") == agents
    assert fleet.ask(BASE)

    # The new worker must copy the accepted files of "overwritten" from the old one.
    with traffic(fleet, expected):
        fleet.replace_pod(fleet.pods("worker")[0])
    assert set(fleet.programs("agent").values()) == {old, DYNAMOD.resolve()}
    wait_for_every_worker(fleet, "overwritten", expected["overwritten", "stable"])
    fleet.kubectl("annotate", "dynamomodel/overwritten", "dynamod.dev/reconcile=now")
    wait_for_every_worker(fleet, "overwritten", rewritten)
    expected["overwritten", "stable"] = rewritten
    # The old agent still gets its share.
    shares = Counter(fleet.ask(BASE) for _ in range(40))
    assert len(shares) == fleet.workers
    assert min(shares.values()) >= shares.total() / 4

    fleet.plugin("canary", "promote", "canaried")
    expected["canaried", "stable"] = expected.pop(("canaried", "canary"))
    fleet.wait("the promotion", lambda: fleet.answer("canaried") == expected["canaried", "stable"])
    with traffic(fleet, expected):
        for name in ("failed", "rare"):
            fleet.plugin("rollout", "undo", name)
