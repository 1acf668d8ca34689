"""The guides that need a real model: trains their QLoRA adapter, serves it, and runs their Python examples."""

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from harness import environments
from harness.engine_environment import PEFT_PACKAGES
from harness.paths import CACHE, DYNAMOD, REPOSITORY
from harness.ports import free_port

RUNTIMES = Path(os.environ.get("DYNAMOD_RUNTIME_DIR") or CACHE / "runtimes")
TRAINER_PACKAGES = [*PEFT_PACKAGES, "bitsandbytes==0.51.0"]
CLIENT_PACKAGES = ["langchain-openai==1.8.11", "openai==3.77.0"]


def examples(page, language):
    """Returns each block of that language, with the output that the page shows for it, or with ""."""
    block = rf"^```{language}\n(.*?)^```\n(?:\n```text\n(.*?)^```$)?"
    return re.findall(block, (REPOSITORY / "docs" / page).read_text(), re.M | re.S)


def run(command, **options):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=1800, **options)
    assert done.returncode == 0, done.stdout
    return done.stdout


def ensure_trainer():
    """Takes torch and transformers from the runtime, in place of the guide's download of several gigabytes."""
    run([DYNAMOD, "runtime", "install", "vllm", "--device=cpu"], env=os.environ | {"DYNAMOD_RUNTIME_DIR": RUNTIMES})
    libraries = next(RUNTIMES.glob("vllm/lib/python*/site-packages"))

    def fill(folder):
        environments.install(folder, "--no-deps", *TRAINER_PACKAGES)
        (next(folder.glob("lib/python*/site-packages")) / "vllm.pth").write_text(f"{libraries}\n")

    return environments.ensure("qlora", "\n".join([*TRAINER_PACKAGES, str(libraries)]), fill)


@pytest.fixture(scope="module")
def port(tmp_path_factory):
    directory, port = tmp_path_factory.mktemp("guides"), free_port()
    shutil.copytree(REPOSITORY / "examples", directory / "examples")
    path = f"{ensure_trainer()}/bin:{DYNAMOD.parent}:{os.environ['PATH']}"
    shell = {"cwd": directory, "env": os.environ | {"PATH": path, "DYNAMOD_RUNTIME_DIR": RUNTIMES}}
    (train, shown), (serve, _) = examples("qlora.md", "bash")
    printed = run(["bash", "-ec", re.sub(r"^pip .*", "", train)], **shell)
    assert set(shown.splitlines()) - {"..."} <= set(printed.splitlines()), printed
    try:
        run(["bash", "-ec", serve.replace(" -- ", f" --detach --data-dir=data --port={port} -- ")], **shell)
        yield port
    finally:
        subprocess.run([DYNAMOD, "down", "--data-dir=data"], **shell)


@pytest.mark.parametrize(
    ("code", "shown"),
    [*examples("tools.md", "python"), *examples("frameworks.md", "python")],
    ids=["tool-call", "structured-output", "langchain"],
)
def test_an_example_prints_what_its_guide_shows(port, code, shown):
    clients = environments.ensure(
        "langchain", "\n".join(CLIENT_PACKAGES), lambda folder: environments.install(folder, *CLIENT_PACKAGES)
    )
    assert run([clients / "bin/python", "-c", code.replace(":8000", f":{port}")]) == shown
