"""The quick start on `dynamod up`, with Dynamo's own runtime and frontend and the mock engine."""

import json
import subprocess
from pathlib import Path
from typing import Self

from . import tiny_model, workers
from .metadata import NO_METADATA
from .paths import CACHE, DYNAMOD, PROGRAMS, REPOSITORY
from .ports import free_port
from .process import Process

STORE = REPOSITORY / "examples/mock/store.yaml"
_START_SECONDS = 300


class DynamoUp:
    """A context manager. Each load of an adapter takes `load_seconds`."""

    def __init__(self, folder: Path, load_seconds: float = 0):
        self.folder = folder
        variables = {
            "PYTHONPATH": str(REPOSITORY / "examples/dynamo/engine"),
            "DYNAMOD_TINY_MODEL": str(tiny_model.ensure(CACHE) / "model"),
            "DYNAMOD_LOAD_SECONDS": str(load_seconds),
            "DYN_LORA_PATH": "adapters",  # in each pod's working directory
            "HF_HUB_OFFLINE": "1",
            **NO_METADATA,
            "AWS_ENDPOINT": "http://store.dynamo-system:9000",
            "AWS_ALLOW_HTTP": "true",
            "AWS_ACCESS_KEY_ID": "any",
            "AWS_SECRET_ACCESS_KEY": "any",
            "AWS_REGION": "us-east-1",
        }
        virtualenv = str(workers.ensure_environment("dynamo-1.6.1"))
        images = folder / "images.yaml"
        images.write_text(
            json.dumps(
                {"images": [{"pattern": "nvcr.io/nvidia/ai-dynamo/*", "virtualenv": virtualenv, "env": variables}]}
            )
        )
        flags = [f"--data-dir={folder}/data", f"--port={free_port()}", "--gpus=4", f"--image-map={images}"]
        manifests = ["-f", STORE, "-f", REPOSITORY / "examples/quickstart"]
        self.process = Process("up", [DYNAMOD, "up", *flags, *manifests], folder / "up.log")
        self.process.wait_until(
            lambda: "dynamomodel/my-lora applied" in self.process.log.read_text(), _START_SECONDS, "manifests"
        )

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_) -> None:
        self.process.stop(60)

    def kubectl(self, *words: str | Path, stdin: str = "") -> str:
        command = [PROGRAMS / "kubectl", "--kubeconfig", self.folder / "data" / "kubeconfig", *words]
        done = subprocess.run(command, input=stdin, text=True, capture_output=True)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def frontend_url(self) -> str:
        pods = self.kubectl("get", "pods", "-l", "nvidia.com/dynamo-component-type=frontend", "-o", "json")
        return f"http://{json.loads(pods)['items'][0]['status']['podIP']}:8000"
