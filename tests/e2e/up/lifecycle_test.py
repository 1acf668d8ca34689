"""From one `dynamod up` to the next: remembered flags, stored objects, kill -9, and a second user."""

import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

import pytest

from conftest import DYNAMOD, EXAMPLES, QUICKSTART, eventually


@pytest.fixture
def run(machine):
    """Runs a command on the machine's data directory, and stops what is left at the end."""
    yield lambda verb, *flags: machine.dynamod(verb, f"--data-dir={machine.data}", *flags)
    machine.dynamod("down", f"--data-dir={machine.data}")


def write_pod(machine, name, script, restart="Always", **container):
    main = {"name": "main", "image": "any", "command": ["sh", "-c", script], **container}
    spec = {"restartPolicy": restart, "containers": [main]}
    path = machine.folder / f"{name}.json"
    path.write_text(json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}))
    return path


def kill_up(machine):
    machine.process.signal(signal.SIGKILL)
    eventually(lambda: machine.process.exit_code is not None, "killed")
    machine.process = None


def test_a_plain_up_brings_back_what_down_stopped(machine, run):
    first = run("up", f"--port={machine.port}", *QUICKSTART, "--exit-when-ready")
    assert first.returncode == 0, first.stdout + first.stderr
    assert not re.findall(r"level=error.*|.*does not serve.*", (machine.data / "dynamod.log").read_text())

    second = run("up", "--detach")
    assert second.returncode == 0, second.stdout + second.stderr
    assert f"flags: --port {machine.port} --image-map {EXAMPLES}/mock/images.yaml --gpus 4\n" in second.stdout
    assert machine.get("dynamomodel", "my-lora")["status"]["readyEndpoints"] == 2
    run("down")
    machine.assert_no_pod_runs()


def test_a_remembered_flag_that_fails_says_how_to_drop_it(machine, run):
    images = machine.folder / "images.yaml"
    images.write_text("images: []")
    assert run("up", f"--port={machine.port}", f"--image-map={images}", "--exit-when-ready").returncode == 0
    assert run("up", "--image-map=misspelt", "--exit-when-ready").returncode == 1
    images.unlink()
    refused = run("up", "--exit-when-ready").stderr
    assert f"--image-map {images}" in refused
    assert "--forget-flags" in refused
    assert run("up", f"--port={machine.port}", "--forget-flags", "--exit-when-ready").returncode == 0
    assert "imageMap" not in json.loads((machine.data / "flags.json").read_text())


def test_detach_fails_for_a_stored_object_that_is_not_ready(machine, run):
    pod = write_pod(machine, "never", "exec sleep 1000", readinessProbe={"exec": {"command": ["false"]}})
    machine.start("-f", str(pod))
    eventually(lambda: "pod/never applied" in machine.printed(), "applied")
    machine.stop()
    done = run("up", "--detach", "--ready-timeout=200ms")
    assert done.returncode == 1
    assert "not everything was ready within --ready-timeout" in done.stderr


def test_a_detached_server_outlives_the_reader_of_its_output(machine, run):
    flags = (f"--data-dir={machine.data}", f"--port={machine.port}", *QUICKSTART)
    done = machine.execute("bash", "-o", "pipefail", "-c", '"$@" 2>&1 | true', "-", DYNAMOD, "up", "--detach", *flags)
    assert done.returncode == 0
    assert machine.get("dynamomodel", "my-lora")["status"]["readyEndpoints"] == 2


def test_status_and_down_find_the_pods_of_a_killed_up(machine, run):
    pod = write_pod(machine, "polite", f"trap 'touch {machine.folder}/term; exit' TERM; echo up; sleep 1000 & wait")
    machine.start("-f", str(pod))
    eventually(lambda: "pod/polite: ready" in machine.printed() and machine.kubectl("logs", "polite"), "it runs")
    kill_up(machine)

    status = run("status")
    assert status.returncode == 1
    assert "dynamo-system/polite (running containers: 1)" in status.stdout
    assert "`dynamod down` stops them" in status.stderr
    assert run("down").returncode == 0
    assert (machine.folder / "term").exists()
    eventually(lambda: machine.processes() == [], "no supervisor is left")
    assert "nothing runs" in run("status").stderr


def test_a_supervisor_exits_with_its_containers_or_its_directory(machine, run):
    brief = write_pod(machine, "brief", f"until [ -e {machine.folder}/go ]; do sleep 0.05; done", restart="Never")
    machine.start("-f", str(brief), "-f", str(write_pod(machine, "lost", "exec sleep 1000")))
    eventually(lambda: all(f"pod/{name}: ready" in machine.printed() for name in ("brief", "lost")), "both run")
    uids = [machine.get("pod", name)["metadata"]["uid"] for name in ("brief", "lost")]
    kill_up(machine)

    (machine.folder / "go").touch()
    shutil.rmtree(machine.data / "node" / "pods" / uids[1])
    eventually(lambda: not any(machine.processes(uid) for uid in uids), "both supervisors have exited")
    machine.start()
    assert machine.get("pod", "brief")["status"]["phase"] == "Succeeded"


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can act as two other users")
@pytest.mark.costly
def test_two_users_run_the_quick_start_at_once():
    users = (60001, 60002)
    with tempfile.TemporaryDirectory() as directory:
        shared = Path(directory)
        shared.chmod(0o1777)
        program = shutil.copy(DYNAMOD, shared / "dynamod-linux-amd64")  # pods must still find `dynamod`
        shutil.copytree(EXAMPLES / "mock", shared / "mock")
        shutil.copytree(EXAMPLES / "quickstart", shared / "quickstart")
        with (shared / "mock" / "images.yaml").open("a") as images:
            images.write(f"      TMPDIR: {shared}\n")

        def run_as(user, *words):
            home = shared / str(user)
            environment = {
                "HOME": home,
                "PATH": "/usr/bin:/bin",
                "KUBECONFIG": home / ".local/state/dynamod/kubeconfig",
            }
            return subprocess.run(
                [program, *words],
                user=user,
                group=user,
                extra_groups=[],
                cwd=shared,
                env=environment,
                text=True,
                capture_output=True,
                timeout=300,
            )

        try:
            for user in users:
                flags = ["--gpus=4", "--image-map=mock/images.yaml", "-f", "mock/store.yaml,quickstart"]
                done = run_as(user, "up", "--detach", "--ready-timeout=2m", *flags)
                assert done.returncode == 0, done.stdout + done.stderr
            for user in users:
                assert "mock answer" in run_as(user, "ask", "my-lora", "Hello").stdout
            foreign = run_as(users[1], "down", f"--data-dir={shared}/{users[0]}/.local/state/dynamod")
            assert "Permission denied" in foreign.stderr
        finally:
            for user in users:
                run_as(user, "down")
