"""Edits of three prefill and three decode workers under traffic, with the real kube-controller-manager."""

import time
from collections import Counter
from contextlib import contextmanager

import pytest

from dynamo_graph import BASE, TINY, Clients, version
from harness import canary, tiny_model, workers
from harness.up import lora
from real_graph import ROLES, RealGraph

pytestmark = pytest.mark.real_controllers

ALPHA, BETA = version(TINY / "adapters/alpha"), version(TINY / "adapters/beta")
PLACEMENTS = {"few": {"policy": "Replicas", "replicas": 1}, "rare": {"policy": "OnDemand"}}
ANSWERS = {BASE: tiny_model.answer(TINY / "model", None, 4), "support": ALPHA.answer}
ANSWERS |= dict.fromkeys(PLACEMENTS, BETA.answer)


class BareOldGraph(RealGraph):
    """Clients call the frontend. Besides `support`, each worker has room for two models."""

    dynamo = workers.FALLS_BACK_TO_BASE

    def __init__(self, folder, roles):
        super().__init__(folder, "kv", roles=roles)
        del self.manifest["metadata"]["annotations"]
        # When any worker leaves, the frontend drops the requests that this worker has not acknowledged yet.
        self.main("frontend")["args"].append("--migration-limit=1")
        for role in roles:
            self.main(role)["args"].append("--max-cpu-loras=3")
        if "worker" in roles:
            # A lost copy takes longer to replace than its worker takes to stop.
            self.main("worker")["args"].append("--load-seconds=3")
            self.main("worker")["env"].append({"name": "DYN_GRACEFUL_SHUTDOWN_GRACE_PERIOD_SECS", "value": "1"})
        else:
            # With slow loads, a new decode worker gets its copy first, and the frontend must not use it yet.
            # With slow prefills, some request needs the old decode workers whenever the last one leaves.
            self.main("prefill")["args"] += ["--load-seconds=2", "--prefill-seconds=2"]

    def urls(self, _kind):
        return super().urls("frontend")


@pytest.fixture(scope="module", params=["round-robin", "kv"])
def graph(request, tmp_path_factory):
    with RealGraph(tmp_path_factory.mktemp("graph"), request.param) as started:
        started.apply(*(lora(name, BASE, BETA.uri, placement=placement) for name, placement in PLACEMENTS.items()))
        started.kubectl("wait", "--for=condition=Ready", "--timeout=120s", "dm", "--all")
        yield started


@contextmanager
def updating(graph):
    """Yields the workers from before the update. No request may fail or get other words until it has ended."""

    def send(number):
        time.sleep(0.05)
        name = list(ANSWERS)[number % len(ANSWERS)]
        return name, graph.ask(name, stream=number >= len(ANSWERS))

    frontends = {pod["metadata"]["uid"] for pod in graph.pods("frontend")}
    with Clients(send, 2 * len(ANSWERS)) as clients:
        clients.wait_for_more(20)
        yield graph.workers()
        canary.wait_for(graph.has_settled, "the end of the update")
        clients.wait_for_more(100)
    print(f"{len(clients.replies)} requests, the slowest in {max(reply.seconds for _, reply in clients.replies):.1f} s")
    assert not Counter((name, reply.text) for name, reply in clients.replies if reply.text != ANSWERS[name])
    [suffix] = set(graph.workers().values())
    components = graph.get("dgd", "fleet")["status"]["components"]
    assert {components[role]["runtimeNamespace"] for role in ROLES} == {f"default-fleet-{suffix}"}
    assert not any("minReadySeconds" in one["spec"] for one in graph.get("deployments")["items"])
    assert {pod["metadata"]["uid"] for pod in graph.pods("frontend")} == frontends


# Only one cluster can run at a time, so the tests with their own come before those that use the `graph` fixture.
# With five workers, the default strategy replaces up to three at once.
@pytest.mark.parametrize(
    ("roles", "models", "change"),
    [(ROLES, 4, "generation"), ({"worker": 5}, 8, "generation"), ({"worker": 5}, 8, "restart"), (ROLES, 4, "edit")],
    ids=["roles", "aggregated", "restart", "edit without a generation"],
)
def test_old_dynamo_without_a_gateway_keeps_serving_beyond_the_slots(tmp_path, roles, models, change):
    names = [f"model-{number}" for number in range(models)]

    def send(number):
        time.sleep(0.05)
        return graph.ask(names[number % models])

    graph = BareOldGraph(tmp_path, roles)
    if change == "edit":
        graph.manifest["metadata"]["annotations"] = {"dynamod.dev/worker-generations": "false"}
    with graph:
        graph.apply(*(lora(name, BASE, BETA.uri, placement=PLACEMENTS["few"]) for name in names))
        graph.kubectl("wait", "--for=condition=Ready", "--timeout=120s", "dm", "--all")
        time.sleep(4)  # The frontend learns of the copies later than the operator does.
        old = graph.workers()
        with Clients(send, 16) as clients:
            clients.wait_for_more(20)
            if change == "restart":
                # The clients know only the running frontend, so its own restart is held back.
                graph.kubectl("rollout", "pause", "deployment/fleet-frontend")
                graph.manifest["spec"]["restart"] = {"id": "1", "strategy": {"order": [*roles, "frontend"]}}
                graph.apply(graph.manifest)
                canary.wait_for(lambda: graph.restarting() == ["frontend"], "the end of the workers' restart")
            else:
                graph.edit(*roles, flag="--max-num-seqs" if change == "edit" else "--kv-cache-dtype")
                canary.wait_for(graph.has_settled, "the end of the update")
            clients.wait_for_more(100)
        assert not old.keys() & graph.workers().keys()
    assert not Counter(reply.text for reply in clients.replies if reply.text != BETA.answer)


def test_old_dynamo_keeps_the_users_pace_within_the_slots(tmp_path):
    with BareOldGraph(tmp_path, {"worker": 3}) as graph:
        graph.apply(lora("model", BASE, BETA.uri, placement=PLACEMENTS["few"]))
        graph.kubectl("wait", "--for=condition=Ready", "--timeout=120s", "dm", "--all")
        annotations = {"nvidia.com/deployment-rolling-update-max-unavailable": "2"}
        graph.templates["worker"]["metadata"] = {"annotations": annotations}
        graph.main("worker")["startupProbe"]["initialDelaySeconds"] = 600
        graph.edit("worker")
        canary.wait_for(lambda: "minReadySeconds" in graph.get("deployment", "fleet-worker")["spec"], "the update")
        assert graph.get("deployment", "fleet-worker")["spec"]["strategy"]["rollingUpdate"]["maxUnavailable"] == 2


def test_an_edit_of_one_role_replaces_both(graph):
    with updating(graph) as old:
        graph.edit("prefill", flag="--max-model-len")
    assert not old.keys() & graph.workers().keys()


def test_an_edit_of_both_roles_shows_its_progress(graph):
    with updating(graph) as old:
        graph.edit(*ROLES)
        graph.wait_until_halfway(old)
        assert graph.kubectl("get", "dgd", "--no-headers").split()[-1].endswith("/6")
        assert "Graph fleet is being updated" in graph.dynamod("kubectl", "status").stdout


def test_a_revert_halfway_returns_to_the_old_pods(graph):
    with updating(graph) as old:
        graph.edit(*ROLES)
        graph.wait_until_halfway(old)
        for role in ROLES:
            graph.main(role)["args"].pop()
        graph.apply(graph.manifest)
    assert old.keys() & graph.workers().keys()
    assert set(graph.workers().values()) == set(old.values())


def test_the_update_pauses_while_the_operator_is_dead(graph):
    with updating(graph) as old:
        graph.edit(*ROLES)
        graph.wait_until_halfway(old)
        graph.operator.process.kill()
        left = old.keys() & graph.workers().keys()
        for role in ROLES:
            graph.kubectl(
                "wait", "--for=jsonpath={.status.readyReplicas}=4", "--timeout=120s", f"deployment/fleet-{role}"
            )
        time.sleep(5)
        assert old.keys() & graph.workers().keys() == left
        graph.operator.start()


def test_an_edit_without_surge(graph):
    for role in ROLES:
        graph.templates[role]["metadata"] = {"annotations": {"nvidia.com/deployment-rolling-update-max-surge": "0"}}
    with updating(graph) as old:
        graph.edit(*ROLES)
        graph.wait_until_halfway(old)
        assert len(graph.workers()) <= sum(ROLES.values())
