"""The steps of docs/upgrading.md, from the previous release's own chart and image, under traffic.

One namespace has a graph with its gateway. The other has a Deployment from `dynamod inject`, and the chart's gateway.
Both have managed base weights and a published model. A third has a worker without either.
"""

import hashlib
import json
import re
from collections.abc import Iterator
from http.client import HTTPConnection

import pytest

import installation
import workloads
from commands import LIMIT_SECONDS, TIMEOUT, Object, dynamod, eventually, get, helm, kubectl, run
from harness import releases
from harness.base_models import WEIGHTS, ModelSource, base_model, commit_of, digest_of, sharded_model
from harness.cluster import Cluster
from harness.mock_fleet import post
from harness.namespace import GATEWAY
from harness.publishing_fleet import LOAD, TRAINER_PORT
from node import Node
from traffic import Gateway, LongAnswers, Traffic
from workloads import BASE_ANSWER, BASE_MODEL

GRAPH, PLAIN = TEAMS = "graph", "plain"
UNMANAGED = "unmanaged"
WORKERS = 2
PUBLISHED = "policy"
LONG_ANSWER_SECONDS = 50
PINNED_FILES, LATER_FILES = (sharded_model(seed, shards=8, shard_bytes=100_000) for seed in (1, 2))
OLD_IMAGE = f"localhost/dynamod:{releases.version_of(releases.PREVIOUS)}"
GATEWAY_PODS = "nvidia.com/dynamo-component-type=gateway"
WORKER_PODS = "nvidia.com/dynamo-base-model-hash"
PRINT_ENGINE_FILES = """
import hashlib, json, os, pathlib
[repository] = pathlib.Path(os.environ["HF_HUB_CACHE"]).glob("models--*")
snapshot = repository / "snapshots" / (repository / "refs/main").read_text()
print(json.dumps({path.name: hashlib.sha256(path.read_bytes()).hexdigest() for path in snapshot.iterdir()}))
"""


def test_from_the_previous_release(
    namespace: str, cluster: Cluster, node: Node, hub: ModelSource, store: ModelSource
) -> None:
    assert installation.image() != OLD_IMAGE
    node.ctr("images", "import", str(releases.image_of(releases.PREVIOUS)))
    install_previous_release(namespace, hub, store)
    pinned = {team: pin(team) for team in TEAMS}
    check_base_weights(pinned)
    hub.publish("base", LATER_FILES)

    gateways = [Gateway(cluster.api, GRAPH, "fleet-gateway"), Gateway(cluster.api, PLAIN, "dynamod-gateway")]
    expected = {
        BASE_MODEL: BASE_ANSWER,
        "kept": declare(store, "kept", "All"),
        "rare": declare(store, "rare", "OnDemand"),
    }
    unused = declare(store, "unused", "OnDemand")
    for name, answer in expected.items():
        wait_for_answer(gateways, name, answer)
    long_answers = [LongAnswers(gateway, expected, LONG_ANSWER_SECONDS) for gateway in gateways]
    expected[PUBLISHED] = workloads.save_adapter(store, "step-1")
    publish(gateways, store, "step-1")

    with (
        Traffic(gateways[0], expected) as to_graph,
        Traffic(gateways[1], expected) as to_plain,
        long_answers[0],
        long_answers[1],
    ):

        def check_traffic() -> None:
            to_graph.check()
            to_plain.check()

        def check_publishing(step: str) -> None:
            answer = workloads.save_adapter(store, step)
            with to_graph.changing(PUBLISHED, answer), to_plain.changing(PUBLISHED, answer):
                publish(gateways, store, step)
            check_traffic()

        check_traffic()
        before, base_bytes, adapter_bytes = workers(), hub.sent_bytes, store.sent_bytes
        upgrade(namespace)
        check_traffic()
        # Agents get the digest that "kept" has adopted. A reload by an engine would show in `workers()` as an unload.
        calls = re.findall(r'msg="(\w+) LoRA".* lora=(\S+)', installation.operator_log(namespace))
        assert set(calls) <= {("Loaded", "kept")}
        assert hub.sent_bytes == base_bytes
        # Agents read single bytes to prove their access, but download no file again.
        assert store.sent_bytes - adapter_bytes < min(map(len, store.latest["kept"].values()))
        assert [gateway.ask("unused") for gateway in gateways] == [unused] * 2
        wait_for_answer(gateways, "added", declare(store, "added", "All"))
        assert workers() == before
        check_publishing("step-2")
        check_base_weights(pinned)
        assert {team: pin(team) for team in TEAMS} == pinned
        assert containers(workers()) == containers(before)
        assert [images(team, WORKER_PODS) for team in TEAMS] == [[OLD_IMAGE] * WORKERS] * 2

        replace_agents()
        check_traffic()
        check_publishing("step-3")
        check_base_weights(pinned)
        # A new agent reads the index to list the source, and one byte to prove its access. Peers send it the files.
        listing_bytes = len(PINNED_FILES["model.safetensors.index.json"]) + 1
        assert hub.sent_bytes - base_bytes == len(TEAMS) * WORKERS * listing_bytes


@pytest.fixture
def hub() -> Iterator[ModelSource]:
    """Serves the base model. Agents take HF_ENDPOINT from their engine."""
    with ModelSource(GATEWAY) as source:
        source.publish("base", PINNED_FILES)
        yield source


@pytest.fixture
def store() -> Iterator[ModelSource]:
    """Serves the adapters. HTTP needs no settings, so agents can have the operator's default image."""
    with ModelSource(GATEWAY) as source:
        yield source


def install_previous_release(namespace: str, hub: ModelSource, store: ModelSource) -> None:
    for team in (*TEAMS, UNMANAGED):
        installation.create_restricted_namespace(team)
    publishing = [f"--publish-from={store.url}/models", f"--trainer-port={TRAINER_PORT}"]
    helm(
        "install",
        installation.RELEASE,
        releases.chart_of(releases.PREVIOUS),
        "-n",
        namespace,
        "--wait",
        TIMEOUT,
        f"--set={workloads.SMALL_CHART_GATEWAY},gateway.namespace={PLAIN}",
        f"--set=sourcePolicy.allow={{hf://,{store.url}/}}",
        f"--set-json=gateway.extraArgs={json.dumps(publishing)}",
    )
    workloads.create(UNMANAGED, workloads.graph_with_default_agent())
    for team in TEAMS:
        workloads.create(team, base_model("base", BASE_MODEL, "hf://org/base"))

    pod = workloads.engine_pod() | {"terminationGracePeriodSeconds": 90}
    pod["containers"][0]["env"] = [{"name": "HF_ENDPOINT", "value": hub.url}]
    graph = workloads.graph_of("fleet", BASE_MODEL, pod, WORKERS)
    annotations = {WEIGHTS: "base", "dynamod.dev/gateway-args": json.dumps(publishing)}
    graph["metadata"]["annotations"] = workloads.SMALL_GATEWAY | annotations
    workloads.create(GRAPH, graph)

    deployment = workloads.deployment(pod)
    deployment["spec"]["replicas"] = WORKERS
    inject = ["inject", "-f", "-", "--gateway", "--weights=base", f"--base-model={BASE_MODEL}", f"--image={OLD_IMAGE}"]
    inject.append(f"--operator-account={namespace}/dynamo-operator")
    injected = run(releases.program_of(releases.PREVIOUS), *inject, stdin=json.dumps(deployment))
    kubectl("apply", "-n", PLAIN, "-f", "-", stdin=injected)
    kubectl("wait", "-n", GRAPH, "--for=condition=Ready", "dgd/fleet", TIMEOUT)
    kubectl("wait", "-n", UNMANAGED, "--for=condition=Ready", "dgd/defaults", TIMEOUT)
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


def pin(team: str) -> Object:
    record = get(team, "dynamomodel/base")["metadata"]["annotations"]["dynamod.dev/pin"]
    return dict(json.loads(record))


def check_base_weights(pinned: dict[str, Object]) -> None:
    """Checks the status, the pin and the files that each engine sees."""
    status = {"reason": "Verified", "revision": commit_of(PINNED_FILES), "digest": digest_of(PINNED_FILES)}
    files = {name: hashlib.sha256(data).hexdigest() for name, data in PINNED_FILES.items()}
    for team in TEAMS:
        ready = f"--for=jsonpath={{.status.weights.readyWorkers}}={WORKERS}"
        kubectl("wait", "-n", team, ready, "dynamomodel/base", TIMEOUT)
        assert status.items() <= get(team, "dynamomodel/base")["status"]["weights"].items()
        assert pin(team) == pinned[team]
        for pod in workloads.worker_pods(team):
            engine = ("-n", team, pod["metadata"]["name"], "--container=main")
            assert json.loads(kubectl("exec", *engine, "--", "python3", "-c", PRINT_ENGINE_FILES)) == files


def publish(gateways: list[Gateway], store: ModelSource, step: str) -> None:
    """Loads a saved adapter through each gateway, as a trainer does, without a retry."""
    for gateway in gateways:
        connection = HTTPConnection(gateway.addresses()[0], TRAINER_PORT, timeout=LIMIT_SECONDS)
        answer = post(connection, {"lora_name": PUBLISHED, "lora_path": f"{store.url}/models/{step}"}, LOAD)
        assert answer.status == 200, f"{step} at {gateway.service}: {answer.body!r}"
        assert answer.json()["digest"] == digest_of(store.latest[step])


def declare(store: ModelSource, name: str, policy: str) -> str:
    """Creates a model with weights of its own behind both gateways, and returns its answer."""
    answer = workloads.save_adapter(store, name)
    model = workloads.model()
    model["metadata"]["name"] = name
    model["spec"] |= {
        "modelName": name,
        "source": {"uri": f"{store.url}/models/{name}"},
        "placement": {"policy": policy},
    }
    for team in TEAMS:
        workloads.create(team, model)
        kubectl("wait", "-n", team, "--for=condition=Ready", f"dynamomodel/{name}", TIMEOUT)
    return answer


def wait_for_answer(gateways: list[Gateway], name: str, answer: str) -> None:
    eventually(lambda: all(gateway.addresses() for gateway in gateways), "ready gateways")
    eventually(lambda: all(gateway.ask(name) == answer for gateway in gateways), f"an answer of {name}")


def workers() -> dict[str, Object]:
    """Returns what changes when a worker is replaced, restarts or unloads an adapter. Demand may add loads at any time."""
    teams = (*TEAMS, UNMANAGED)
    histories = {name: history for team in teams for name, history in workloads.worker_history(team).items()}
    return {name: history | {"loads": None} for name, history in histories.items()}


def containers(histories: dict[str, Object]) -> dict[str, list[str]]:
    return {name: history["containers"] for name, history in histories.items()}


def images(namespace: str, selector: str) -> list[str]:
    """Returns the image of dynamod in each pod, including those that terminate."""
    pods = get(namespace, "pods", f"--selector={selector}")["items"]
    # With managed weights, the agent is the last init container.
    return [pod["spec"].get("initContainers", pod["spec"]["containers"])[-1]["image"] for pod in pods]


def wait_for_new_image(namespace: str, selector: str) -> None:
    new = {installation.image()}
    eventually(lambda: set(images(namespace, selector)) == new, f"only new pods with {selector} in {namespace}")
