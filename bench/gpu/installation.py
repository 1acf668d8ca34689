"""Downloads what a run needs besides the engine, which `dynamod serve` installs itself: a real model, and PEFT."""

import importlib.util
import os
import subprocess
import sys
import sysconfig
from pathlib import Path

from answers import Python
from launch import Launch

UV = Path(sysconfig.get_path("scripts")) / "uv"
# Many repositories have their weights in a second format too.
DOWNLOAD = """
import sys, huggingface_hub
print(huggingface_hub.snapshot_download(sys.argv[1], ignore_patterns=["*.bin", "*.pth", "*.gguf", "*.onnx*", "*/*"]))
"""


def has(module: str) -> bool:
    return importlib.util.find_spec(module) is not None


def download_model(name: str) -> Path:
    """Returns the model's directory in Hugging Face's cache."""
    python = [sys.executable]
    if not has("huggingface_hub"):
        python = [
            str(UV),
            "run",
            "--quiet",
            "--no-project",
            f"--python={sys.executable}",
            "--with=huggingface-hub",
            "python",
        ]
    done = subprocess.run([*python, "-c", DOWNLOAD, name], stdout=subprocess.PIPE, text=True)
    if done.returncode != 0:
        raise SystemExit(f"--model: {name} is not a directory, and cannot be downloaded")
    return Path(done.stdout.splitlines()[-1])


def install_peft(engine: Launch, directory: Path) -> Python:
    """PEFT takes PyTorch and transformers from the engine's environment, which is not changed."""
    from harness.engine_environment import PEFT, PEFT_PACKAGES

    python, target = engine.command[0], directory / f"peft-{PEFT}"
    command = [str(UV), "pip", "install", "--quiet", "--no-deps", f"--python={python}", f"--target={target}"]
    subprocess.run([*command, *PEFT_PACKAGES], check=True)
    path = os.pathsep.join(filter(None, [str(target), engine.variables.get("PYTHONPATH")]))
    return Python(python, engine.variables | {"PYTHONPATH": path})
