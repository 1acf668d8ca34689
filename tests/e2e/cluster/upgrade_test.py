"""The steps of docs/upgrading.md, from the previous release's own chart and image, under traffic.

One namespace has a graph with its gateway. The other has a Deployment from `dynamod inject`, and the chart's gateway.
"""

import functools
import hashlib
import json
import shutil
import threading
from collections.abc import Iterator
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

import installation
import workloads
from commands import TIMEOUT, Object, dynamod, eventually, get, helm, kubectl, run
from harness import releases
from harness.cluster import Cluster
from harness.namespace import GATEWAY
from harness.paths import REPOSITORY
from node import Node
from traffic import Gateway, Traffic
from workloads import BASE_ANSWER, BASE_MODEL

GRAPH, PLAIN = TEAMS = "graph", "plain"
WORKERS = 2
WEIGHTS = "adapter_model.safetensors"
STORE_PORT = 9000
STORE_URL = f"http://{GATEWAY}:{STORE_PORT}/"
OLD_IMAGE = f"localhost/dynamod:{releases.version_of(releases.PREVIOUS)}"
GATEWAY_PODS = "nvidia.com/dynamo-component-type=gateway"
WORKER_PODS = "nvidia.com/dynamo-base-model-hash"


def test_from_the_previous_release(namespace: str, cluster: Cluster, node: Node, store: Path) -> None:
    assert installation.image() != OLD_IMAGE
    node.ctr("images", "import", str(releases.image_of(releases.PREVIOUS)))
    install_previous_release(namespace)
    gateways = [Gateway(cluster.api, GRAPH, "fleet-gateway"), Gateway(cluster.api, PLAIN, "dynamod-gateway")]
    expected = {
        BASE_MODEL: BASE_ANSWER,
        "kept": declare(store, "kept", "All"),
        "rare": declare(store, "rare", "OnDemand"),
    }
    unused = declare(store, "unused", "OnDemand")
    for name, answer in expected.items():
        wait_for_answer(gateways, name, answer)

    with Traffic(gateways[0], expected) as to_graph, Traffic(gateways[1], expected) as to_plain:

        def check_traffic() -> None:
            to_graph.check()
            to_plain.check()

        check_traffic()
        before = workers()
        upgrade(namespace)
        check_traffic()
        assert "Loaded LoRA" not in installation.operator_log(namespace)
        assert [gateway.ask("unused") for gateway in gateways] == [unused] * 2
        wait_for_answer(gateways, "added", declare(store, "added", "All"))
        assert workers() == before
        assert [images(team, WORKER_PODS) for team in TEAMS] == [[OLD_IMAGE] * WORKERS] * 2

        replace_agents()
        check_traffic()


@pytest.fixture
def store(tmp_path: Path) -> Iterator[Path]:
    """The directory behind STORE_URL. HTTP needs no settings, so agents can have the operator's default image."""
    handler = functools.partial(SimpleHTTPRequestHandler, directory=tmp_path)
    with ThreadingHTTPServer((GATEWAY, STORE_PORT), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield tmp_path
        server.shutdown()


def install_previous_release(namespace: str) -> None:
    for team in TEAMS:
        installation.create_restricted_namespace(team)
    values = f"--set={workloads.SMALL_CHART_GATEWAY},gateway.namespace={PLAIN},sourcePolicy.allow={{{STORE_URL}}}"
    helm(
        "install",
        installation.RELEASE,
        releases.chart_of(releases.PREVIOUS),
        "-n",
        namespace,
        "--wait",
        TIMEOUT,
        values,
    )

    pod = workloads.engine_pod() | {"terminationGracePeriodSeconds": 30}
    graph = workloads.graph_of("fleet", BASE_MODEL, pod, WORKERS)
    graph["metadata"]["annotations"] = dict(workloads.SMALL_GATEWAY)
    workloads.create(GRAPH, graph)

    deployment = workloads.deployment(pod)
    deployment["spec"]["replicas"] = WORKERS
    inject = ["inject", "-f", "-", "--gateway", f"--base-model={BASE_MODEL}", f"--image={OLD_IMAGE}"]
    inject.append(f"--operator-account={namespace}/dynamo-operator")
    injected = run(releases.program_of(releases.PREVIOUS), *inject, stdin=json.dumps(deployment))
    kubectl("apply", "-n", PLAIN, "-f", "-", stdin=injected)
    kubectl("wait", "-n", GRAPH, "--for=condition=Ready", "dgd/fleet", TIMEOUT)
    kubectl("rollout", "status", "-n", PLAIN, "deployment/vllm", TIMEOUT)


def upgrade(namespace: str) -> None:
    """Returns when the chart's old pods have ended, and the new operator has reconciled the graph."""
    installation.upgrade(namespace, "--reset-then-reuse-values")
    wait_for_new_image(namespace, "app.kubernetes.io/name=dynamo-operator")
    wait_for_new_image(PLAIN, GATEWAY_PODS)
    outdated = ("events", "--field-selector=reason=RenderingOutdated,involvedObject.name=fleet")
    eventually(lambda: get(GRAPH, *outdated)["items"], "the event RenderingOutdated")


def replace_agents() -> None:
    kubectl("patch", "-n", GRAPH, "dgd/fleet", "--type=merge", '--patch={"spec":{"restart":{"id":"2"}}}')
    stored = kubectl("get", "-n", PLAIN, "deployment/vllm", "--output=yaml")
    injected = dynamod("inject", "-f", "-", f"--image={installation.image()}", stdin=stored)
    kubectl("apply", "-n", PLAIN, "-f", "-", stdin=injected)
    for team in TEAMS:
        wait_for_new_image(team, WORKER_PODS)
    wait_for_new_image(GRAPH, GATEWAY_PODS)


def declare(store: Path, name: str, policy: str) -> str:
    """Creates a model with weights of its own in both namespaces, and returns its answer."""
    file = shutil.copytree(REPOSITORY / "examples/adapters/hello", store / name) / WEIGHTS
    weights = bytearray(file.read_bytes())
    weights[-4] = len(list(store.iterdir()))  # the low bits of a number
    file.write_bytes(weights)
    model = workloads.model()
    model["metadata"]["name"] = name
    model["spec"] |= {"modelName": name, "source": {"uri": STORE_URL + name}, "placement": {"policy": policy}}
    for team in TEAMS:
        workloads.create(team, model)
        kubectl("wait", "-n", team, "--for=condition=Ready", f"dynamomodel/{name}", TIMEOUT)
    return f"My weights are {hashlib.sha256(weights).hexdigest()[:8]}."


def wait_for_answer(gateways: list[Gateway], name: str, answer: str) -> None:
    eventually(lambda: all(gateway.addresses() for gateway in gateways), "ready gateways")
    eventually(lambda: all(gateway.ask(name) == answer for gateway in gateways), f"an answer of {name}")


def workers() -> dict[str, Object]:
    """Returns what changes when a worker is replaced, restarts or unloads an adapter. Demand may add loads at any time."""
    histories = {name: history for team in TEAMS for name, history in workloads.worker_history(team).items()}
    return {name: history | {"loads": None} for name, history in histories.items()}


def images(namespace: str, selector: str) -> list[str]:
    """Returns the image of dynamod in each pod, including those that terminate."""
    pods = get(namespace, "pods", f"--selector={selector}")["items"]
    return [pod["spec"]["containers"][-1]["image"] for pod in pods]


def wait_for_new_image(namespace: str, selector: str) -> None:
    new = {installation.image()}
    eventually(lambda: set(images(namespace, selector)) == new, f"only new pods with {selector} in {namespace}")
