"""What people do with kubectl every day, beside the documentation page. All of it on one machine, at once."""

import subprocess

import pytest
from conftest import START_SECONDS, Machine, eventually

from harness.paths import PROGRAMS

_LIMIT = f"--timeout={START_SECONDS}s"
_DATABASE = """
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers:
      - name: main
        image: busybox
        command: [sh, -c, "echo once more >> /data/starts; exec sleep 86400"]
        volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
"""


@pytest.fixture(scope="module")
def machine(tmp_path_factory):
    made = Machine(tmp_path_factory.mktemp("daily"))
    made.start()
    try:
        yield made
    finally:
        made.clean()


def kubectl(machine, *words, given: str = "") -> subprocess.CompletedProcess:
    return subprocess.run([PROGRAMS / "kubectl", *words], env=machine.environment(), input=given, text=True,
                          capture_output=True, timeout=300)


def test_a_command_gets_what_is_piped_to_it(machine):
    done = kubectl(machine, "run", "upper", "-i", "--rm", "--restart=Never", "--image=busybox", "--", "tr", "a-z", "A-Z",
                   given="good morning\n")
    assert done.returncode == 0, done.stderr
    assert "GOOD MORNING" in done.stdout


def test_a_running_pod_is_debugged(machine):
    machine.kubectl("run", "web", "--image=busybox", "--", "sleep", "86400")
    machine.kubectl("wait", "--for=condition=Ready", _LIMIT, "pod/web")
    machine.kubectl("debug", "web", "--image=busybox", "--container=look", "--", "sh", "-c", "echo looked")
    eventually(lambda: kubectl(machine, "logs", "web", "-c", "look").stdout == "looked\n", "the debugger has run")
    status = machine.get("pod", "web")["status"]
    assert status["phase"] == "Running" and status["containerStatuses"][0]["restartCount"] == 0


def test_a_stateful_set_keeps_its_files(machine):
    done = kubectl(machine, "apply", "-f", "-", given=_DATABASE)
    assert done.returncode == 0, done.stderr
    machine.kubectl("rollout", "status", _LIMIT, "statefulset/db")
    machine.kubectl("delete", "pod", "db-0", "--now")
    eventually(lambda: kubectl(machine, "exec", "db-0", "--", "cat", "/data/starts").stdout.count("\n") == 2, "both starts")


def test_a_node_is_not_drained_of_what_nobody_would_make_again(machine):
    machine.kubectl("run", "alone", "--image=busybox", "--", "sleep", "86400")
    node, = machine.get("nodes")["items"]
    done = kubectl(machine, "drain", node["metadata"]["name"])
    assert done.returncode == 1 and "declare no controller" in done.stderr
    machine.kubectl("uncordon", node["metadata"]["name"])
