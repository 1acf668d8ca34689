"""A graph with a gateway and versioned names on `dynamod up`, and steady requests to it."""

import http.client
import json
import os
import threading
import time
import urllib.error
import urllib.request
from dataclasses import dataclass
from pathlib import Path

from harness import canary, tiny_model, workers
from harness.metadata import NO_METADATA
from harness.paths import CACHE, DYNAMOD, REPOSITORY, STAND_INS
from harness.up import Up, lora

BASE = "tiny"
TINY = tiny_model.ensure(CACHE)
VERSION = os.environ["DYNAMO_VERSION"]
AGGREGATED = {"worker": 3}
DISAGGREGATED = {"prefill": 2, "decode": 2}
_DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def version(adapter: Path) -> canary.Version:
    return canary.Version(f"file://{adapter}", tiny_model.answer(TINY / "model", adapter, 4))


def component(kind, arguments, replicas=1, dynamo=VERSION):
    module = "dynamo.frontend" if kind == "frontend" else "dynamo.vllm"
    image = f"nvcr.io/nvidia/ai-dynamo/vllm-runtime:{dynamo}"
    main = {"name": "main", "image": image, "command": ["python3", "-m", module], "args": arguments}
    fields = {"name": kind, "type": kind, "replicas": replicas, "podTemplate": {"spec": {"containers": [main]}}}
    return fields if kind == "frontend" else {**fields, "modelRef": {"name": BASE}}


@dataclass(frozen=True)
class Reply:
    began: float
    seconds: float
    text: str  # or what went wrong
    digest: str = ""


class Graph(Up):
    """A context manager. The model `support` starts with the adapter alpha."""

    dynamo = VERSION

    def __init__(self, folder, roles, mode, sequences=64, keys=None, **annotations):
        super().__init__(folder)
        self.keys = keys
        components = [component("frontend", ["--router-mode", mode, "--no-router-kv-events"], 1, self.dynamo)]
        for role, replicas in roles.items():
            arguments = ["--model", BASE, f"--sequences={sequences}"]
            arguments += [] if role == "worker" else ["--disaggregation-mode", role]
            components.append(component(role, arguments, replicas, self.dynamo))
        settings = {"gateway": "true", "versioned_names": "true", **annotations}
        if keys:
            settings["gateway_api_keys_secret"] = "keys"
        named = {"dynamod.dev/" + key.replace("_", "-"): value for key, value in settings.items()}
        self.manifest = {
            "apiVersion": "nvidia.com/v1beta1",
            "kind": "DynamoGraphDeployment",
            "metadata": {"name": "fleet", "annotations": named},
            "spec": {"backendFramework": "vllm", "components": components},
        }
        self.url = ""

    def images(self):
        variables = {
            "PYTHONPATH": f"{STAND_INS}:{REPOSITORY}/examples/dynamo/engine",
            "PYTHONDONTWRITEBYTECODE": "1",
            "DYNAMOD_TINY_MODEL": str(TINY / "model"),
            "TEST_DIRECTORY": str(self.folder),
            "DYN_LORA_PATH": "adapters",
            "HF_HUB_OFFLINE": "1",
            **NO_METADATA,
        }
        return [
            {"pattern": "nvcr.io/*", "virtualenv": str(workers.ensure_dynamo(self.dynamo)), "env": variables},
            {"pattern": "dynamod*", "entrypoint": [str(DYNAMOD)], "env": variables},
        ]

    def set_up(self):
        (self.folder / "images.yaml").write_text(json.dumps({"images": self.images()}))
        self.start("--image-map=images.yaml")
        canary.wait_for(lambda: self.execute("kubectl", "get", "dgd").returncode == 0, "the definitions")
        if self.keys:
            self.kubectl("create", "secret", "generic", "keys", f"--from-literal=keys={self.keys}")
        self.apply(self.manifest, lora("support", BASE, version(TINY / "adapters/alpha").uri))
        self.kubectl("wait", "--for=condition=Ready", f"--timeout={canary.WAIT_SECONDS}s", "dgd/fleet")
        self.wait_rolled_out()
        self.url = self.urls("gateway")[0]

    def pods(self, kind):
        return self.get("pods", "-l", f"nvidia.com/dynamo-component={kind}")["items"]

    def urls(self, kind):
        return [f"http://{pod['status']['podIP']}:8000" for pod in self.pods(kind)]

    def wait_rolled_out(self):
        done = self.dynamod("kubectl", "rollout", "status", "support", f"--timeout={canary.WAIT_SECONDS}s")
        assert done.returncode == 0, done.stdout + done.stderr

    def warnings(self):
        events = self.get("events")["items"]
        return {one["reason"] for one in events if one["type"] == "Warning" and one["involvedObject"]["kind"] != "Pod"}

    def post(self, path, body, key="", url="", limit=60):
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {key}"}
        return _DIRECT.open(
            urllib.request.Request((url or self.url) + path, json.dumps(body).encode(), headers), None, limit
        )

    def ask(self, model="support", stream=False, tokens=4, **options):
        began = time.monotonic()
        body = {"model": model, "prompt": f"hello {began}", "max_tokens": tokens, "stream": stream}
        try:
            with self.post("/v1/completions", body, **options) as response:
                lines = [line.removeprefix(b"data: ") for line in response]
        except urllib.error.HTTPError as error:
            return Reply(began, time.monotonic() - began, f"{error.code} {error.read().decode()}")
        except (OSError, http.client.HTTPException) as error:
            return Reply(began, time.monotonic() - began, repr(error))
        parts = [json.loads(line) for line in lines if line.startswith(b"{")]
        is_whole = {part.get("model") for part in parts} == {model}
        text = "".join(choice["text"] for part in parts for choice in part["choices"]) if is_whole else str(parts)
        return Reply(began, time.monotonic() - began, text.strip(), response.headers.get("x-dynamod-digest", ""))


class Clients:
    """Until the block ends, each calls `send` with its own number, again and again."""

    def __init__(self, send, count=4):
        self.replies: list[Reply] = []
        self._stopping = threading.Event()
        self._threads = [threading.Thread(target=self._run, args=(send, number)) for number in range(count)]

    def __enter__(self):
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self._stopping.set()
        for thread in self._threads:
            thread.join()

    def _run(self, send, number):
        while not self._stopping.wait(0.01):
            self.replies.append(send(number))

    def wait_for_more(self, count):
        wanted = len(self.replies) + count
        canary.wait_for(lambda: len(self.replies) >= wanted, "further replies")
