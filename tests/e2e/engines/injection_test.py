"""Injection against the real engines: their parsers judge its flags, and SGLang runs with its keys under `dynamod up`."""

import json
import os
import random
import subprocess
import urllib.error
import urllib.request
from pathlib import Path

import pytest

from harness import engine_environment as environment
from harness import programs, tiny_model
from harness.metadata import NO_METADATA
from harness.paths import CACHE, DYNAMOD, PROGRAMS
from harness.ports import free_port
from harness.process import Process

HERE = Path(__file__).resolve().parent
SGLANG_KERNELS = {"PYTHONPATH": str(HERE / "sglang_cpu")}
COMMANDS = {"vllm": ["vllm", "serve"], "sglang": ["python3", "-m", "sglang.launch_server"]}
LINES = 1000
# The flags that injection reads, and neighbours that begin like them. Each entry is a flag and its values.
COMMON = [
    "--enable-lora",
    "--max-lora-rank 64",
    "--max-lora-rank 8",
    "--port 8123",
    "--host ::",
    "--api-key k",
    "--trust-remote-code",
    "--download-dir /d",
    "--model-impl auto",
]
FLAGS = {
    "vllm": [*COMMON, "--no-enable-lora", "--max-loras 4", "--max-cpu-loras 8", "--max-logprobs 5", "--data-parallel-size 2", "-dp 2",
             "-dp 1", "-dpl 1", "--api-server-count 1", "-asc 2", "-pp 1", "-O3", "-cc.mode 0", "--hf-overrides.a_b --port",
             "--config-format hf", "--served-model-name a b", "--enable-log-requests", "--seed -1", "-ep",
             "--no-enable-eplb", "--enable-ep-weight-filter"],
    "sglang": [*COMMON, "--lora-target-modules q_proj v_proj", "--lora-paths a=/a", "--max-loras-per-batch 2", "--dp-size 1",
               "--max-lora-chunk-size 32", "--enable-lora-overlap-loading", "--admin-api-key a", "--lora-backend triton",
               "--node-rank 0", "--tokenizer-worker-num 1", "--tokenizer-mode auto", "--served-model-name a"],
}  # fmt: skip
# What injection may set when the user has not.
DEFAULTS = {
    "vllm": {"enable_lora": "True", "api_server_count": "1"},
    "sglang": {"enable_lora": "True", "max_lora_rank": "16", "lora_target_modules": "['all']"},
}
# The host and batch slots, before and since 1.0.
SGLANG_SLOTS = ["max_loaded_loras", "max_loras_per_batch", "max_host_loras", "max_device_loras"]


def random_arguments(chance: random.Random, engine: str) -> list[str]:
    arguments = ["m"] if engine == "vllm" else ["--model-path", "m"]
    for flag, *values in (entry.split() for entry in chance.choices(FLAGS[engine], k=chance.randint(1, 4))):
        if flag.startswith("--") and "." not in flag and chance.random() < 0.25:
            flag = flag[: -chance.randint(1, 3)]
        if flag.startswith("--") and chance.random() < (0.4 if engine == "vllm" else 0.03):
            flag = "--" + flag[2:].replace("-", "_")
        arguments += [f"{flag}={values[0]}"] if len(values) == 1 and chance.random() < 0.4 else [flag, *values]
    return arguments


def inject(containers: list[dict]) -> list[list[dict]]:
    """The containers of each pod after `dynamod inject`."""
    items = [
        {
            "apiVersion": "apps/v1",
            "kind": "Deployment",
            "metadata": {"name": "d"},
            "spec": {"template": {"spec": {"containers": [one]}}},
        }
        for one in containers
    ]
    command = [DYNAMOD, "inject", "-f", "-", "--base-model", "m"]
    done = subprocess.run(
        command, input=json.dumps({"kind": "List", "items": items}), text=True, capture_output=True, check=True
    )
    to_json = [
        environment.ensure() / "python",
        "-c",
        "import json, sys, yaml; json.dump(yaml.safe_load(sys.stdin), sys.stdout)",
    ]
    injected = json.loads(subprocess.check_output(to_json, input=done.stdout, text=True))
    return [item["spec"]["template"]["spec"]["containers"] for item in injected["items"]]


def expanded_arguments(container: dict) -> list[str]:
    arguments = container["args"]
    for variable in container.get("env", []):
        arguments = [word.replace(f"$({variable['name']})", variable["value"]) for word in arguments]
    return arguments


def parse(engine: str, version: str, lines: list[list[str]], folder: Path) -> list[dict | None]:
    (folder / "in.json").write_text(json.dumps(lines))
    python = (environment.ensure_vllm if engine == "vllm" else environment.ensure_sglang)(version) / "python"
    variables = {**os.environ, **environment.CPU, **(SGLANG_KERNELS if engine == "sglang" else {})}
    command = [python, HERE / "parse_arguments.py", engine, folder / "in.json", folder / "out.json"]
    done = subprocess.run(command, env=variables, text=True, capture_output=True, timeout=1800)
    assert done.returncode == 0, done.stderr[-3000:]
    return json.loads((folder / "out.json").read_text())


def check_line(engine: str, default: dict, before: dict, after: dict, pod: list[dict]) -> None:
    slots = {}
    if engine == "sglang" and after["enable_lora_overlap_loading"] == "True":
        slots = {name: after[name] for name in SGLANG_SLOTS if name in after}
        host, batch = map(int, slots.values())
        assert batch <= host <= 2 * batch
    agents_port = next(one["value"] for one in pod[1]["env"] if one["name"] == "DYNAMOD_CLIENT_PORT")
    assert (agents_port, after["host"], after["port"]) == (before["port"], "127.0.0.1", "9091")
    for name, value in after.items():
        if value != before[name] and name not in ("host", "port"):
            assert (before[name], value) == (default[name], (DEFAULTS[engine] | slots).get(name)), name
    agent = dict(word.split("=", 1) for word in pod[1]["args"][1:])
    assert agent.get("--engine-port", default["port"]) == after["port"]
    if before["enable_lora"] == "False" != default["enable_lora"]:
        return
    if after.get("lora_paths", "None") == "None":
        assert after["enable_lora"] == "True"
        assert agent["--max-lora-rank"] == after["max_lora_rank"]
    variables = {variable["name"] for container in pod for variable in container.get("env", [])}
    assert ("DYNAMOD_ENGINE_API_KEY_FILE" in variables) == (after["api_key"] != "None")
    if engine == "vllm":
        servers = after["data_parallel_size"] if after["api_server_count"] == "None" else after["api_server_count"]
        assert ("VLLM_ALLOW_RUNTIME_LORA_UPDATING" in variables) == (servers == "1")


@pytest.mark.parametrize(
    ("engine", "version"),
    [
        ("vllm", environment.VLLM),
        ("vllm", environment.NEWEST_VLLM),
        ("vllm", environment.GPU_VLLM),
        ("sglang", environment.SGLANG),
        ("sglang", environment.NEWEST_SGLANG),
    ],
)
def test_the_engines_parser_keeps_the_users_values(engine, version, tmp_path):
    chance = random.Random(1)
    written = [random_arguments(chance, engine) for _ in range(LINES)]
    pods = inject([{"name": "engine", "command": COMMANDS[engine], "args": arguments} for arguments in written])
    bare = ["m"] if engine == "vllm" else ["--model-path", "m"]
    default, *parsed = parse(engine, version, [bare, *written, *(expanded_arguments(pod[0]) for pod in pods)], tmp_path)
    compared = 0
    for arguments, before, after, pod in zip(written, parsed[:LINES], parsed[LINES:], pods, strict=True):
        if before is None:
            continue
        compared += 1
        try:
            assert after is not None
            check_line(engine, default, before, after, pod)
        except (AssertionError, KeyError) as error:
            pytest.fail(f"{arguments} became {pod[0]['args']} with {pod[1]['args']}: {error!r}")
    print(f"{engine} {version}: {compared} of {LINES} command lines are valid, and all agree")
    assert compared > LINES / 2


def sglang_graph(data: Path, port: int, api_key: str) -> dict:
    """A worker without an admin key."""
    flags = f"""--model-path /models/model --served-model-name tiny --host $(POD_IP) --port {port}
        --lora-backend torch_native --device cpu --attention-backend torch_native --dtype float32 --context-length 512
        --max-total-tokens 4096 --max-running-requests 4 --mem-fraction-static 0.3 --disable-overlap-schedule --skip-server-warmup
        --sleep-on-idle"""
    container = {
        "name": "main",
        "image": "lmsysorg/sglang",
        "command": COMMANDS["sglang"],
        "args": flags.split() + (["--api-key", api_key] if api_key else []),
        "env": [{"name": "POD_IP", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}}],
        "volumeMounts": [{"name": "models", "mountPath": "/models"}],
        "livenessProbe": {"tcpSocket": {"port": port}},
    }
    worker = {
        "name": "Worker",
        "type": "worker",
        "modelRef": {"name": "tiny"},
        "podTemplate": {
            "spec": {"containers": [container], "volumes": [{"name": "models", "hostPath": {"path": str(data)}}]}
        },
    }
    metadata = {"name": "engine", "annotations": {"dynamod.dev/agent": "inject"}}
    return {
        "apiVersion": "nvidia.com/v1beta1",
        "kind": "DynamoGraphDeployment",
        "metadata": metadata,
        "spec": {"components": [worker]},
    }


def adapter(name: str) -> dict:
    """Its files are on the model's volume, so the agent can read them only if injection has shared that."""
    spec = {
        "modelName": name,
        "baseModelName": "tiny",
        "modelType": "lora",
        "source": {"uri": f"file:///models/adapters/{name}"},
    }
    metadata = {"name": name, "annotations": {"dynamod.dev/probe": "true"}}
    return {"apiVersion": "nvidia.com/v1alpha1", "kind": "DynamoModel", "metadata": metadata, "spec": spec}


def status_of(url: str, body: dict, key: str = "") -> int:
    headers = {"Content-Type": "application/json", **({"Authorization": f"Bearer {key}"} if key else {})}
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(urllib.request.Request(url, json.dumps(body).encode(), headers), timeout=600) as answer:
            return answer.status
    except urllib.error.HTTPError as error:
        return error.code


@pytest.mark.parametrize(("version", "api_key"), [(environment.NEWEST_SGLANG, "opensesame"), (environment.SGLANG, "")])
def test_injected_sglang_loads_an_adapter_with_its_keys(version, api_key, tmp_path):
    programs.ensure_clients()
    data, port, name = tiny_model.ensure(CACHE), free_port(), "alpha"
    image = {
        "pattern": "lmsysorg/*",
        "virtualenv": str(environment.ensure_sglang(version).parent),
        "env": {**environment.CPU, **SGLANG_KERNELS},
    }
    offline = {
        "pattern": "dynamod*",
        "entrypoint": [str(DYNAMOD)],
        "env": {"HF_HUB_OFFLINE": "1", **NO_METADATA},
    }
    (tmp_path / "images.yaml").write_text(json.dumps({"images": [image, offline]}))
    (tmp_path / "objects.yaml").write_text(
        "\n---\n".join(map(json.dumps, [sglang_graph(data, port, api_key), adapter(name)]))
    )

    def kubectl(*words: str) -> str:
        command = [PROGRAMS / "kubectl", "--kubeconfig", tmp_path / "data" / "kubeconfig", *words]
        done = subprocess.run(command, text=True, capture_output=True, timeout=1200)
        assert done.returncode == 0, f"{done.stdout}{done.stderr}{up.log_tail()}"
        return done.stdout

    flags = ["--data-dir=data", f"--port={free_port()}", "--image-map=images.yaml", "-f", "objects.yaml"]
    up = Process("up", [DYNAMOD, "up", *flags], tmp_path / "up.log", folder=tmp_path)
    try:
        up.wait_until(lambda: f"dynamomodel/{name} applied" in up.log.read_text(), 120, "the objects")
        kubectl("wait", "--for=condition=EndpointsReady", "--timeout=900s", f"dynamomodel/{name}")
        message = kubectl("get", "dynamomodel", name, "-o", "jsonpath={.status.endpoints[0].message}")
        assert message.startswith("proven: ")

        pod = json.loads(kubectl("get", "pods", "-l", "nvidia.com/dynamo-component-type=worker", "-o", "json"))[
            "items"
        ][0]
        admin_key = kubectl(
            "exec", pod["metadata"]["name"], "-c", "main", "--", "cat", "/dynamod/keys/admin-api-key"
        ).strip()
        assert len(admin_key) == 64
        assert admin_key not in kubectl("get", "pods,deployments,events,dynamomodels", "-o", "json")

        engine = f"http://{pod['status']['podIP']}:{port}"
        question = {"model": f"tiny:{name}", "prompt": "hello", "max_tokens": 2}
        assert status_of(f"{engine}/v1/completions", question, api_key) == 200
        unload = f"{engine}/unload_lora_adapter", {"lora_name": "absent"}
        assert status_of(*unload, admin_key) == 400
        # Versions before 1.0 ignore the generated key.
        assert status_of(*unload, api_key) == (400 if version == environment.SGLANG else 401)
        if api_key:
            assert status_of(f"{engine}/v1/completions", question) == 401
            assert json.dumps(pod["spec"]).count(api_key) == 1
    finally:
        up.stop(120)
