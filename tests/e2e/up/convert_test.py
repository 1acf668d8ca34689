"""The converted copies that `dynamod serve` hands to vLLM on a GPU. Scripts stand in for nvidia-smi and vLLM."""

import hashlib
import json
import os
import signal

import pytest

from conftest import command_line, eventually
from serve_test import WEIGHTS, served, vllm_runtime  # noqa: F401 (these two are fixtures)

pytestmark = pytest.mark.usefixtures("vllm_runtime", "gpu")


@pytest.fixture
def gpu(tmp_path, monkeypatch):
    program = tmp_path / "bin/nvidia-smi"
    program.parent.mkdir()
    program.write_text("#!/bin/sh\necho '0, GPU-0, 580.95.05, 23034, NVIDIA L4, 8.9, [N/A], 23000'\n")
    program.chmod(0o755)
    monkeypatch.setenv("PATH", f"{program.parent}:{os.environ['PATH']}")
    monkeypatch.setenv("CC", "true")
    monkeypatch.delenv("CUDA_VISIBLE_DEVICES", raising=False)


def edit(path, **fields):
    path.write_text(json.dumps(json.loads(path.read_text()) | fields))


def copies(instance):
    """Returns what the stand-in for vLLM answers with each copy."""
    files = instance.data.glob(f"serve/cache/holds/*/converted-1/*/bfloat16/{WEIGHTS}")
    return {f"My weights are {hashlib.sha256(file.read_bytes()).hexdigest()[:8]}." for file in files}


def agents(instance):
    return [pid for pid in instance.processes() if b"\0agent\0" in command_line(pid)]


def test_plain_adapters_are_converted_and_outlast_the_agent_but_not_the_engine(served):  # noqa: F811
    edit(served.folder / "base/config.json", torch_dtype="bfloat16")
    served.save("kept"), served.save("own/legal", seed=2)
    unusual = served.save("unusual", seed=3)
    edit(served.folder / "unusual/adapter_config.json", use_rslora=True)
    served.serve("base", "kept", "unusual", "--adapters-from=my/=own", "--", "--max-lora-rank=8")
    answers = {name: served.ask(name) for name in ("kept", "my/legal")}
    assert (len(copies(served)), copies(served)) == (2, set(answers.values()))
    assert served.ask("unusual") == unusual

    killed = max(agents(served))
    os.kill(killed, signal.SIGKILL)
    eventually(lambda: max(agents(served), default=0) > killed, "the agent's restart")
    eventually(lambda: {name: served.ask(name) for name in answers} == answers, "the same answers")
    assert served.stop() == 0
    assert copies(served) == set()


def test_nothing_is_converted_if_the_type_is_not_certain(served, monkeypatch):  # noqa: F811
    monkeypatch.setenv("DYNAMOD_LORA_DTYPE", "bfloat16")
    original = served.save("kept")
    served.serve("base", "kept", "--", "--max-lora-rank=8")
    assert (served.ask("kept"), copies(served)) == (original, set())
