"""`dynamod runtime` and what `dynamod up` does with it. A script stands in for uv; tests/e2e/demo uses the real one."""

import os
import signal

import pytest

from conftest import DYNAMOD, eventually
from harness.process import Process

# Its `vllm` prints its arguments. With HANG set, the download never ends.
UV = """#!/bin/sh
for last; do :; done
case $1 in
  venv)
    mkdir -p "$last/bin"
    printf '#!/bin/sh\\n' >"$last/bin/python"
    printf '#!/bin/sh\\necho "vllm $*"\\nexec sleep 1000\\n' >"$last/bin/vllm"
    chmod +x "$last"/bin/* ;;
  pip) if [ -n "$HANG" ]; then echo $$ >"$HANG"; exec sleep 1000; fi ;;
esac
"""
POD = """
apiVersion: v1
kind: Pod
metadata: {{name: {name}}}
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - {{name: main, image: "vllm/vllm-openai:v1", args: [--model, base], resources: {{limits: {{nvidia.com/gpu: {gpus}}}}}}}
"""


@pytest.fixture(autouse=True)
def uv(tmp_path, monkeypatch):
    program = tmp_path / "bin" / "uv"
    program.parent.mkdir()
    program.write_text(UV)
    program.chmod(0o755)
    monkeypatch.setenv("PATH", f"{program.parent}:{os.environ['PATH']}")


def events_of(machine, pod):
    events = machine.get("events", f"--field-selector=involvedObject.name={pod}")["items"]
    return {event["reason"]: event["message"] for event in events}


def state_of(machine, runtime):
    [row] = [row for row in machine.dynamod("runtime", "ls").stdout.splitlines() if row.startswith(runtime)]
    return row.split("  ")[2].strip()


def test_pods_name_the_command_and_use_the_runtime_once_it_is_installed(machine):
    manifest = machine.folder / "pods.yaml"
    manifest.write_text(POD.format(name="cpu", gpus=0) + "---" + POD.format(name="gpu", gpus=1))
    machine.start("--gpus=0", "-f", manifest)
    for pod, reason in (("cpu", "RuntimeNotInstalled"), ("gpu", "NoFreeGpu")):
        eventually(lambda pod=pod, reason=reason: reason in events_of(machine, pod), reason)
        assert "`dynamod runtime install vllm`" in events_of(machine, pod)[reason]

    installed = machine.dynamod("runtime", "install", "vllm", "--device=cpu")
    assert "5.7 GB of Python packages, into " + str(machine.folder / "runtimes" / "vllm") in installed.stdout
    assert "Downloading" not in machine.dynamod("runtime", "install", "vllm", "--device=cpu").stdout
    machine.kubectl("wait", "--for=condition=Ready", "--timeout=120s", "pod/cpu")
    address = machine.get("pod", "cpu")["status"]["podIP"]
    eventually(lambda: machine.kubectl("logs", "cpu") == f"vllm serve --model base --host {address}\n", "the engine")

    machine.stop()
    machine.start("--gpus=-1")  # drops the remembered 0
    machine.kubectl("wait", "--for=condition=Ready", "--timeout=120s", "pod/gpu")


def test_an_interrupted_installation_leaves_no_process_and_no_runtime(machine):
    pid_file = machine.folder / "uv.pid"
    command = [DYNAMOD, "runtime", "install", "vllm"]
    first = Process("install", command, machine.folder / "install.txt", {"HANG": str(pid_file)})
    first.wait_until(lambda: pid_file.exists() and pid_file.read_text().endswith("\n"), 120, "download")
    for verb in ("install", "rm"):
        assert "another dynamod is changing it" in machine.dynamod("runtime", verb, "vllm").stderr

    first.signal(signal.SIGINT)
    eventually(lambda: first.exit_code is not None, "the end")
    assert first.exit_code == 1
    assert not os.path.exists(f"/proc/{int(pid_file.read_text())}")
    assert state_of(machine, "vllm") == "not installed"

    assert machine.dynamod("runtime", "install", "vllm").returncode == 0
    assert state_of(machine, "vllm") == "installed"
    assert machine.dynamod("runtime", "rm", "vllm").stdout == "runtime vllm removed\n"
    assert list((machine.folder / "runtimes").iterdir()) == []
