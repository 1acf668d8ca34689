"""What commands and clients see when a version is lost, or when one worker is broken."""

import json

import pytest

from conftest import EXAMPLES, eventually
from harness.copying_fleet import BASE, CopyingFleet


class Fleet(CopyingFleet):
    annotations = CopyingFleet.annotations | {"dynamod.dev/gateway-args": "--drain-delay=0s"}
    # A command that reports an earlier failure then ends before the load does.
    agent_flags = ("--mock-load-time=1500ms",)

    def succeed(self, *words):
        done = self.dynamod(*words, "--timeout=2m")
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def digest(self, name):
        """Returns the digest that answers, or else the status."""
        answer = self.post(name)
        return answer.headers.get("x-dynamod-digest", answer.status)

    def edit_workers(self, path, value):
        edit = [{"op": "add", "path": f"/spec/components/0/{path}", "value": value}]
        self.kubectl("patch", "dgd", "fleet", "--type=json", "-p", json.dumps(edit))

    def lose_caches(self):
        self.edit_workers("replicas", 0)
        eventually(lambda: not self.pods("worker"), "the end of the workers")
        self.edit_workers("replicas", self.workers)


@pytest.fixture
def fleet(tmp_path):
    with Fleet(tmp_path, EXAMPLES / "adapters/hello", workers=1) as started:
        yield started


@pytest.mark.costly
def test_set_waits_until_a_lost_model_serves_again(fleet):
    models = {f"{cure}-{policy.lower()}": policy for cure in ("restored", "new") for policy in ("All", "OnDemand")}
    for name, policy in models.items():
        fleet.succeed("add", name, f"s3://b/{name}", f"--base={BASE}", f"--placement={policy}")
    first = fleet.digest("new-all")
    files, second = fleet.store.new_version()
    fleet.store.others = dict.fromkeys(models, files)
    fleet.lose_caches()
    for name in models:
        eventually(lambda name=name: fleet.digest(name) == 502 and "LoadsFailing" in fleet.status(name), "the loss")
        message = fleet.dynamod("rollout", "status", name).stderr
        assert "SourceChanged" in message
        assert message.count("restore the") == 1, message

    for name in models:
        if name.startswith("restored"):
            del fleet.store.others[name]
        fleet.succeed("set", name, f"s3://b/{name}")
        expected = first if name.startswith("restored") else second
        eventually(lambda name=name, expected=expected: fleet.digest(name) == expected, name)


def test_commands_end_beside_a_worker_that_crashes(fleet):
    fleet.succeed("add", "old", "s3://b/old", f"--base={BASE}")
    first = fleet.digest("old")
    fleet.edit_workers("podTemplate/spec/containers/0/args/-", "--no-such-flag")
    eventually(lambda: "CrashLoopBackOff" in fleet.status("old"), "the crash")

    assert "containers fail" in fleet.succeed("add", "new", "s3://b/new", f"--base={BASE}")
    eventually(lambda: fleet.digest("new") == first, "the new model")
    fleet.store.others["old"], second = fleet.store.new_version()
    assert "served by 1 of 2 workers, and a container of" in fleet.succeed("set", "old", "s3://b/old")
    eventually(lambda: fleet.digest("old") == second, "the update")
    fleet.succeed("rollout", "undo", "old")
    eventually(lambda: fleet.digest("old") == first, "the rollback")


def test_commands_wait_for_a_worker_that_is_only_starting(fleet):
    fleet.succeed("add", "old", "s3://b/old", f"--base={BASE}")
    fleet.edit_workers("podTemplate/spec/containers/0/startupProbe/initialDelaySeconds", 600)
    eventually(lambda: json.loads(fleet.status("old"))["totalEndpoints"] == 2, "the new worker")
    assert "ContainerFails" not in fleet.status("old")
    done = fleet.dynamod("rollout", "status", "old", "--watch=false")
    assert done.returncode == 1
    assert "is not done: 1 of 2 workers" in done.stderr
