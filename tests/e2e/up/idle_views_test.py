"""What the commands say about idle and waking workers. They neither wake them nor keep them awake."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest

from conftest import EXAMPLES, eventually
from harness.copying_fleet import BASE, CopyingFleet

IDLE = f"The workers of {BASE} are idle. The next request starts them."


class Fleet(CopyingFleet):
    """Its worker needs a node without the label `full`."""

    annotations = CopyingFleet.annotations | {"dynamod.dev/gateway-args": "--drain-delay=0s"}

    def _graph(self):
        graph = super()._graph()
        term = {"matchExpressions": [{"key": "full", "operator": "DoesNotExist"}]}
        required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}
        graph["spec"]["components"][0]["podTemplate"]["spec"]["affinity"] = {"nodeAffinity": required}
        return graph

    def show(self, *words):
        done = self.dynamod(*words)
        text = done.stdout + done.stderr
        assert done.returncode == 0, text
        return text

    def watch_until_idle(self):
        eventually(lambda: IDLE in self.dynamod("status").stdout and not self.pods("worker"), "the stop")


@pytest.mark.costly
def test_commands_are_calm_while_workers_idle_and_wake(tmp_path):
    with Fleet(tmp_path, EXAMPLES / "adapters/hello", workers=1) as fleet:
        fleet.declare("kept", "All")
        fleet.kubectl("annotate", "dgd/fleet", "dynamod.dev/idle-after=soon")
        eventually(lambda: f"The workers of {BASE} stay" in fleet.dynamod("status").stdout, "the reason")
        fleet.kubectl("annotate", "--overwrite", "dgd/fleet", "dynamod.dev/idle-after=5s")
        fleet.watch_until_idle()

        assert "Nothing needs attention" in fleet.show("status")
        for words in (["list"], ["doctor"], ["why", "kept"], ["why", BASE]):
            text = fleet.show(*words)
            assert IDLE in text
            assert "Fix" not in text
        assert "idle workers" in fleet.show("rollout", "status", "kept")
        listed = json.loads(fleet.show("list", "-o", "json"))["models"]
        assert {(one["health"], one["serves"], bool(one["url"])) for one in listed} == {("Idle", True, True)}
        assert not fleet.pods("worker")

        fleet.kubectl("label", "nodes", "--all", "full=yes")
        with ThreadPoolExecutor() as pool:
            asked = pool.submit(fleet.show, "ask", "kept", "Hello")
            try:
                eventually(lambda: "wait for a free GPU" in fleet.dynamod("status").stdout, "the wait for a node")
                assert "Nothing needs attention" in fleet.show("status")
                assert "Nothing is wrong" in fleet.show("why", "kept")
                assert "warning" not in fleet.show("doctor")
            finally:
                fleet.kubectl("label", "nodes", "--all", "full-")
        assert f"Waiting for the idle workers of {BASE} to wake." in asked.result()

        fleet.watch_until_idle()
        assert "is ready" in fleet.show("add", "late", "s3://b/late")
