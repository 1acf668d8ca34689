"""The quick start, and what people do next."""

import signal
import subprocess

from conftest import QUICKSTART, START_SECONDS, WORKERS, eventually

from harness.paths import DYNAMOD


def start_quickstart(machine) -> None:
    machine.start(*QUICKSTART)
    eventually(lambda: "dynamomodel/my-lora applied" in machine.printed(), "applied")
    machine.kubectl("wait", "--for=condition=EndpointsReady", f"--timeout={START_SECONDS}s", "dynamomodel/my-lora")


def test_a_check_ends_with_the_table_of_the_page(machine):
    done = subprocess.run([DYNAMOD, "up", f"--data-dir={machine.data}", f"--port={machine.port}", *QUICKSTART,
                           "--exit-when-ready"], text=True, capture_output=True, timeout=300)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "NAME      TOTAL   READY   AGE\nmy-lora   2       2 " in done.stdout
    assert "dynamomodel/my-lora: ready, 2 of 2 endpoints ready" in done.stdout


def test_the_commands_of_the_page(machine):
    start_quickstart(machine)
    assert machine.kubectl("get", "dynamomodel", "my-lora").splitlines()[1].split()[:3] == ["my-lora", "2", "2"]
    pods = machine.pods(*WORKERS)
    assert len(pods) == 2
    for name in pods:
        assert "my-custom-lora" in machine.kubectl("logs", name)
    log = machine.kubectl("logs", "-n", "dynamo-system", "deployment/dynamo-operator-controller-manager")
    assert "Successfully reconciled" in log
    found = machine.kubectl("get", "dynamographdeployment.v1alpha1.nvidia.com", "my-deployment", "-o", "yaml")
    assert "modelRef:\n        name: Qwen/Qwen3-0.6B" in found
    machine.kubectl("delete", "dynamomodel", "my-lora")
    assert machine.get("dynamomodel")["items"] == []


def test_a_rollout_takes_the_adapter_along(machine):
    start_quickstart(machine)
    before = set(machine.pods(*WORKERS))
    machine.kubectl("rollout", "restart", "deployment/my-deployment-worker")
    machine.kubectl("rollout", "status", "deployment/my-deployment-worker", f"--timeout={START_SECONDS}s")
    eventually(lambda: not before & set(machine.pods(*WORKERS)), "the old pods are gone")
    eventually(lambda: machine.get("dynamomodel", "my-lora")["status"]["readyEndpoints"] == 2, "loaded on the new pods")
    scale = '{"spec":{"services":{"Worker":{"replicas":1}}}}'
    machine.kubectl("patch", "dynamographdeployment.v1alpha1.nvidia.com", "my-deployment", "--type=merge", "-p", scale)
    eventually(lambda: len(machine.pods(*WORKERS)) == 1, "scaled by the graph")
    eventually(lambda: machine.get("dynamomodel", "my-lora")["status"]["totalEndpoints"] == 1, "the model knows")


def test_killed_and_started_again_it_finds_its_pods(machine):
    start_quickstart(machine)

    def containers():
        return {name: (pod["metadata"]["uid"], pod["status"]["containerStatuses"][0]["containerID"],
                       pod["status"]["containerStatuses"][0]["restartCount"])
                for name, pod in machine.pods(*WORKERS).items()}

    def loads():
        return [machine.kubectl("logs", name).count("Loaded") for name in containers()]

    known, loaded = containers(), loads()
    machine.process.signal(signal.SIGKILL)
    eventually(lambda: machine.process.exit_code is not None, "killed")
    machine.start()
    eventually(lambda: machine.get("dynamomodel", "my-lora")["status"]["readyEndpoints"] == 2, "ready again")
    assert containers() == known
    assert loads() == loaded


def test_nothing_is_left_behind(machine):
    start_quickstart(machine)
    assert machine.stop() == 0
    eventually(lambda: machine.processes() == [], "every process has ended")


def test_in_the_background(machine):
    command = [str(DYNAMOD), "up", f"--data-dir={machine.data}", f"--port={machine.port}", *QUICKSTART, "--detach"]
    done = subprocess.run(command, text=True, capture_output=True, timeout=300)
    assert done.returncode == 0, done.stdout + done.stderr
    status = subprocess.run([DYNAMOD, "status", f"--data-dir={machine.data}"], text=True, capture_output=True, timeout=60)
    assert "my-custom-lora" in status.stdout, status.stdout + status.stderr
    down = subprocess.run([DYNAMOD, "down", f"--data-dir={machine.data}"], text=True, capture_output=True, timeout=300)
    assert down.returncode == 0 and "stopped" in down.stdout, down.stdout + down.stderr
    again = subprocess.run([DYNAMOD, "status", f"--data-dir={machine.data}"], text=True, capture_output=True, timeout=60)
    assert again.returncode == 1 and "nothing runs" in again.stderr
