"""Two base models take turns on one virtual GPU, which the real scheduler and kubelet account for."""

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

import installation
import variant
import workloads
from commands import TIMEOUT, Object, dynamod, eventually, get, kubectl
from harness.base_models import ModelSource
from harness.cluster import Cluster
from harness.namespace import GATEWAY
from node import Node
from traffic import Gateway, Traffic

TEAM = "turns"
GPU = "nvidia.com/gpu"
# Each name is that of a graph, of its base model and, with "-lora", of its adapter.
NAMES = ("day", "night")


@pytest.fixture
def one_gpu(node: Node) -> Iterator[None]:
    """Advertises an extended resource, as a device plugin does."""

    def advertise(count: str) -> None:
        patch = f'--patch={{"status":{{"capacity":{{"{GPU}":"{count}"}}}}}}'
        kubectl("patch", "node", GATEWAY, "--subresource=status", "--type=merge", patch)

    advertise("1")
    eventually(lambda: get("default", "node", GATEWAY)["status"]["allocatable"].get(GPU) == "1", "an allocatable GPU")
    yield
    advertise("0")


@pytest.fixture
def store() -> Iterator[ModelSource]:
    with ModelSource(variant.CONTROL_PLANE.address) as source:
        yield source


def fleet(name: str, store: ModelSource) -> list[Object]:
    pod = workloads.engine_pod()
    pod["containers"][0] |= {"args": [name], "resources": {"limits": {GPU: "1"}}}
    pod["containers"].append(workloads.agent_container(workloads.NO_METADATA_SERVICE))
    graph = workloads.graph_of(name, name, pod, replicas=1)
    graph["metadata"]["annotations"] = workloads.SMALL_GATEWAY | {
        "dynamod.dev/gateway-replicas": "1",
        "dynamod.dev/idle-after": "5s",
    }
    model = workloads.model()
    model["metadata"]["name"] = f"{name}-lora"
    model["spec"] |= {"modelName": f"{name}-lora", "baseModelName": name}
    model["spec"]["source"] = {"uri": f"{store.url}/models/{name}"}
    return [graph, model]


def specs() -> dict[str, Object]:
    graphs = get(TEAM, "dynamographdeployments")["items"]
    return {one["metadata"]["name"]: {"generation": one["metadata"]["generation"], **one["spec"]} for one in graphs}


def scheduled_graphs() -> set[str]:
    pods = [pod for pod in workloads.worker_pods(TEAM) if pod["spec"].get("nodeName")]
    return {pod["metadata"]["labels"]["nvidia.com/dynamo-graph-deployment-name"] for pod in pods}


def status() -> str:
    return dynamod("kubectl", "status", "-n", TEAM, "--output=wide")


def wait_until_all_are_idle() -> None:
    idle = '--for=jsonpath={.status.conditions[?(@.type=="Ready")].reason}=Idle'
    kubectl("wait", "-n", TEAM, idle, TIMEOUT, "dynamomodels", "--all")
    eventually(lambda: not workloads.worker_pods(TEAM), "the end of all workers")


@pytest.mark.usefixtures("one_gpu")
def test_two_base_models_take_turns_on_one_gpu(namespace: str, cluster: Cluster, store: ModelSource) -> None:
    installation.create_restricted_namespace(TEAM)
    installation.install(namespace, f"--set=sourcePolicy.allow={{{store.url}/}}")
    answers = {name: workloads.save_adapter(store, name) for name in NAMES}
    assert len(set(answers.values())) == len(NAMES)
    workloads.create(TEAM, *(item for name in NAMES for item in fleet(name, store)))
    applied = specs()
    gateways = {name: Gateway(cluster.api, TEAM, f"{name}-gateway") for name in NAMES}

    # The graph that loses the race for the GPU starts once the other is idle.
    wait_until_all_are_idle()
    assert "Nothing needs attention" in status()

    for holder, waiter in (NAMES, NAMES[::-1]):
        with ThreadPoolExecutor() as pool:
            with Traffic(gateways[holder], {f"{holder}-lora": answers[holder]}) as traffic:
                traffic.check()
                waiting = pool.submit(gateways[waiter].ask, f"{waiter}-lora")
                eventually(lambda: f"Insufficient {GPU}" in status(), "a worker that waits for the GPU")
                shown = status()
                assert f"The workers of {waiter} are waking, and wait for a free GPU" in shown
                assert "Nothing needs attention" in shown
                traffic.check()
                assert scheduled_graphs() == {holder}
                assert not waiting.done()
            assert waiting.result() == answers[waiter]

    wait_until_all_are_idle()
    assert specs() == applied
    kubectl("wait", "-n", TEAM, "--for=condition=Ready", TIMEOUT, "dynamographdeployments", "--all")
    kubectl("delete", "-n", TEAM, "dynamomodels,dynamographdeployments", "--all", TIMEOUT)
