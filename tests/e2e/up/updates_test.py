"""An edit or a restart of plain engines never takes away the last worker that holds an adapter."""

import json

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

    graph, old = fleet.graph(), fleet.staying()
    components = graph["spec"]["components"]
    components[0]["podTemplate"]["spec"]["containers"][0]["args"][-1] = "--max-lora-rank=2"
    fleet.kubectl("patch", "dgd", "fleet", "--type=merge", "-p", json.dumps({"spec": {"components": components}}))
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
