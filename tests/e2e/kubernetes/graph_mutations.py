"""Generates graphs from real manifests by seeded mutations, in both API versions."""

import copy
import random
from collections.abc import Callable
from dataclasses import dataclass

SIDECAR = {"name": "side", "image": "side:1"}


@dataclass
class Target:
    """One component of a graph, with the same view of both API versions."""

    graph: dict
    component: dict
    rng: random.Random

    @property
    def is_alpha(self) -> bool:
        return "services" in self.graph["spec"]

    @property
    def pod(self) -> dict:
        if self.is_alpha:
            return self.component.setdefault("extraPodSpec", {})
        return self.component["podTemplate"]["spec"]

    @property
    def main(self) -> dict:
        if self.is_alpha:
            return self.pod.setdefault("mainContainer", {})
        return next(container for container in self.pod["containers"] if container["name"] == "main")

    def metadata(self, field: str) -> dict:
        if self.is_alpha:
            return self.component.setdefault("extraPodMetadata", {}).setdefault(field, {})
        return self.component["podTemplate"].setdefault("metadata", {}).setdefault(field, {})

    def set_type(self, name: str) -> None:
        self.component["componentType" if self.is_alpha else "type"] = name


Mutation = Callable[[Target], object]


def on_main(**fields) -> Mutation:
    return lambda target: _merge(target.main, fields)


def on_pod(**fields) -> Mutation:
    return lambda target: _merge(target.pod, fields)


def on_service(**fields) -> Mutation:
    """Fields that only v1alpha1 has."""
    return lambda target: target.is_alpha and _merge(target.component, fields)


def annotate(key: str, value: str) -> Mutation:
    return lambda target: target.metadata("annotations").update({key: value})


def set_env(name: str, value: str) -> Mutation:
    def mutate(target: Target) -> None:
        others = [variable for variable in target.main.get("env", []) if variable["name"] != name]
        target.main["env"] = [*others, {"name": name, "value": value}]

    return mutate


def rename(pattern: str) -> Mutation:
    return lambda target: target.graph["metadata"].update(name=pattern.format(target.graph["metadata"]["name"]))


def all_of(*mutations: Mutation) -> Mutation:
    return lambda target: [mutation(target) for mutation in mutations]


def _merge(into: dict, fields: dict) -> None:
    for name, value in copy.deepcopy(fields).items():
        into[name] = into.get(name, []) + value if isinstance(value, list) else value


def _repeat_graph_variable(target: Target) -> None:
    _merge(target.graph["spec"], {"envs" if target.is_alpha else "env": [{"name": "TWICE", "value": v} for v in "ab"]})


def _claim(mode: str) -> Mutation:
    claim = {"create": True, "name": "made", "size": "1Gi", "storageClass": "fast", "volumeAccessMode": mode}
    return lambda target: target.is_alpha and _merge(target.graph["spec"], {"pvcs": [claim]})


def _ingress(host: str) -> Mutation:
    return on_service(ingress={"enabled": True, "host": host, "ingressControllerClassName": "nginx"})


def _untyped(target: Target) -> None:
    target.component.pop("componentType" if target.is_alpha else "type", None)


def _run(*words: str) -> Mutation:
    """Makes the component a worker of two nodes with that command."""

    def mutate(target: Target) -> None:
        target.set_type("worker")
        target.graph["spec"].pop("backendFramework", None)
        target.component.pop("resources", None)
        target.component |= {"multinode": {"nodeCount": 2}, "modelRef": {"name": "m"}}
        target.main.update(command=list(words[:1]), args=list(words[1:]), resources={"limits": {"nvidia.com/gpu": "1"}})

    return mutate


def _picker(**config) -> Mutation:
    def mutate(target: Target) -> None:
        target.set_type("epp")
        target.component.pop("subComponentType", None)
        target.component |= {"eppConfig": config} if config else {}

    return mutate


_VLLM = ("python3", "-m", "dynamo.vllm", "--model", "m")
_AGENT = annotate("dynamod.dev/agent", "inject")

# Each gives the graph a LeaderWorkerSet or an InferencePool, and must be admitted.
SHAPES: dict[str, Mutation] = {
    "vLLM mp": _run(*_VLLM, "-tp", "2"),
    "vLLM Ray": _run(*_VLLM, "-tp", "2", "--distributed-executor-backend=ray"),
    "vLLM data parallel": _run(*_VLLM, "--data-parallel-size=2"),
    "SGLang in a shell": _run("bash", "-c", "ulimit -l unlimited; python3 -m dynamo.sglang --model-path m --tp 2"),
    "plain vLLM": all_of(_run("vllm", "serve", "m", "-tp", "2"), _AGENT),
    "plain SGLang": all_of(_run("python3", "-m", "sglang.launch_server", "--model-path", "m", "--tp", "2"), _AGENT),
    "picker": _picker(),
    "picker with a config": _picker(config={"plugins": [], "schedulingProfiles": []}),
    "picker with a ConfigMap": _picker(configMapRef={"name": "mine", "key": "epp.yaml"}),
}

# The intent of each is clear, so a graph with one of them must be admitted.
CLEAR: dict[str, Mutation] = {
    "type default": lambda target: target.set_type("default"),
    "type main": lambda target: target.set_type("main"),
    "any type": on_service(componentType="encoder"),
    "one port for TCP and UDP": all_of(
        _untyped, on_main(ports=[{"containerPort": 53}, {"containerPort": 53, "protocol": "UDP"}])
    ),
    "long name": rename("{:x<30}"),
    "name with a dot": rename("{}-0.6b"),
    "GPU request without a limit": on_main(resources={"requests": {"example.com/gpu": "2"}}),
    "probe with timing alone": all_of(
        lambda target: target.set_type("worker"), on_main(startupProbe={"failureThreshold": 60})
    ),
    "system port on another default port": set_env("DYN_SYSTEM_PORT", "19090"),
    "claim with a dot": on_main(volumeMounts=[{"name": "qwen3-0.6b", "mountPath": "/dot"}]),
    "claim with a long name": on_main(volumeMounts=[{"name": "c" * 80, "mountPath": "/long"}]),
    "mount in both lists": all_of(
        on_main(volumeMounts=[{"name": "both", "mountPath": "/both"}]),
        on_service(volumeMounts=[{"name": "both", "mountPoint": "/both"}]),
    ),
    "graph variable twice": _repeat_graph_variable,
    "previews off": on_service(
        gpuMemoryService={"enabled": False, "mode": "interPod"}, failover={"enabled": False}, checkpoint={}
    ),
    "native sidecar": on_pod(initContainers=[{**SIDECAR, "name": "native", "restartPolicy": "Always"}]),
    "frontend sidecar": on_service(frontendSidecar={"image": "frontend:1"}),
    "host network": on_pod(hostNetwork=True),
    "ingress": _ingress("chat"),
    "created claim": _claim("ReadWriteMany"),
    "recreate": annotate("nvidia.com/deployment-strategy", "Recreate"),
}

# Mistakes. Admission may refuse them, or rendering may make them valid.
DOUBTFUL: dict[str, Mutation] = {
    "name starts with a digit": rename("8b-{}"),
    "type is no label value": on_service(componentType="my router"),
    "label value": lambda target: target.metadata("labels").update(model="Qwen/Qwen3"),
    "annotation key": annotate("a b", "c"),
    "large annotation": annotate("large", "x" * 140_000),
    "surge": annotate("nvidia.com/deployment-rolling-update-max-surge", "many"),
    "executor": on_service(annotations={"nvidia.com/vllm-distributed-executor-backend": "uni"}),
    "agent": annotate("dynamod.dev/agent", "inject"),
    "picker's config on another type": on_service(eppConfig={"configMapRef": {"name": "mine", "key": "k"}}),
    "empty picker config": all_of(_picker(), on_service(eppConfig={})),
    "port name": on_main(ports=[{"containerPort": 81, "name": "a-very-long-port-name"}]),
    "port number": on_main(ports=[{"containerPort": 70000}]),
    "host port": all_of(on_pod(hostNetwork=True), on_main(ports=[{"containerPort": 82, "hostPort": 83}])),
    "shared host port": on_pod(hostNetwork=True, containers=[{**SIDECAR, "ports": [{"containerPort": 9090}]}]),
    "variable name": set_env("A=B", "c"),
    "two values": on_main(env=[{"name": "V", "value": "a", "valueFrom": {"secretKeyRef": {"name": "s", "key": "k"}}}]),
    "secret name": on_main(envFrom=[{"secretRef": {"name": "HF_TOKEN"}}]),
    "volume name": on_main(volumeMounts=[{"name": "Model_Cache", "mountPath": "/upper"}]),
    "sub path": on_main(volumeMounts=[{"name": "sub", "mountPath": "/sub", "subPath": "../up"}]),
    "two volumes at one path": all_of(
        on_main(volumeMounts=[{"name": "one", "mountPath": "/dev/shm"}]),
        on_service(volumeMounts=[{"name": "two", "mountPoint": "/dev/shm"}]),
    ),
    "cache without a path": on_service(volumeMounts=[{"name": "cache", "useAsCompilationCache": True}]),
    "two handlers": on_main(livenessProbe={"exec": {"command": ["true"]}, "tcpSocket": {"port": 1}}),
    "success threshold": on_main(livenessProbe={"tcpSocket": {"port": 1}, "successThreshold": 2}),
    "request above limit": on_main(resources={"requests": {"cpu": "4"}, "limits": {"cpu": "2"}}),
    "resource name": on_main(resources={"limits": {"gpu": "1"}}),
    "half a GPU": on_main(resources={"limits": {"nvidia.com/gpu": "500m"}}),
    "image with a blank": on_main(image="worker:1 "),
    "restart policy": on_pod(restartPolicy="Never"),
    "node and gates": on_pod(nodeName="n", schedulingGates=[{"name": "example.com/gate"}]),
    "priority": on_pod(priority=5),
    "preemption": on_pod(preemptionPolicy="Never"),
    "overhead": on_pod(overhead={"cpu": "1"}),
    "image volume": on_pod(volumes=[{"name": "weights", "image": {}}]),
    "ingress host": _ingress("My_Host"),
    "access mode": _claim("RWX"),
}

_TEXTS = ["a", "a", "b-1", "", "A_b", "/x", "Always", "Exists", "TCP", "10%", "x" * 70]
_NUMBERS = [1, 1, 0, -1, 80, 70000]
# These name other objects, which the cluster looks up when it creates a pod.
_REFERENCES = {"serviceAccount", "serviceAccountName", "priorityClassName", "runtimeClassName"}


def _random_value(schema: dict, rng: random.Random):
    if "properties" in schema:
        names = [name for name in schema["properties"] if name in schema.get("required", []) or rng.random() < 0.2]
        return {name: _random_value(schema["properties"][name], rng) for name in names}
    if "additionalProperties" in schema:
        return {rng.choice(["a", "cpu"]): _random_value(schema["additionalProperties"], rng)}
    if "items" in schema:
        return [_random_value(schema["items"], rng)]
    return rng.choice({"string": _TEXTS, "boolean": [True, False]}.get(schema.get("type"), _NUMBERS))


def set_random_field(target: Target, pod_schema: dict) -> str:
    """Sets any field of the pod or of its main container to a value of the right type. Returns its name."""
    container_schema = pod_schema["properties"]["containers"]["items"]
    holder, schema = target.rng.choice([(target.pod, pod_schema), (target.main, container_schema)])
    name = target.rng.choice(sorted(schema["properties"].keys() - _REFERENCES - {"name"}))
    _merge(holder, {name: _random_value(schema["properties"][name], target.rng)})
    return name


def pick_target(manifest: dict, name: str, rng: random.Random) -> Target:
    """A copy of the manifest with one of its components, scaled to zero: the test creates no pods."""
    graph = copy.deepcopy(manifest)
    graph["metadata"] = {"name": name, "annotations": graph["metadata"].get("annotations", {})}
    spec = graph["spec"]
    if "services" in spec:
        key = rng.choice(sorted(spec["services"]))
        component = spec["services"][key]
        spec["services"] = {key: component}
    else:
        component = rng.choice(spec["components"])
        spec["components"] = [component]
    component["replicas"] = 0
    return Target(graph, component, rng)
