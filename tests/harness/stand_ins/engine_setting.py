"""What a test tells the stand-in engines whose words reveal their weights."""

import os
from pathlib import Path

DIRECTORY = Path(os.environ["TEST_DIRECTORY"])
MODEL = Path(os.environ["DYNAMOD_TINY_MODEL"])


def fault() -> str:
    """Returns `error`, `hang` or `silent` if the test has written that into the file with this pod's name."""
    try:
        return (DIRECTORY / os.environ["HOSTNAME"]).read_text()
    except FileNotFoundError:
        return ""


def base_weights(repository: str) -> Path:
    """Returns the weights in the pod's Hugging Face cache. Without one, MODEL stands for the engine's own download."""
    if "HF_HUB_CACHE" not in os.environ:
        return MODEL / "model.safetensors"
    cached = Path(os.environ["HF_HUB_CACHE"], "models--" + repository.replace("/", "--"))
    return cached / "snapshots" / (cached / "refs/main").read_text() / "model.safetensors"
