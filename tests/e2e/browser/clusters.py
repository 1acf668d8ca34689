"""The two clusters that the tests look at: a working one, and a bare API server with the statuses that tests write."""

import base64
import hashlib
import json
import subprocess
import urllib.request
from functools import cached_property
from pathlib import Path

import store
from dashboard import WAIT_SECONDS
from harness.definitions import wait_for_definitions
from harness.kube import Kube
from harness.paths import DYNAMOD, PROGRAMS, REPOSITORY
from harness.ports import free_port
from harness.process import Process

BASE, SLOW_BASE = "Qwen/Qwen3-0.6B", "acme/slow-base"
WAIT = f"--timeout={WAIT_SECONDS}s"


def model(name: str, uri: str, **spec) -> dict:
    lora = {"modelName": name, "baseModelName": BASE, "modelType": "lora", "source": {"uri": uri}}
    return {"apiVersion": "nvidia.com/v1alpha1", "kind": "DynamoModel", "metadata": {"name": name}, "spec": lora | spec}


class Cluster:
    def __init__(self, directory: Path):
        self.directory = directory
        self.kubeconfig = directory / "data" / "kubeconfig"
        self.server_flags = [f"--data-dir={directory}/data", f"--port={free_port()}"]
        self.process: Process | None = None

    def stop(self) -> None:
        if self.process:
            self.process.stop(WAIT_SECONDS)

    def kubectl(self, *words, stdin: str = "") -> str:
        command = [PROGRAMS / "kubectl", "--kubeconfig", self.kubeconfig, *words]
        done = subprocess.run(command, input=stdin, text=True, capture_output=True)
        assert done.returncode == 0, f"kubectl {words}: {done.stderr}"
        return done.stdout

    def apply(self, *objects: dict) -> None:
        self.kubectl("apply", "-f", "-", stdin="\n".join(map(json.dumps, objects)))

    def patch_spec(self, name: str, **spec) -> None:
        self.kubectl("patch", "dynamomodel", name, "--type=merge", "-p", json.dumps({"spec": spec}))

    @cached_property
    def _gateway(self) -> str:
        selector = "--selector=nvidia.com/dynamo-component-type=gateway"
        return self.kubectl("get", "pods", selector, "--output=jsonpath={.items[0].status.podIP}")

    def activity(self) -> dict:
        """Returns a gateway's report on its requests."""
        with urllib.request.urlopen(f"http://{self._gateway}:8080/activity", timeout=WAIT_SECONDS) as answer:
            return json.load(answer)

    def chat(self, name: str) -> None:
        """Sends one request through a gateway."""
        body = json.dumps(
            {"model": name, "messages": [{"role": "user", "content": "Hello"}], "max_tokens": 1, "stream": True}
        )
        url = f"http://{self._gateway}:8000/v1/chat/completions"
        request = urllib.request.Request(url, body.encode(), {"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=WAIT_SECONDS) as answer:
            answer.read()


class Fleet(Cluster):
    """`dynamod up` with a gateway, two mock workers of BASE, and one of SLOW_BASE whose answers take minutes."""

    def start(self) -> None:
        variables = {"AWS_ENDPOINT_URL": store.start(), "AWS_REGION": "us-east-1", "DYNAMOD_DRAIN_DELAY": "0s"}
        variables |= {"AWS_ACCESS_KEY_ID": "mock", "AWS_SECRET_ACCESS_KEY": "mock"}
        images = {"images": [{"pattern": "dynamod*", "entrypoint": [str(DYNAMOD)], "env": variables}]}
        (self.directory / "images.yaml").write_text(json.dumps(images))
        (self.directory / "graph.yaml").write_text(json.dumps(_graph()))
        command = [DYNAMOD, "up", *self.server_flags, "--image-map=images.yaml", "-f", "graph.yaml"]
        self.process = Process("up", command, self.directory / "up.log", folder=self.directory)
        self.process.wait_until(lambda: "/fleet applied" in self.process.log.read_text(), WAIT_SECONDS, "the graph")
        self.kubectl("wait", "dynamographdeployment/fleet", "--for=condition=GatewayReady", WAIT)
        self.kubectl("wait", "dynamographdeployment/fleet", "--for=condition=Ready", WAIT)
        self.apply(
            model("support", "s3://loras/hello", canary={"source": {"uri": "s3://loras/robot"}, "weight": 25}),
            model("rare", "s3://loras/hello", placement={"policy": "OnDemand"}),
            model("slow", "s3://loras/hello", baseModelName=SLOW_BASE),
            model("broken", "s3://loras/missing"),
        )
        self.kubectl("wait", "dynamomodel", "support", "rare", "slow", "--for=condition=Ready", WAIT)
        self.kubectl("wait", "dynamomodel/support", "--for=condition=CanaryReady", WAIT)


def _graph() -> dict:
    probe = {"periodSeconds": 1, "timeoutSeconds": 60, "failureThreshold": 600}

    def component(name: str, base: str, replicas: int, tokens_per_second: float) -> dict:
        arguments = ["agent", "--engine=mock", f"--base-model={base}", "--cache-dir=adapters", "--host-slots=8"]
        main = {"name": "main", "image": "dynamod", "args": [*arguments, f"--mock-token-rate={tokens_per_second}"]}
        # In place of the operator's slower probes, and of its drain.
        main |= {
            "startupProbe": probe,
            "readinessProbe": probe,
            "lifecycle": {"preStop": {"exec": {"command": ["true"]}}},
        }
        template = {"spec": {"containers": [main], "terminationGracePeriodSeconds": 1}}
        return {
            "name": name,
            "type": "worker",
            "replicas": replicas,
            "modelRef": {"name": base},
            "podTemplate": template,
        }

    return {
        "apiVersion": "nvidia.com/v1beta1",
        "kind": "DynamoGraphDeployment",
        "metadata": {"name": "fleet", "annotations": {"dynamod.dev/gateway": "true"}},
        "spec": {"components": [component("Worker", BASE, 2, 100), component("Slow", SLOW_BASE, 1, 0.5)]},
    }


class BareServer(Cluster):
    """`dynamod apiserver` without an operator or a node."""

    def start(self) -> None:
        command = [DYNAMOD, "apiserver", *self.server_flags, "--disable-admission-plugins=ServiceAccount"]
        self.process = Process("apiserver", command, self.directory / "apiserver.log")
        probe = [PROGRAMS / "kubectl", "--kubeconfig", self.kubeconfig, "get", "--raw=/readyz"]
        self.process.wait_until(
            lambda: self.kubeconfig.exists() and subprocess.run(probe, capture_output=True).returncode == 0,
            WAIT_SECONDS,
            "/readyz",
        )
        self._config = json.loads(self.kubectl("config", "view", "--raw", "--flatten", "-o", "json"))
        cluster, user = self._config["clusters"][0]["cluster"], self._config["users"][0]["user"]
        authority = self.directory / "ca.pem"
        authority.write_bytes(base64.b64decode(cluster["certificate-authority-data"]))
        self.api = Kube(cluster["server"], authority, token=user["token"])

    def install_crd(self) -> None:
        """Installs it without subresources, so that one request creates a model with its status."""
        crd = REPOSITORY / "deploy/crds/nvidia.com_dynamomodels.yaml"
        definition = json.loads(self.kubectl("create", "--dry-run=client", "--validate=false", "-f", crd, "-o", "json"))
        del definition["spec"]["versions"][0]["subresources"]
        self.api.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition)
        wait_for_definitions(self.api)

    def add_model(self, namespace: str, body: dict, status: dict) -> None:
        self.api.create(f"/apis/nvidia.com/v1alpha1/namespaces/{namespace}/dynamomodels", body | {"status": status})

    def add_worker(self, namespace: str, name: str, base: str = BASE, phase: str = "Running") -> None:
        """The dashboard calls only running pods, and nothing answers in this cluster."""
        metadata = {
            "name": name,
            "labels": {"nvidia.com/dynamo-base-model-hash": hashlib.sha256(base.encode()).hexdigest()[:8]},
            "annotations": {"nvidia.com/dynamo-base-model": base},
        }
        pods = f"/api/v1/namespaces/{namespace}/pods"
        spec = {"containers": [{"name": "main", "image": "none"}]}
        self.api.create(pods, {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})
        status = {"phase": phase, "conditions": [{"type": "Ready", "status": "True"}]}
        self.api.patch(f"{pods}/{name}/status", {"status": status})

    def account(self, namespace: str, *resources: str) -> Path:
        """Creates a namespace, and returns a kubeconfig that may only read `resources` in it."""
        self.kubectl("create", "namespace", namespace)
        create = ["--namespace", namespace, "create"]
        self.kubectl(*create, "serviceaccount", "reader")
        if resources:
            self.kubectl(*create, "role", "reader", "--verb=get,list,watch", f"--resource={','.join(resources)}")
            self.kubectl(*create, "rolebinding", "reader", "--role=reader", f"--serviceaccount={namespace}:reader")
        user = self._config["users"][0] | {"user": {"token": self.kubectl(*create, "token", "reader").strip()}}
        path = self.directory / f"{namespace}.kubeconfig"
        path.write_text(json.dumps(self._config | {"users": [user]}))
        return path


def status_of(copies: dict[str, str], message: str = "") -> dict:
    """Returns a model's status, given the endpoint reason for each worker."""
    endpoints = [
        {
            "address": "http://127.0.0.1:9",
            "podName": pod,
            "ready": reason == "Loaded",
            "reason": reason,
            "message": message,
        }
        for pod, reason in copies.items()
    ]
    ready = sum(endpoint["ready"] for endpoint in endpoints)
    verdict = (
        {"status": "True", "reason": "EndpointsDiscovered"}
        if ready == len(endpoints)
        else {"status": "False", "reason": "NotReady"}
    )
    condition = {"type": "Ready", "message": message, "lastTransitionTime": "2026-01-01T00:00:00Z", **verdict}
    return {
        "endpoints": endpoints,
        "readyEndpoints": ready,
        "totalEndpoints": len(endpoints),
        "conditions": [condition],
    }
