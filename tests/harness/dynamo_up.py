"""The quick start on `dynamod up`, with Dynamo's own runtime and frontend and the mock engine."""

from pathlib import Path

from . import tiny_model, workers
from .metadata import NO_METADATA
from .paths import CACHE, REPOSITORY
from .up import Up

STORE = REPOSITORY / "examples/mock/store.yaml"
_START_SECONDS = 300


class DynamoUp(Up):
    """A context manager. Each load of an adapter takes `load_seconds`."""

    def __init__(self, folder: Path, load_seconds: float = 0):
        super().__init__(folder)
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
        self._image_map = self.write_image_map(
            pattern="nvcr.io/nvidia/ai-dynamo/*", virtualenv=virtualenv, env=variables
        )

    def set_up(self) -> None:
        self.start("--gpus=4", self._image_map, "-f", STORE, "-f", REPOSITORY / "examples/quickstart")
        self.wait_printed("dynamomodel/my-lora applied", _START_SECONDS)

    def frontend_url(self) -> str:
        pods = self.get("pods", "-l", "nvidia.com/dynamo-component-type=frontend")
        return f"http://{pods['items'][0]['status']['podIP']}:8000"
