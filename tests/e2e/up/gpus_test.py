"""What `serve`, `up` and `runtime install` make of a machine's GPUs. Scripts stand in for nvidia-smi, uv and vLLM."""

import json
import os

import pytest

from conftest import DYNAMOD, eventually
from harness import tiny_model
from harness.process import Process

NVIDIA_SMI = """#!/bin/sh
for n in 0 1 2; do echo "$n, GPU-$n$n, ${DRIVER:-580.95.05}, 23034, NVIDIA L4, 8.9, [N/A]"; done
"""
UV = """#!/bin/sh
for last; do :; done
[ "$1" = venv ] || exit 0
mkdir -p "$last/bin"
printf '#!/bin/sh\\n' >"$last/bin/python"
chmod +x "$last/bin/python"
ln -s "$(dirname "$0")/engine" "$last/bin/vllm"
"""
# As in vLLM, long tracebacks follow the cause. The second start never ends.
CRASHING_ENGINE = """#!/bin/sh
[ -e crashed ] && exec sleep 1000
touch crashed
echo '(EngineCore pid=7) ValueError: No available memory for the cache blocks.'
seq -f '(APIServer pid=1)   File "vllm/v1/engine/utils.py", line %g, in launch_core_engines' 300
echo '(APIServer pid=1) RuntimeError: Engine core initialization failed. See root cause above.'
exit 1
"""
POD = """
apiVersion: v1
kind: Pod
metadata: {name: gpu}
spec:
  restartPolicy: Never
  containers:
    - {name: main, image: x, command: [printenv, CUDA_VISIBLE_DEVICES], resources: {limits: {nvidia.com/gpu: 3}}}
"""


@pytest.fixture(autouse=True)
def programs(tmp_path, monkeypatch):
    (tmp_path / "bin").mkdir()
    for name, text in {"nvidia-smi": NVIDIA_SMI, "uv": UV, "engine": CRASHING_ENGINE}.items():
        (tmp_path / "bin" / name).write_text(text)
        (tmp_path / "bin" / name).chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path / 'bin'}:{os.environ['PATH']}")
    monkeypatch.setenv("CC", "true")
    monkeypatch.delenv("CUDA_VISIBLE_DEVICES", raising=False)


def test_nothing_is_downloaded_for_gpus_that_cannot_run_it(machine, monkeypatch):
    monkeypatch.setenv("DRIVER", "550.127.05")
    monkeypatch.setenv("CC", "no-such-compiler")
    refused = machine.dynamod("runtime", "install", "vllm")
    assert refused.returncode == 1
    assert "needs 580 or newer" in refused.stderr
    assert "C compiler" in refused.stderr
    assert "Downloading" not in refused.stdout


def test_a_runtime_for_cpus_is_named_once_a_gpu_is_visible(machine, monkeypatch):
    monkeypatch.setenv("CUDA_VISIBLE_DEVICES", "-1")
    assert 'on the CPU: CUDA_VISIBLE_DEVICES="-1"' in machine.dynamod("runtime", "install", "vllm").stdout

    monkeypatch.setenv("CUDA_VISIBLE_DEVICES", "2,GPU-1")
    (machine.folder / "pod.yaml").write_text(POD)
    machine.start("--gpus=3", "-f", machine.folder / "pod.yaml")
    assert "does not use the GPU, NVIDIA L4 (24.2 GB) and 1 more" in machine.printed()
    eventually(lambda: machine.get("pod", "gpu")["status"]["phase"] == "Succeeded", "the pod")
    assert machine.kubectl("logs", "gpu") == "2,GPU-11,5\n"  # the virtual one is not the hidden GPU 0


def test_serve_takes_the_gpu_and_shows_the_cause_of_the_first_crash(machine):
    tiny_model.write_model(machine.folder / "base")
    command = [DYNAMOD, "serve", "base", f"--data-dir={machine.data}", f"--port={machine.port}"]
    serve = Process("serve", command, machine.folder / "serve.txt", folder=machine.folder)
    report = "started again:\n  (EngineCore pid=7) ValueError: No available memory"
    try:
        serve.wait_until(lambda: report in (machine.folder / "serve.txt").read_text(), 120, "the cause")
    finally:
        serve.stop()
    marker = machine.folder / "runtimes/vllm-serve/dynamod-runtime.json"
    assert json.loads(marker.read_text())["device"] == "cuda"
    assert not (machine.folder / "runtimes/vllm").exists()
