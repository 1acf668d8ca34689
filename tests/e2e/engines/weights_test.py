"""Real engines start from a managed base model on `dynamod up`, and answer through an adapter.

The model is in S3, under a name that no hub has, and the suite's network namespace reaches no hub. The tests set
neither the hub's variables nor a served name, so an engine has only what the operator has rendered.
"""

import json
import re
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from harness import engine_environment as environment
from harness import programs, tiny_model, workers
from harness.up import Up, lora
from on_demand_test import ENGINE_PORT, PROMPT, START_SECONDS, TOKENS, WORKERS, Reference, image_map, write_reference

BASE = "no-such-organisation/managed-tiny"
DYNAMO_SYSTEM_PORT = 9091
SHARDS = 3
S3_VARIABLES = {"AWS_ENDPOINT_URL": workers.S3_URL, "AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test"}
CUSTOM_CONFIG = """
import transformers

class CustomConfig(transformers.PretrainedConfig):
    model_type = "custom"
"""
LOAD_CONFIG = f"""
import transformers
print(transformers.PretrainedConfig.get_config_dict("{BASE}")[0]["model_type"])
print(type(transformers.AutoConfig.from_pretrained("{BASE}", trust_remote_code=True)).__name__)
"""


@pytest.fixture(scope="module")
def reference(tmp_path_factory) -> Reference:
    reference = write_reference(tmp_path_factory.mktemp("reference"), 1)
    split_into_shards(reference.directory / "model")
    return reference


@pytest.fixture(scope="module")
def s3(tmp_path_factory) -> Iterator[workers.S3]:
    with workers.S3(tmp_path_factory.mktemp("s3")) as server:
        yield server


def split_into_shards(model: Path) -> None:
    """Replaces model.safetensors with shards and their index, as large models have them."""
    whole = model / "model.safetensors"
    content = whole.read_bytes()
    whole.unlink()
    data_start = 8 + int.from_bytes(content[:8], "little")
    tensors = json.loads(content[8:data_start])
    metadata = tensors.pop("__metadata__")
    weight_map = {}
    for number in range(SHARDS):
        shard = f"model-{number + 1:05}-of-{SHARDS:05}.safetensors"
        header, data = {"__metadata__": metadata}, b""
        for name in list(tensors)[number::SHARDS]:
            begin, end = tensors[name]["data_offsets"]
            header[name] = {**tensors[name], "data_offsets": [len(data), len(data) + end - begin]}
            data += content[data_start + begin : data_start + end]
            weight_map[name] = shard
        text = json.dumps(header).encode()
        text += b" " * (-len(text) % 8)
        (model / shard).write_bytes(len(text).to_bytes(8, "little") + text + data)
    index = {"metadata": {"total_size": len(content) - data_start}, "weight_map": weight_map}
    (model / "model.safetensors.index.json").write_text(json.dumps(index))


def base_model(uri: str) -> dict:
    return lora("base", BASE, uri, modelName=BASE, modelType="base")


def graph(name: str, weights: str, components: list[dict], **annotations: str) -> dict:
    named = {f"dynamod.dev/{key}": value for key, value in {"weights": weights, **annotations}.items()}
    return {
        "apiVersion": "nvidia.com/v1beta1",
        "kind": "DynamoGraphDeployment",
        "metadata": {"name": name, "annotations": named},
        "spec": {"components": components},
    }


class Cluster(Up):
    """A context manager, for this kind of engine. Only its agents can read S3."""

    def __init__(self, folder: Path, kind: str):
        super().__init__(folder)
        self.images = image_map(kind, {})
        for image in self.images["images"]:
            image["env"] = {name: value for name, value in image["env"].items() if not name.endswith("_OFFLINE")}
            if image["pattern"] == "dynamod*":
                image["env"] |= S3_VARIABLES

    def set_up(self) -> None:
        programs.ensure_clients()
        (self.folder / "images.yaml").write_text(json.dumps(self.images))
        self.start("--image-map=images.yaml")
        self.wait_for(lambda: self.execute("kubectl", "get", "dgd,dynamomodels").returncode == 0, "definitions")

    def wait_for(self, condition, what: str) -> None:
        self.process.wait_until(lambda: condition() or time.sleep(1), START_SECONDS, what)

    def wait_ready(self, resource: str) -> None:
        """Fails as soon as a container has ended, with its log."""

        def is_ready() -> bool:
            for pod in self.get("pods")["items"]:
                status = pod.get("status", {})
                for container in status.get("initContainerStatuses", []) + status.get("containerStatuses", []):
                    if container["restartCount"]:
                        name = pod["metadata"]["name"]
                        pytest.fail(self.kubectl("logs", name, "-c", container["name"], "--previous"))
            conditions = self.get(resource).get("status", {}).get("conditions", [])
            return any(one["type"] == "Ready" and one["status"] == "True" for one in conditions)

        self.wait_for(is_ready, f"ready {resource}")

    def pod(self, graph_name: str, component: str) -> dict:
        labels = f"nvidia.com/dynamo-graph-deployment-name={graph_name},nvidia.com/dynamo-component={component}"
        (pod,) = self.get("pods", "-l", labels)["items"]
        return pod

    def component(self, kind: str, **container: object) -> dict:
        """Each has its own empty home directory, so it finds no cache of this machine or of another pod."""
        home = self.folder / "homes" / kind
        home.mkdir(parents=True, exist_ok=True)
        variables = [
            {"name": "HOME", "value": str(home)},
            {"name": "POD_IP", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}},
        ]
        template = {"spec": {"containers": [{"name": "main", "env": variables, **container}]}}
        fields = {"name": kind, "type": kind, "podTemplate": template}
        return {**fields, "modelRef": {"name": BASE}} if kind == "worker" else fields


@pytest.fixture(autouse=True)
def no_hub_settings(monkeypatch) -> None:
    """Pods would inherit these from `dynamod up`."""
    for name in ("HF_HOME", "HF_HUB_CACHE", "HF_HUB_OFFLINE", "HF_ENDPOINT", "TRANSFORMERS_OFFLINE"):
        monkeypatch.delenv(name, raising=False)


def get(url: str) -> str:
    code, body = workers.call("GET", url)
    assert code == 200, body
    return body


def served_names(url: str) -> set[str]:
    return {model["id"] for model in json.loads(get(f"{url}/v1/models"))["data"]}


def complete(url: str, model: str) -> str:
    question = {"model": model, "prompt": PROMPT, "max_tokens": TOKENS, "temperature": 0}
    code, body = workers.call("POST", f"{url}/v1/completions", question, START_SECONDS)
    assert code == 200, body
    answer = json.loads(body)
    assert answer["model"] == model
    return answer["choices"][0]["text"].strip()


@pytest.mark.parametrize("kind", WORKERS)
def test_an_engine_starts_from_managed_weights(kind, reference, s3, tmp_path):
    base = base_model(s3.upload(reference.directory / "model", "models", "base"))
    adapter = lora("tuned", BASE, s3.upload(reference.directory / "adapters/0", "models", "tuned"))
    image, command, arguments = WORKERS[kind]
    arguments = arguments.format(BASE).split() + (["--enable-metrics"] if kind == "sglang" else [])
    with Cluster(tmp_path, kind) as cluster:
        components = [cluster.component("worker", image=image, command=command.split(), args=arguments)]
        if kind == "dynamo":
            components.append(cluster.component("frontend", image=image))
        cluster.apply(base, graph("fleet", "base", components, gateway="true"), adapter)
        cluster.wait_ready("dgd/fleet")
        cluster.wait_ready("dynamomodel/tuned")

        weights = cluster.get("dynamomodel/base")["status"]["weights"]
        files = list((reference.directory / "model").iterdir())
        assert (weights["reason"], weights["readyWorkers"]) == ("Verified", 1)
        assert (weights["files"], weights["sizeBytes"]) == (len(files), sum(file.stat().st_size for file in files))

        def url(component: str, port: int) -> str:
            return f"http://{cluster.pod('fleet', component)['status']['podIP']}:{port}"

        gateway = url("gateway", 8000)
        engine = url("frontend", 8000) if kind == "dynamo" else url("worker", ENGINE_PORT)
        cluster.wait_for(lambda: BASE in served_names(engine), "base model in the engine's list")
        cluster.wait_for(lambda: served_names(gateway) == {BASE, "tuned"}, "models in the gateway's list")
        assert complete(gateway, BASE) == reference.base_answer
        assert complete(gateway, "tuned") == reference.answers[0]
        assert not [name for name in served_names(engine) if "snapshots" in name]

        metrics = get(url("worker", DYNAMO_SYSTEM_PORT if kind == "dynamo" else ENGINE_PORT) + "/metrics")
        labels = set(re.findall(r'[{,]model(?:_name)?="([^"]*)"', metrics))
        assert BASE in labels
        assert not [label for label in labels if label.startswith("/")]
        assert not list((tmp_path / "homes").rglob("*.safetensors"))
        assert not [event["message"] for event in cluster.get("events")["items"] if event["reason"] == "WeightsFailed"]


def test_transformers_gets_a_models_code_only_with_its_digest(s3, tmp_path):
    model = tmp_path / "model"
    tiny_model.write_model(model)
    config = json.loads((model / "config.json").read_text())
    config |= {"model_type": "custom", "auto_map": {"AutoConfig": "configuration_custom.CustomConfig"}}
    (model / "config.json").write_text(json.dumps(config))
    (model / "configuration_custom.py").write_text(CUSTOM_CONFIG)

    with Cluster(tmp_path, "vllm") as cluster:

        def load_config(name: str, weights: str):
            """In a mock worker's pod, with the variables that an engine gets."""
            worker = cluster.component("worker", image="dynamod", command=["dynamod", "agent", "--engine", "mock"])
            cluster.apply(graph(name, weights, [worker]))
            cluster.wait_ready(f"dgd/{name}")
            pod = cluster.pod(name, "worker")["metadata"]["name"]
            python = ["env", "HF_HUB_CACHE=/dynamod/hub", "HF_HUB_OFFLINE=1", environment.ensure() / "python"]
            return cluster.execute("kubectl", "exec", pod, "--", *python, "-c", LOAD_CONFIG)

        cluster.apply(base_model(s3.upload(model, "models", "custom")))
        refused = load_config("by-name", "base")
        assert refused.stdout.split() == ["custom"], refused.stderr
        assert "get_class_from_dynamic_module" in refused.stderr
        assert "LocalEntryNotFoundError" in refused.stderr

        weights = cluster.get("dynamomodel/base")["status"]["weights"]
        assert weights["codeFiles"] == 1
        approved = load_config("by-digest", f"base@{weights['digest']}")
        assert approved.stdout.split() == ["custom", "CustomConfig"], approved.stderr
