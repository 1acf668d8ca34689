"""Graphs whose pods run, on a real control plane: Kubernetes' scheduler and controllers, and a node of `dynamod node`.

The workers are mock engines: they fetch and verify real adapters, and run no model.
"""

import re
import subprocess
from pathlib import Path

import pytest
from conftest import beside_webhooks, shell_environment, wait_for

from harness.deletion import PAGE
from harness.kube import ApiError
from harness.kubelet import NODE
from harness.machine import GPUS, Machine
from harness.operator import SYSTEM_NAMESPACE, install
from harness.paths import DYNAMOD
from harness.rollout import ADAPTER, GATED_GRAPH, GRAPH, WORKERS, Store, WorkerWatch, adapters_on, is_true, model
from harness.transcript import Transcript

_TESTDATA = Path(__file__).parent / "testdata"
_LIMIT_SECONDS = 300  # a busy machine; usually some seconds
_STORE = PAGE.parent / "mock" / "store.yaml"  # where the mock engines look for adapters
_POLICIES = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies"
_BINDINGS = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings"


@pytest.fixture(scope="module")
def machine(cluster, tmp_path_factory):
    folder = tmp_path_factory.mktemp("machine")
    with beside_webhooks(cluster, install(cluster), folder), Machine(cluster, folder) as machine:
        machine.kubectl(SYSTEM_NAMESPACE, "apply", "-f", _STORE)
        yield machine
        machine.kubectl(SYSTEM_NAMESPACE, "delete", "-f", _STORE, "--cascade=foreground", "--timeout=300s")


def eventually(condition, what: str, explain=lambda: "") -> None:
    wait_for(condition, what, _LIMIT_SECONDS, explain)


def apply(machine: Machine, space: str, folder: Path, *manifests: str) -> None:
    for number, text in enumerate(manifests):
        (folder / f"{number}.yaml").write_text(text)
    machine.kubectl(space, "apply", *(f"--filename={folder}/{number}.yaml" for number in range(len(manifests))))


def ready_message(machine: Machine, space: str, graph: str = "my-deployment") -> str:
    conditions = machine.get(space, "dgd", graph).get("status", {}).get("conditions", [])
    return next((found["message"] for found in conditions if found["type"] == "Ready"), "")


def ready_endpoints(machine: Machine, space: str, name: str = "my-lora") -> int:
    return machine.get(space, "dynamomodel", name).get("status", {}).get("readyEndpoints", 0)


def test_the_complete_example_of_the_page(machine):
    space = machine.make_namespace("page")
    Transcript(_TESTDATA / "deployment.txt", PAGE, machine.environment(space), patience_seconds=_LIMIT_SECONDS).run()


def test_the_plugin_works_for_a_user_of_one_namespace(cluster, machine, tmp_path):
    space = machine.make_namespace("plugin")
    apply(machine, space, tmp_path, GRAPH)
    machine.kubectl(space, "create", "role", "author", "--verb=get,list,watch,create",
                    "--resource=dynamomodels,pods,pods/portforward")
    machine.kubectl(space, "create", "rolebinding", "author", "--role=author", "--user=plugin-author")
    machine.kubectl(space, "wait", "dgd/my-deployment", "--for=condition=Ready", f"--timeout={_LIMIT_SECONDS}s")
    for name in ("kubectl-dynamo", "kubectl_complete-dynamo"):
        (tmp_path / name).symlink_to(DYNAMOD)
    environment = shell_environment(cluster.user("plugin-author", namespace=space))
    environment["PATH"] = f"{tmp_path}:{environment['PATH']}"

    def kubectl(*words: str, status: int = 0) -> str:
        done = subprocess.run(["kubectl", *words], env=environment, text=True, capture_output=True)
        assert done.returncode == status, done.stdout + done.stderr
        return done.stdout + done.stderr

    add = "dynamo", "add", "acme/greeter", "s3://my-bucket/loras/my-lora"
    assert "(server dry run)" in kubectl(*add, "--dry-run=server")
    assert kubectl(*add).count(": loaded\n") == 2
    assert "already exists" in kubectl(*add, status=1)
    assert re.search(r"^acme/greeter +Ready +All +2 ", kubectl("dynamo", "status"), re.M)
    assert "choose a namespace with -n" in kubectl("dynamo", "status", "-A", status=1)
    assert kubectl("__complete", "dynamo", "ask", "").startswith("acme-greeter\n:4\n")


@pytest.mark.costly
def test_a_gated_rollout_takes_no_adapter_away(machine, tmp_path):
    space = machine.make_namespace("gated")
    store = Store()
    apply(machine, space, tmp_path, GATED_GRAPH, model(store.uri))
    eventually(lambda: ready_endpoints(machine, space) == 2, "loaded on both workers")
    watch = WorkerWatch(machine.environment(space))
    try:
        eventually(lambda: watch.counts, "both are seen")
        old = {pod["metadata"]["name"] for pod in workers(machine, space)}
        store.hold()
        machine.kubectl(space, "patch", "dgd", "my-deployment", "--type=merge", "-p",
                        '{"spec": {"restart": {"id": "1", "strategy": {"type": "Parallel"}}}}')
        eventually(lambda: any(is_true(pod, "ContainersReady") and not is_true(pod, "Ready")
                               for pod in workers(machine, space) if pod["metadata"]["name"] not in old),
                   "a new worker runs and waits")
        assert watch.serving == old
        store.release()
        eventually(lambda: not old & {pod["metadata"]["name"] for pod in workers(machine, space)}, "the old workers are gone")
        assert min(watch.counts) == 2
        assert watch.without_adapter == set()
        assert [adapters_on(pod) for pod in workers(machine, space)] == [{ADAPTER}, {ADAPTER}]
    finally:
        store.release()
        watch.stop()


def workers(machine: Machine, space: str) -> list[dict]:
    return machine.get(space, "pods", *WORKERS)["items"]


@pytest.mark.parametrize("first", ["my-deployment", "other"])
def test_of_two_graphs_with_one_base_model_either_may_go(machine, tmp_path, first):
    space = machine.make_namespace(f"without-{first}")
    store = Store()
    other = GRAPH.replace("name: my-deployment", "name: other")
    apply(machine, space, tmp_path, GRAPH, other, model(store.uri))
    eventually(lambda: ready_endpoints(machine, space) == 4, "loaded on the workers of both")
    machine.kubectl(space, "delete", "dgd", first, "--timeout=300s")
    eventually(lambda: ready_endpoints(machine, space) == 2 == total_endpoints(machine, space), "the other's workers are left")
    eventually(lambda: len(workers(machine, space)) == 2, "the terminating workers, which no status counts, are gone")
    machine.kubectl(space, "get", "service", "dynamo-model-fb68f5a6")
    assert [adapters_on(pod) for pod in workers(machine, space)] == [{ADAPTER}, {ADAPTER}]
    machine.kubectl(space, "delete", "dgd,dynamomodel", "--all", "--timeout=300s")
    eventually(lambda: not machine.kubectl(space, "get", "services", "--output=name"), "no Service is left")


def total_endpoints(machine: Machine, space: str) -> int:
    return machine.get(space, "dynamomodel", "my-lora")["status"]["totalEndpoints"]


def test_a_refused_object_is_named_and_the_rest_is_there(cluster, machine, tmp_path):
    """Then the API server takes it, and nobody has to do anything more."""
    space = machine.make_namespace("refused")
    cluster.api.create(_POLICIES, {"metadata": {"name": "no-worker-service"}, "spec": {
        "matchConstraints": {"resourceRules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"],
                                                "resources": ["services"]}]},
        "validations": [{"expression": "object.metadata.name != 'my-deployment-worker'", "message": "ask the platform team"}]}})
    cluster.api.create(_BINDINGS, {"metadata": {"name": "no-worker-service"}, "spec": {
        "policyName": "no-worker-service", "validationActions": ["Deny"],
        "matchResources": {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": space}}}}})
    try:
        # A policy counts from some moment on.
        refused = {"metadata": {"name": "my-deployment-worker"}, "spec": {"clusterIP": "None"}}
        eventually(lambda: is_denied(cluster, f"/api/v1/namespaces/{space}/services?dryRun=All", refused), "the policy holds")
        apply(machine, space, tmp_path, GRAPH)
        eventually(lambda: "ask the platform team" in ready_message(machine, space), "it is told",
                   lambda: ready_message(machine, space))
        assert "services" in ready_message(machine, space) and "my-deployment-worker" in ready_message(machine, space)
        eventually(lambda: len(workers(machine, space)) == 2, "the workers exist")
    finally:
        for path in (_BINDINGS, _POLICIES):
            cluster.api.delete(f"{path}/no-worker-service")
    eventually(lambda: ready_message(machine, space) == "All resources are ready", "it is made in the end",
               lambda: ready_message(machine, space))


def is_denied(cluster, path: str, body: dict) -> bool:
    try:
        cluster.api.create(path, body)
    except ApiError as error:
        return "ask the platform team" in str(error)
    return False


# What its user reads of a graph that cannot get up, and what is wrong with it.
_TROUBLES = {
    "unschedulable": ('gpu: "1"', f'gpu: "{GPUS + 1}"', "Insufficient nvidia.com/gpu"),
    "crash": ("          args:\n", "          command: [sh, -c, 'echo starting; echo no such model >&2; exit 3']\n          args:\n",
              "container main ended with exit code 3: no such model"),
}


@pytest.mark.parametrize("trouble", _TROUBLES)
def test_a_rollout_that_cannot_finish_says_why(machine, tmp_path, trouble):
    written, instead, reason = _TROUBLES[trouble]
    assert written in GRAPH
    space = machine.make_namespace(trouble)
    apply(machine, space, tmp_path, GRAPH.replace(written, instead), model("s3://my-bucket/loras/my-lora"))
    eventually(lambda: reason in ready_message(machine, space), reason, lambda: ready_message(machine, space))
    assert "pod my-deployment-worker-" in ready_message(machine, space)
    # No worker was ever there to unload from.
    machine.kubectl(space, "delete", "dynamomodel", "my-lora", "--timeout=60s")


@pytest.mark.costly
def test_an_image_that_cannot_be_pulled_is_named(cluster, machine, tmp_path):
    """Our node pulls none: what a kubelet writes then is written here."""
    space = machine.make_namespace("image")
    message = 'Back-off pulling image "nvcr.io/nvidia/ai-dynamo/vllm-runtime:latest": not found'
    apply(machine, space, tmp_path, GRAPH.replace("      extraPodSpec:\n", f"      extraPodSpec:\n        nodeName: {NODE}\n"))
    eventually(lambda: len(workers(machine, space)) == 2, "the workers exist")
    waiting = {"name": "main", "image": "x", "imageID": "", "ready": False, "restartCount": 0,
               "state": {"waiting": {"reason": "ImagePullBackOff", "message": message}}}
    for pod in workers(machine, space):
        path = f"/api/v1/namespaces/{space}/pods/{pod['metadata']['name']}/status"
        cluster.api.patch(path, {"status": {"phase": "Pending", "containerStatuses": [waiting]}})
    reason = f"container main waits: ImagePullBackOff: {message}"
    eventually(lambda: reason in ready_message(machine, space), reason, lambda: ready_message(machine, space))
    machine.kubectl(space, "delete", "dgd", "--all")
    eventually(lambda: not machine.get(space, "replicasets")["items"], "nobody makes pods")
    machine.kubectl(space, "delete", "pods", "--all", "--force")  # they have no kubelet
