"""A small real model from the hub, for vLLM on CPUs."""

import subprocess

from harness import engine_environment
from harness.paths import CACHE

MODEL = "HuggingFaceTB/SmolLM2-135M-Instruct"
MODEL_DIRECTORY = CACHE / "models" / MODEL
_DOWNLOAD = f"""import huggingface_hub
huggingface_hub.snapshot_download("{MODEL}", local_dir="{MODEL_DIRECTORY}", allow_patterns=["*.json", "*.safetensors"])"""


def ensure_model() -> None:
    """Also installs vLLM. Needs the network the first time."""
    python = engine_environment.ensure() / "python"
    if not all((MODEL_DIRECTORY / name).exists() for name in ("model.safetensors", "tokenizer_config.json")):
        subprocess.run([python, "-c", _DOWNLOAD], check=True)
