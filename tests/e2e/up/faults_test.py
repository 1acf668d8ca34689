"""What kubectl shows of pods that go wrong, and of what people do to them. All of them run on one machine, at once."""

import re
import sys
from pathlib import Path

import pytest
from conftest import START_SECONDS, Machine, eventually

_FAULTS = Path(__file__).parent / "testdata" / "faults.yaml"
_LIMIT = f"--timeout={START_SECONDS}s"


@pytest.fixture(scope="module")
def machine(tmp_path_factory):
    made = Machine(tmp_path_factory.mktemp("faults"))
    made.start("--gpus=2")
    try:
        made.kubectl("apply", "-f", _FAULTS)
        yield made
    finally:
        made.clean()


def wait_until_described(machine, pod: str, pattern: str) -> None:
    """`kubectl describe`, its columns one space apart."""
    def described():
        return " ".join(machine.kubectl("describe", "pod", pod).split())

    eventually(lambda: re.search(pattern, described()), f"{pod}: {pattern}")


def wait_for_phase(machine, pod: str, phase: str) -> None:
    machine.kubectl("wait", f"--for=jsonpath={{.status.phase}}={phase}", _LIMIT, f"pod/{pod}")


def delete(machine, pod: str) -> None:
    uid = machine.get("pod", pod)["metadata"]["uid"]
    machine.kubectl("delete", "pod", pod, _LIMIT)
    eventually(lambda: machine.processes(uid) == [], f"no process of {pod} is left")


def test_a_command_that_exits_is_restarted_ever_later(machine):
    wait_until_described(machine, "exits", "Reason: CrashLoopBackOff .*Exit Code: 3 .*Restart Count: [1-9]")


def test_a_command_that_does_not_exist_is_named(machine):
    wait_until_described(machine, "misspelt", r'exec: "pyhton3": executable file not found in \$PATH')


def test_more_gpus_than_there_are(machine):
    machine.kubectl("wait", "--for=condition=PodScheduled=False", _LIMIT, "pod/greedy")
    condition, = machine.get("pod", "greedy")["status"]["conditions"]
    assert condition["reason"] == "Unschedulable"
    assert condition["message"].startswith("0/1 nodes are available: 1 Insufficient nvidia.com/gpu.")


def test_a_port_that_is_taken(machine):
    server = [sys.executable, "-m", "http.server", "--bind", "127.0.0.1", machine.port]
    machine.kubectl("run", "late", "--image=busybox", "--command", "--", *server)
    wait_until_described(machine, "late", "PortTaken .*Container late found its port taken")


def test_a_process_deaf_to_sigterm_is_killed(machine):
    machine.kubectl("wait", "--for=condition=Ready", _LIMIT, "pod/deaf")
    eventually(lambda: "deaf" in machine.kubectl("logs", "deaf"), "it no longer hears")
    assert machine.processes(machine.get("pod", "deaf")["metadata"]["uid"])
    delete(machine, "deaf")


def test_a_process_in_a_session_of_its_own_goes_with_its_pod(machine):
    wait_for_phase(machine, "forks", "Succeeded")
    assert machine.kubectl("logs", "forks") == "forked\n"
    delete(machine, "forks")


def test_a_command_run_once(machine):
    machine.kubectl("run", "greets", "--image=busybox", "--restart=Never", "--", "echo", "good morning")
    wait_for_phase(machine, "greets", "Succeeded")
    assert machine.kubectl("logs", "greets") == "good morning\n"


def test_a_deployment_goes_to_a_new_image_and_back(machine):
    def images():
        return {pod["spec"]["containers"][0]["image"] for pod in machine.pods("-l", "app=web").values()}

    machine.kubectl("create", "deployment", "web", "--image=busybox:1", "--replicas=2", "--", "sleep", "86400")
    machine.kubectl("wait", "--for=condition=Available", _LIMIT, "deployment/web")
    machine.kubectl("set", "image", "deployment/web", "busybox=busybox:2")
    machine.kubectl("rollout", "status", _LIMIT, "deployment/web")
    eventually(lambda: images() == {"busybox:2"}, "the new image")
    machine.kubectl("rollout", "undo", "deployment/web")
    machine.kubectl("rollout", "status", _LIMIT, "deployment/web")
    eventually(lambda: images() == {"busybox:1"}, "the old image")
    machine.kubectl("scale", "--replicas=0", "deployment/web")
    eventually(lambda: images() == set(), "no pods")


def test_of_a_long_log_the_last_line_is_at_hand(machine):
    wait_for_phase(machine, "talks", "Succeeded")
    assert machine.kubectl("logs", "talks", "--tail=1") == "the last line\n"
    delete(machine, "talks")  # and its files


def test_a_volume_over_its_limit_ends_its_pod(machine):
    wait_for_phase(machine, "overflows", "Failed")
    wait_until_described(machine, "overflows", 'Reason: Evicted .*EmptyDir volume "scratch" exceeds the limit "1Mi"')
