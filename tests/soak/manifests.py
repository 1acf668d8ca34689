"""The graph that a user would write for each shape."""

from table import Asked, Base, Engine, Entry, Roles, Room, Router

BASE = "org/tiny"
SERVED_NAME = "chat"
WORKERS = 3  # Each role has this many, which is more than any model but `All` has copies.
SEQUENCES = 8
HOST_SLOTS = 12
KEY = "the-key-of-the-team"
FOLDER_PREFIX = "team/"
TYPE_LABEL = "nvidia.com/dynamo-component-type"
# The operator fills in the handlers. Its default periods would only make each start slower.
_QUICK_START = {"startupProbe": {"periodSeconds": 1, "failureThreshold": 600}}


def roles_of(shape):
    return ["prefill", "decode"] if shape.roles == Roles.PREFILL_DECODE else ["worker"]


def gateways_of(shape):
    return {Entry.NO_GATEWAY: 0, Entry.TWO_WITH_KEYS: 2}.get(shape.entry, 1)


def gpus_of(shape):
    """Each worker takes one."""
    return WORKERS * len(roles_of(shape)) if shape.room == Room.NO_SPARE_GPU else 64


def hold_seconds(shape):
    """A short hold keeps the answers that outlast it short. A busy frontend needs the default to list an adapter."""
    return 30 if shape.is_dynamo else 15


def needs_nats(shape):
    """Over ZeroMQ, this frontend starts thousands of threads. See docs/guarantees.md."""
    return (shape.engine, shape.router) == (Engine.OLDEST_DYNAMO, Router.KV)


def keys_file(run_directory):
    publish = {"models": ["*"], "from": [str(run_directory)]}
    return {"version": 1, "tenants": [{"name": "team", "keys": [KEY], "publish": publish}]}


def graph(shape, run_directory, token_seconds):
    components = [_worker(shape, role, token_seconds) for role in roles_of(shape)]
    if shape.is_dynamo:
        main = _dynamo(shape, "dynamo.frontend") | {"args": ["--router-mode", shape.router, "--no-router-kv-events"]}
        components.append(_component("frontend", 2, main))
    annotations = {f"dynamod.dev/{key}": value for key, value in _settings(shape, run_directory).items()}
    return {
        "apiVersion": "nvidia.com/v1beta1",
        "kind": "DynamoGraphDeployment",
        "metadata": {"name": "fleet", "annotations": annotations},
        "spec": {"components": components},
    }


def _settings(shape, run_directory):
    settings = {} if shape.is_dynamo else {"agent": "inject"}
    if shape.has_gateway:
        settings["gateway"] = "true"
        settings["gateway-replicas"] = str(gateways_of(shape))
        settings["gateway-args"] = f"--publish-from={run_directory} --hold-limit={hold_seconds(shape)}s"
    if Asked.FOLDER in shape.asked:
        settings["gateway-args"] += f" --adapters-from={FOLDER_PREFIX}=s3://models/"
    if shape.has_gateway and shape.is_dynamo:
        settings["versioned-names"] = "true"
    if shape.entry == Entry.TWO_WITH_KEYS:
        settings["gateway-api-keys-secret"] = "keys"
    if shape.base == Base.MANAGED:
        settings["weights"] = "weights"
    return settings


def _worker(shape, role, token_seconds):
    arguments = ["--model", BASE, "--max-cpu-loras", str(HOST_SLOTS)]
    if shape.is_dynamo:
        main = _dynamo(shape, "dynamo.vllm")
    elif shape.engine == Engine.VLLM:
        main = {"image": "vllm/vllm-openai:v0.31.0"}
    else:
        main = {"image": "lmsysorg/sglang:v0.5.23"}
        arguments = ["--model-path", BASE, "--max-loaded-loras", str(HOST_SLOTS), "--enable-metrics"]
    arguments += [f"--sequences={SEQUENCES}", f"--token-seconds={token_seconds}"]
    if role != "worker":
        arguments += ["--disaggregation-mode", role]
    if shape.base == Base.SERVED_NAME:
        arguments += ["--served-model-name", SERVED_NAME]
    main |= {"args": arguments, "resources": {"limits": {"nvidia.com/gpu": "1"}}}
    component = _component(role, WORKERS, main | _QUICK_START)
    # Behind a gateway, an update must lose no adapter with the gate and without it.
    annotations = {} if shape.entry == Entry.ONE_GATEWAY else {"dynamod.dev/adapter-gate": "true"}
    if shape.room == Room.NO_SPARE_GPU:
        annotations["nvidia.com/deployment-rolling-update-max-unavailable"] = "1"
    component["podTemplate"]["metadata"] = {"annotations": annotations}
    return component | {"modelRef": {"name": BASE}}


def _dynamo(shape, module):
    image = "nvcr.io/nvidia/ai-dynamo/vllm-runtime:" + shape.engine.removeprefix("dynamo-")
    return {"image": image, "command": ["python3", "-m", module]}


def _component(kind, replicas, main):
    template = {"spec": {"containers": [{"name": "main", **main}]}}
    return {"name": kind, "type": kind, "replicas": replicas, "podTemplate": template}
