"""An edit or a restart of plain engines never takes away the last worker that holds an adapter."""

import json
from contextlib import suppress

import pytest

from conftest import EXAMPLES, WORKERS, eventually
from harness.copying_fleet import BASE, CopyingFleet
from harness.up import WAIT_SECONDS, lora
from harness.workers import call

NARROW, WIDE = ["narrow-0", "narrow-1", "narrow-2"], "wide"  # Their ranks are 2 and 4.


class Fleet(CopyingFleet):
    annotations = CopyingFleet.annotations | {"dynamod.dev/gateway-args": "--drain-delay=0s"}
    # A copy that is lost stays away for long enough to be missed.
    agent_flags = ("--mock-load-time=500ms", "--host-slots=8", "--max-lora-rank=4")

    def graph(self):
        return self.get("dgd", "fleet")

    def conditions(self):
        return {one["type"]: one for one in self.graph()["status"]["conditions"]}

    def staying(self):
        """Returns the address of each worker that is not stopping."""
        pods = [pod for pod in self.get("pods", *WORKERS)["items"] if "deletionTimestamp" not in pod["metadata"]]
        return {pod["metadata"]["name"]: pod["status"].get("podIP") for pod in pods}

    def held(self):
        names = set()
        for address in filter(None, self.staying().values()):
            try:
                names |= json.loads(call("GET", f"http://{address}:9090/v1/loras")[1]).get("loras", {}).keys()
            except OSError:
                continue  # It is still starting, or has stopped meanwhile.
        return names

    def wait_while_holding(self, names, condition, what):
        def is_met():
            # One pass can miss a copy that moves to a worker which it has already asked.
            assert set(names) <= (held := self.held()) or set(names) <= held | self.held()
            return condition()

        eventually(is_met, what)

    def limit_rank(self, rank):
        components = self.graph()["spec"]["components"]
        components[0]["podTemplate"]["spec"]["containers"][0]["args"][-1] = f"--max-lora-rank={rank}"
        self.kubectl("patch", "dgd", "fleet", "--type=merge", "-p", json.dumps({"spec": {"components": components}}))

    def overwrite(self, name):
        """Returns the digest of the new files."""
        self.store.others[name], digest = self.store.new_version()
        return digest

    def change(self, *words):
        done = self.dynamod(*words)
        assert done.returncode == 0, done.stdout + done.stderr

    def digests(self, name):
        """Returns the digests that answer several requests, or else their statuses."""
        answers = [self.post(name) for _ in range(6)]
        return {answer.headers.get("x-dynamod-digest", answer.status) for answer in answers}

    def is_on_a_disk(self, files):
        with suppress(FileNotFoundError):
            copies = self.data.glob("node/**/adapter_model.safetensors")
            return any(path.read_bytes() == files["adapter_model.safetensors"] for path in copies)
        return True  # A copy has just been removed, so the caller must look again.

    def has_replaced(self, old):
        status = self.graph()["status"]
        return not old.keys() & self.staying().keys() and status["state"] == "successful"


@pytest.fixture
def fleet(tmp_path):
    with Fleet(tmp_path, EXAMPLES / "adapters/hello", workers=2) as started:
        started.store.others[WIDE] = {
            path.name: path.read_bytes() for path in EXAMPLES.glob("adapters/robot/adapter_*")
        }
        one_copy = {"policy": "Replicas", "replicas": 1}
        started.apply(*(lora(name, BASE, f"s3://b/{name}", placement=one_copy) for name in (*NARROW, WIDE)))
        started.kubectl("wait", "--for=condition=Ready", f"--timeout={WAIT_SECONDS}s", "dynamomodels", "--all")
        yield started


def test_a_restart_keeps_single_copies_and_a_lower_rank_pauses_until_the_model_is_suspended(fleet):
    everything, old = [*NARROW, WIDE], fleet.staying()
    fleet.kubectl("patch", "dgd", "fleet", "--type=merge", '--patch={"spec": {"restart": {"id": "1"}}}')
    fleet.wait_while_holding(everything, lambda: fleet.has_replaced(old), "the end of the restart")

    old = fleet.staying()
    fleet.limit_rank(2)
    fleet.wait_while_holding(everything, lambda: "UpdatePaused" in fleet.conditions(), "the pause")
    paused, ready = (fleet.conditions()[kind] for kind in ("UpdatePaused", "Ready"))
    assert (paused["reason"], ready["status"], fleet.graph()["status"]["pausedBy"]) == (
        "ModelNotServed",
        "False",
        [WIDE],
    )
    event = "get", "events", "--field-selector=reason=UpdatePaused", "--output=jsonpath={.items[*].message}"
    eventually(lambda: fleet.kubectl(*event), "the event")
    for text in (paused["message"], fleet.kubectl(*event), fleet.dynamod("kubectl", "why", WIDE).stdout):
        assert all(word in text.lower() for word in (WIDE, "rank", "revert", "suspend")), text
    fleet.gateway = fleet.addresses("gateway")[0]
    assert fleet.ask(WIDE) in old

    fleet.patch(WIDE, suspend=True)
    fleet.wait_while_holding(NARROW, lambda: fleet.has_replaced(old), "the end of the update")
    assert "UpdatePaused" not in fleet.conditions()
    assert all(map(fleet.ask, NARROW))


def test_versions_keep_their_rules_while_an_update_is_paused(fleet):
    overwritten, rolled_back, deleted = NARROW
    [first], [wide] = fleet.digests(overwritten), fleet.digests(WIDE)
    fleet.declare("everywhere", "All")
    fleet.overwrite(overwritten), fleet.overwrite("everywhere")
    old = fleet.staying()
    fleet.limit_rank(2)
    fleet.wait_while_holding([*NARROW, WIDE], lambda: "UpdatePaused" in fleet.conditions(), "the pause")
    assert fleet.digests(overwritten) == fleet.digests("everywhere") == {first}

    for name in (rolled_back, "everywhere"):
        second = fleet.overwrite(name)
        fleet.change("set", name, f"s3://b/{name}")
        eventually(lambda name=name, second=second: fleet.digests(name) == {second}, "the new version")
        fleet.change("rollout", "undo", name)
        eventually(lambda name=name: fleet.digests(name) == {first}, "the previous version")

    fleet.overwrite(deleted)
    fleet.change("set", deleted, f"s3://b/{deleted}")
    assert fleet.is_on_a_disk(fleet.store.others[deleted])
    fleet.change("delete", deleted)
    eventually(lambda: not fleet.is_on_a_disk(fleet.store.others[deleted]), "the erasure")

    # These files would fit the new workers, but nothing has proposed them.
    narrower = fleet.overwrite(WIDE)
    fleet.kubectl("annotate", "dynamomodel", WIDE, "dynamod.dev/retry=1")
    eventually(lambda: "lastHandledRetry" in fleet.status(WIDE), "the retry")
    assert fleet.digests(WIDE) == {wide}
    assert "UpdatePaused" in fleet.conditions()

    fleet.change("set", WIDE, f"s3://b/{WIDE}")
    fleet.wait_while_holding([overwritten, rolled_back], lambda: fleet.has_replaced(old), "the end of the update")
    assert fleet.digests(WIDE) == {narrower}
    assert fleet.digests(overwritten) == fleet.digests(rolled_back) == fleet.digests("everywhere") == {first}
