"""The engines and models that the tests apply, and what the engines have seen of them."""

import hashlib

import images
import installation
import variant
from commands import TIMEOUT, Object, apply, dynamod, eventually, get, kubectl
from harness.base_models import ModelSource
from harness.metadata import NO_METADATA
from harness.paths import REPOSITORY

BASE_MODEL = "Qwen/Qwen3-0.6B"
ADAPTER = "my-adapter"
BASE_ANSWER = "I have no adapter."
# examples/mock/store.yaml serves this adapter.
_WEIGHTS = REPOSITORY / "examples" / "adapters" / "hello" / "adapter_model.safetensors"
ADAPTER_ANSWER = f"My weights are {hashlib.sha256(_WEIGHTS.read_bytes()).hexdigest()[:8]}."
# The node has the machine's cores, which may be too few for the default requests of several gateways.
SMALL_GATEWAY = {
    "dynamod.dev/gateway": "true",
    "dynamod.dev/gateway-resources": '{"requests":{"cpu":"100m"},"limits":{"memory":"1Gi"}}',
}
SMALL_CHART_GATEWAY = "gateway.enabled=true,gateway.resources.requests.cpu=100m"
NO_METADATA_SERVICE = [{"name": name, "value": value} for name, value in NO_METADATA.items()]


def engine_pod() -> Object:
    """Returns the spec of a pod with the vLLM stand-in, valid in a restricted namespace."""
    probe = {"httpGet": {"path": "/health", "port": 8000}, "periodSeconds": 1, "timeoutSeconds": 60}
    return {
        "terminationGracePeriodSeconds": 1,
        "securityContext": {
            "runAsNonRoot": True,
            **({} if variant.ASSIGNS_USERS else {"runAsUser": 1000}),
            "seccompProfile": {"type": "RuntimeDefault"},
        },
        "containers": [
            {
                "name": "main",
                "image": images.ENGINE,
                "args": [BASE_MODEL],
                "startupProbe": probe | {"failureThreshold": 600},
                "readinessProbe": probe,
                "livenessProbe": probe,
                "securityContext": {
                    "allowPrivilegeEscalation": False,
                    "capabilities": {"drop": ["ALL"]},
                },
            }
        ],
    }


def agent_container(store_env: list[Object]) -> Object:
    """Returns the user's part of the agent: its S3 settings, and a probe that saves time."""
    probe = {"httpGet": {"path": "/health", "port": 9090}, "periodSeconds": 1, "timeoutSeconds": 60}
    return {"name": "dynamod-agent", "image": installation.image(), "env": store_env, "readinessProbe": probe}


def graph(store_env: list[Object]) -> Object:
    """Returns a graph of two engines with the injected agent."""
    pod = engine_pod()
    pod["containers"].append(agent_container(store_env))
    return graph_of("engines", BASE_MODEL, pod, replicas=2)


def graph_with_default_agent() -> Object:
    """Returns a graph of another base model, whose agent is configured by the operator alone."""
    pod = engine_pod()
    pod["containers"][0]["args"] = ["other-base"]
    return graph_of("defaults", "other-base", pod, replicas=1)


def graph_with_gateway(store_env: list[Object]) -> list[Object]:
    """Returns a graph of another base model with a gateway, and an OnDemand model for it."""
    pod = engine_pod()
    pod["containers"][0]["args"] = ["fleet-base"]
    pod["containers"].append(agent_container(store_env))
    fleet = graph_of("fleet", "fleet-base", pod, replicas=1)
    fleet["metadata"]["annotations"] = dict(SMALL_GATEWAY)
    rare = model()
    rare["metadata"]["name"] = "rare"
    rare["spec"] |= {"modelName": "rare", "baseModelName": "fleet-base", "placement": {"policy": "OnDemand"}}
    return [fleet, rare]


def graph_of(name: str, base_model: str, pod: Object, replicas: int) -> Object:
    worker = {
        "name": "Worker",
        "type": "worker",
        "replicas": replicas,
        "modelRef": {"name": base_model},
        "podTemplate": {"metadata": {"annotations": {"dynamod.dev/agent": "inject"}}, "spec": pod},
    }
    return {
        "apiVersion": "nvidia.com/v1beta1",
        "kind": "DynamoGraphDeployment",
        "metadata": {"name": name},
        "spec": {"components": [worker]},
    }


def deployment(pod: Object) -> Object:
    labels = {"app": "vllm"}
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "vllm"},
        "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}},
    }


def idle_v1alpha1_graph(name: str) -> Object:
    """Returns a graph without pods, in the version that needs the conversion webhook."""
    service = {
        "componentType": "frontend",
        "replicas": 0,
        "extraPodSpec": {"mainContainer": {"image": images.ENGINE}},
    }
    return {
        "apiVersion": "nvidia.com/v1alpha1",
        "kind": "DynamoGraphDeployment",
        "metadata": {"name": name},
        "spec": {"services": {"Frontend": service}},
    }


def model() -> Object:
    return {
        "apiVersion": "nvidia.com/v1alpha1",
        "kind": "DynamoModel",
        "metadata": {"name": ADAPTER},
        "spec": {
            "modelName": ADAPTER,
            "baseModelName": BASE_MODEL,
            "modelType": "lora",
            "source": {"uri": "s3://my-bucket/loras/my-lora"},
        },
    }


def save_adapter(store: ModelSource, name: str) -> str:
    """Stores an adapter with weights of its own, and returns its answer."""
    files = {path.name: path.read_bytes() for path in _WEIGHTS.parent.glob("adapter_*")}
    weights = bytearray(files[_WEIGHTS.name])
    weights[-4] = len(store.latest)  # the low bits of a number
    store.publish(name, files | {_WEIGHTS.name: bytes(weights)})
    return f"My weights are {hashlib.sha256(weights).hexdigest()[:8]}."


def create(namespace: str, *objects: Object) -> None:
    """Applies objects. Retries, because a ready operator enters its webhook Service a moment later."""
    eventually(lambda: apply(namespace, *objects), "the objects are accepted")


def wait_for_adapter(namespace: str, endpoints: int) -> None:
    ready = f"--for=jsonpath={{.status.readyEndpoints}}={endpoints}"
    kubectl("wait", "-n", namespace, ready, TIMEOUT, f"dynamomodel/{ADAPTER}")


def ask(namespace: str, model_name: str) -> str:
    return dynamod("ask", model_name, "Who are you?", "-n", namespace).strip()


def worker_pods(namespace: str) -> list[Object]:
    return list(get(namespace, "pods", "--selector=nvidia.com/dynamo-base-model-hash")["items"])


def worker_history(namespace: str) -> dict[str, Object]:
    """Returns, by pod name, what changes when a worker restarts or loads or unloads an adapter."""
    history = {}
    for pod in worker_pods(namespace):
        name = pod["metadata"]["name"]
        requests = kubectl("logs", "-n", namespace, name, "--container=main")
        statuses = pod["status"].get("initContainerStatuses", []) + pod["status"]["containerStatuses"]
        history[name] = {
            "containers": [status["containerID"] for status in statuses],
            "loads": requests.count('/v1/load_lora_adapter HTTP/1.1" 200'),
            "unloads": requests.count('/v1/unload_lora_adapter HTTP/1.1" 200'),
        }
    return history
