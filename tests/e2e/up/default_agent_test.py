"""The seed page's graph moves from stock workers to the default agent, or pauses and says how to do without it.

tests/e2e/dynamo has the cases that need Dynamo's real worker.
"""

import json

import pytest

from conftest import EXAMPLES, START_SECONDS, WORKERS, eventually
from harness.paths import DYNAMOD

GRAPH = "dgd/my-deployment"
STORE = {"AWS_ENDPOINT_URL": "http://store.dynamo-system:9000", "AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b"}


def start_stock_workers(machine, agent):
    """`agent` is the image map's entry for the agents. Returns the names of the pods."""
    workers = {"pattern": "nvcr.io/*", "path": [str(EXAMPLES / "mock/runtime")], "env": STORE}
    agents = {"pattern": "dynamod*", "entrypoint": [str(DYNAMOD)]} | agent
    (machine.folder / "images.yaml").write_text(json.dumps({"images": [workers, agents]}))
    machine.start("--gpus=4", "--image-map=images.yaml", "-f", EXAMPLES / "mock/store.yaml")
    machine.kubectl("wait", "--for=condition=Available", f"--timeout={START_SECONDS}s", "deployment/store")
    words = "annotate", "--local", "-f", EXAMPLES / "quickstart/my-deployment.yaml", "dynamod.dev/agent=false"
    machine.kubectl("apply", "-f", "-", stdin=machine.kubectl(*words, "-o", "yaml"))
    machine.kubectl("apply", "-f", EXAMPLES / "quickstart/my-lora.yaml")
    wait_until_settled(machine, [1, 1])
    return machine.pods(*WORKERS).keys()


def wait_until_settled(machine, containers):
    """`containers` has their number for each worker."""

    def is_settled():
        counts = [len(pod["spec"]["containers"]) for pod in machine.pods(*WORKERS).values()]
        ready = machine.get("dynamomodel", "my-lora").get("status", {}).get("readyEndpoints")
        return (counts, ready) == (containers, 2) and machine.get(GRAPH)["status"]["state"] == "successful"

    eventually(is_settled, f"workers with {containers} containers")


def pause(machine):
    conditions = machine.get(GRAPH)["status"]["conditions"]
    return next((one for one in conditions if one["type"] == "UpdatePaused"), None)


def test_an_edit_brings_the_agent_which_takes_the_workers_settings_and_pins_the_digest(machine):
    start_stock_workers(machine, {})
    machine.kubectl("annotate", GRAPH, "dynamod.dev/agent-")
    wait_until_settled(machine, [2, 2])
    eventually(lambda: machine.get("dynamomodel", "my-lora")["status"]["accepted"].get("digest"), "the digest")


@pytest.mark.costly
@pytest.mark.parametrize(
    ("agent", "reason", "cause"),
    [
        ({"entrypoint": ["sh", "-c", "echo it is broken >&2; exit 3"]}, "AgentFailing", "exit code 3"),
        ({"entrypoint": ["env", "DYNAMOD_OPERATOR_ACCOUNT=a/b", str(DYNAMOD)]}, "ModelNotServed", "AgentDenied"),
    ],
    ids=["start", "tokens"],
)
def test_an_agent_that_cannot_work_pauses_the_update_until_the_graph_opts_out(machine, agent, reason, cause):
    old = start_stock_workers(machine, agent)
    machine.kubectl("annotate", GRAPH, "dynamod.dev/agent-")
    eventually(lambda: pause(machine), "the pause")
    paused = pause(machine)
    assert paused["reason"] == reason
    assert cause in paused["message"] and 'dynamod.dev/agent: "false"' in paused["message"]
    assert old <= machine.pods(*WORKERS).keys()
    assert "dynamod.dev/agent" in machine.dynamod("why", GRAPH).stdout

    machine.kubectl("annotate", GRAPH, "dynamod.dev/agent=false")
    wait_until_settled(machine, [1, 1])
    assert not pause(machine)
