"""`kubectl dynamo why` on each troubleshooting case of Dynamo's documentation.

The cases run concurrently, each in its own namespace with its own base model. Where `why` prints a fix, the case runs it in
a shell and waits until the model is ready.
"""

import hashlib
import json
import os
import socket
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from conftest import START_SECONDS
from harness.paths import REPOSITORY, STAND_INS
from plugin_fleet import PluginFleet
from private_store import KEY, private_store

HELLO = (REPOSITORY / "examples/adapters/hello").as_uri()
FAULTY_WORKER = STAND_INS / "faulty_worker.py"
AGENT = ["agent", "--engine=mock", "--cache-dir=adapters"]
CONCURRENT_CASES = 8
CAN_LIMIT_MEMORY = os.access("/sys/fs/cgroup/memory", os.W_OK) or os.access("/sys/fs/cgroup/cgroup.procs", os.W_OK)


class Case:
    def __init__(self, plugin: PluginFleet, name: str, store: str):
        self.plugin = plugin
        self.store = store
        self.namespace = "why-" + name.replace("_", "-")
        self.base = f"Why/Model-{name}"

    def graph(self, *flags: str, env: dict | None = None, component: dict | None = None, **container) -> dict:
        """One mock agent with `flags`, unless `container` says otherwise."""
        quick = {"periodSeconds": 1, "failureThreshold": 600}
        main = {"name": "main", "image": "dynamod", "command": ["dynamod"], "args": [*AGENT, *flags]}
        main |= dict.fromkeys(("startupProbe", "readinessProbe", "livenessProbe"), quick) | container
        main["env"] = [{"name": name, "value": value} for name, value in (env or {}).items()]
        worker = {"name": "Worker", "type": "worker", "modelRef": {"name": self.base}} | (component or {})
        worker["podTemplate"] = {"spec": {"terminationGracePeriodSeconds": 1, "containers": [main]}}
        return self._object("nvidia.com/v1beta1", "DynamoGraphDeployment", "g", components=[worker])

    def faulty(self, *fault: str, **container) -> dict:
        """A Deployment without probes, whose pod is ready whatever its worker does."""
        address = {"name": "POD_IP", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}}
        main = {"name": "main", "image": "worker", "command": [sys.executable, str(FAULTY_WORKER), *fault]}
        labels = {"nvidia.com/dynamo-base-model-hash": hashlib.sha256(self.base.encode()).hexdigest()[:8]}
        pod = {"terminationGracePeriodSeconds": 1, "containers": [main | {"env": [address]} | container]}
        template = {"metadata": {"labels": labels}, "spec": pod}
        return self._object("apps/v1", "Deployment", "d", selector={"matchLabels": labels}, template=template)

    def model(self, uri: str = HELLO, **spec) -> dict:
        lora = {"modelName": "lora", "baseModelName": self.base, "modelType": "lora", "source": {"uri": uri}}
        return self._object("nvidia.com/v1alpha1", "DynamoModel", "lora", **lora | spec)

    def create(self, *objects: dict) -> None:
        self.plugin.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self.namespace}}, *objects)

    def finds(self, check: str, reason: str, shows: str = "", verdict: str = "Broken") -> dict:
        """Asks until `why` reports this, since the operator passes through other states first."""
        deadline = time.monotonic() + START_SECONDS
        while True:
            time.sleep(1)
            done = self.plugin.shell(f"kubectl-dynamo why lora -n {self.namespace} -o json")
            report = json.loads(done.stdout)
            assert done.returncode == (report["verdict"] == "Broken"), done
            finding = next(one for one in report["findings"] if one["verdict"] == report["verdict"])
            found = (finding["verdict"], finding["check"], finding.get("reason"))
            if found == (verdict, check, reason) and shows in json.dumps(finding):
                return finding
            assert time.monotonic() < deadline, done.stdout

    def run(self, commands: list[str], **variables: str) -> str:
        done = self.plugin.shell("set -o pipefail; " + " && ".join(commands), **variables)
        assert done.returncode == 0, done
        return done.stdout

    def fix(self, finding: dict, **variables: str) -> None:
        assert finding.get("needs", []) == list(variables)
        self.run(finding["fix"], **variables)
        self.plugin.wait_ready("lora", self.namespace)

    def _object(self, version: str, kind: str, name: str, **spec) -> dict:
        metadata = {"name": name, "namespace": self.namespace}
        return {"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec}


CASES: dict[str, Callable[[Case], None]] = {}


def case(function: Callable[[Case], None]) -> None:
    CASES[function.__name__] = function


@case
def network(c: Case):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        endpoint = f"http://127.0.0.1:{closed.getsockname()[1]}"
        c.create(c.graph(env={"AWS_ENDPOINT_URL": endpoint}), c.model("s3://bucket/lora"))
        c.finds("source", "SourceUnavailable", "cannot reach the source")


@case
def worker_hangs(c: Case):
    c.create(c.faulty("hangs-once", str(c.plugin.folder / "hung")), c.model())
    finding = c.finds("worker API", "Timeout")
    assert "no answer in time" in c.plugin.dynamo("doctor", "-n", c.namespace, status=1).stdout
    c.fix(finding)


@case
def gateway_scaled_to_zero(c: Case):
    graph = c.graph()
    graph["metadata"]["annotations"] = {"dynamod.dev/gateway": "true", "dynamod.dev/gateway-replicas": "0"}
    c.create(graph, c.model())
    c.plugin.wait_ready("lora", c.namespace)
    c.finds("gateway", "GatewayNotRunning")
    assert "none is running" in c.plugin.dynamo("status", "-n", c.namespace).stdout
    assert "none is running" in c.plugin.dynamo("doctor", "-n", c.namespace, status=1).stdout


@case
def base_not_deployed(c: Case):
    c.create(c.model())
    manifest = c.plugin.folder / "a graph.json"
    manifest.write_text(json.dumps(c.graph()))
    c.fix(c.finds("base model", "BaseModelNotDeployed"), GRAPH_FILE=str(manifest))


@case
def base_scaled_to_zero(c: Case):
    c.create(c.graph(component={"replicas": 0}), c.model())
    c.fix(c.finds("base model", "BaseModelScaledToZero"))


@case
def base_name_in_other_case(c: Case):
    c.create(c.graph(), c.model(baseModelName=c.base.lower()))
    c.fix(c.finds("base model", "BaseModelMismatch", "differs in case"))


@case
def base_name_misspelt(c: Case):
    c.create(c.graph(), c.model(baseModelName=c.base.replace("Model", "Modle")))
    c.fix(c.finds("base model", "BaseModelMismatch", "is similar"))


@case
def no_model_ref(c: Case):
    c.create(c.graph(component={"modelRef": None}), c.model())
    c.fix(c.finds("base model", "ModelRefMissing"))


@case
def wrong_namespace(c: Case):
    c.create(c.graph())
    right, c.namespace = c.namespace, c.namespace + "-other"
    c.create(c.model())
    finding = c.finds("base model", "WrongNamespace", right)
    c.namespace = right
    c.fix(finding)


@case
def pod_lacks_a_secret(c: Case):
    c.create(c.graph(envFrom=[{"secretRef": {"name": "hf-token-secret"}}]), c.model())
    c.fix(c.finds("pods", "ConfigurationMissing"), HF_TOKEN="any")


@case
def pod_crashes(c: Case):
    c.create(c.graph("--no-such-flag"), c.model())
    # Before the back-off, `why` names the current container's log, which the immediate first restart replaces.
    finding = c.finds("pods", "Crashing", "--previous")
    assert "exit code 2" in finding["message"]
    assert "--no-such-flag" in c.run(finding["inspect"])


@case
def no_node_has_room(c: Case):
    c.create(c.graph(resources={"requests": {"cpu": "100000"}}), c.model())
    c.finds("pods", "Unschedulable", "Insufficient cpu")


@case
def out_of_memory(c: Case):
    if not CAN_LIMIT_MEMORY:
        pytest.skip("this user cannot create a memory cgroup")
    c.create(c.faulty("needs-memory", resources={"limits": {"memory": "256Mi"}}), c.model())
    c.fix(c.finds("pods", "OutOfMemory", "512Mi"))


@case
def s3_denied(c: Case):
    c.create(c.graph(env={"AWS_ENDPOINT_URL": c.store}), c.model("s3://bucket/lora"))
    c.fix(c.finds("source", "SourceDenied"), AWS_ACCESS_KEY_ID=KEY, AWS_SECRET_ACCESS_KEY="any 'key'")


@case
def hugging_face_denied(c: Case):
    c.create(c.graph(env={"HF_ENDPOINT": c.store}), c.model("hf://org/lora"))
    c.fix(c.finds("source", "SourceDenied"), HF_TOKEN=KEY)


@case
def invalid_format(c: Case):
    uri = c.plugin.adapter("why-damaged")
    (Path(uri.removeprefix("file://")) / "adapter_model.safetensors").write_text("not tensors")
    c.create(c.graph(), c.model(uri))
    finding = c.finds("adapter", "InvalidAdapter")
    checked = c.plugin.shell(finding["inspect"][0], DYNAMOD_CACHE_DIR=str(c.plugin.folder / "why-cache"))
    assert checked.returncode == 1 and "adapter_model.safetensors" in checked.stdout + checked.stderr
    c.fix(finding, URI=HELLO)


@case
def failed_update(c: Case):
    c.create(c.graph(), c.model())
    c.plugin.wait_ready("lora", c.namespace)
    c.plugin.apply(c.model(HELLO + "-missing"))
    c.fix(c.finds("source", "SourceNotFound", "rollout undo"))


@case
def rank_too_high(c: Case):
    c.create(c.graph("--max-lora-rank=1"), c.model())
    c.fix(c.finds("adapter", "RankTooHigh"))


@case
def api_errors(c: Case):
    c.create(c.faulty("errors"), c.model())
    finding = c.finds("adapter", "LoadFailed", "the engine is dead")
    assert '"POST /v1/loras HTTP/1.1" 500' in c.run(finding["inspect"])


@case
def api_not_served(c: Case):
    c.create(c.faulty(command=["sleep", "3600"]), c.model())
    c.finds("worker API", "Unreachable", "does not serve /v1/loras")


@case
def api_on_another_port(c: Case):
    c.create(c.faulty("other-port", ports=[{"containerPort": 9191}]), c.model())
    c.fix(c.finds("worker API", "Unreachable", "answers on 9191"))


@case
def wait_then_investigate(c: Case):
    c.create(c.graph("--mock-load-time=1h"), c.model())
    c.finds("adapter", "Loading", verdict="Waiting")
    # The operator keeps the stored times while nothing changes.
    times = ["/status/endpoints/0/since", *(f"/status/conditions/{index}/lastTransitionTime" for index in range(3))]
    patch = json.dumps([{"op": "replace", "path": path, "value": "2020-01-01T00:00:00Z"} for path in times])
    c.plugin.kubectl("patch", "dm/lora", "-n", c.namespace, "--subresource=status", "--type=json", "-p", patch)
    c.finds("adapter", "Loading", "no progress")
    c.plugin.kubectl("delete", "dgd/g", "-n", c.namespace)  # The operator would wait for the load when it stops.


@case
def few_permissions(c: Case):
    c.create(c.graph(), c.model(HELLO + "-missing"))
    c.finds("source", "SourceNotFound")
    rule = {"apiGroups": ["nvidia.com"], "resources": ["dynamomodels"], "verbs": ["get"]}
    shown = c.plugin.dynamo(
        "why", "lora", status=1, KUBECONFIG=c.plugin.user("why", rule, namespace=c.namespace)
    ).stdout
    assert "SourceNotFound on g-worker" in shown
    assert "could not check the operator, pods, workloads: you lack the permission" in shown


@pytest.fixture(scope="module")
def outcomes(plugin, request):
    selected = [item.callspec.params["name"] for item in request.session.items if item.function is test_why_solves]
    with private_store() as store, ThreadPoolExecutor(CONCURRENT_CASES) as pool:
        yield {name: pool.submit(CASES[name], Case(plugin, name, store)) for name in selected}


@pytest.mark.parametrize("name", CASES)
def test_why_solves(outcomes, name):
    outcomes[name].result()
