"""`dynamod serve` with the mock engine, and with a stand-in for vLLM. tests/e2e/demo has the real engine."""

import hashlib
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import threading
import urllib.error
import urllib.request
from pathlib import Path

import pytest

from conftest import EXAMPLES, START_SECONDS, WORKERS, Machine, eventually
from harness import tiny_model
from harness.engine_environment import GPU_VLLM
from harness.namespace import WITHOUT_USER_NAMESPACES
from harness.paths import DYNAMOD, PLAIN_VLLM, REPOSITORY
from harness.ports import free_port
from harness.process import Process

WEIGHTS = "adapter_model.safetensors"


class Served(Machine):
    def begin(self, *words, prefix=()):
        self.runs += 1
        command = [*prefix, DYNAMOD, "serve", f"--data-dir={self.data}", f"--port={self.port}", *words]
        self.process = Process("serve", command, self.folder / f"serve-{self.runs}.txt", folder=self.folder)

    def serve(self, *words, prefix=()):
        self.begin(*words, prefix=prefix)
        self.process.wait_until(lambda: "Ctrl-C stops everything" in self.printed(), START_SECONDS, "the address")

    def run(self, *words):
        command = [DYNAMOD, "serve", f"--data-dir={self.data}", f"--port={self.port}", *words]
        return subprocess.run(command, cwd=self.folder, text=True, capture_output=True, timeout=300)

    def ask(self, model, key=""):
        """The answer's text, or the status of a refusal."""
        body = json.dumps({"model": model, "messages": [{"role": "user", "content": "Hello"}]}).encode()
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {key}"}
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}/v1/chat/completions", body, headers)
        try:
            with urllib.request.urlopen(request, timeout=START_SECONDS) as answer:
                return json.load(answer)["choices"][0]["message"]["content"]
        except urllib.error.HTTPError as error:
            return str(error.code)

    def health(self):
        """The status of /health; 0 without an answer."""
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/health", timeout=START_SECONDS) as answer:
                return answer.status
        except OSError as error:
            return getattr(error, "code", 0)

    def before_engine(self, script):
        """The stand-in for vLLM first runs this shell script, in the test's folder."""
        program = self.folder / "runtimes/vllm-serve/bin/vllm"
        program.write_text(program.read_text().replace("shift\n", f"{script}\nshift\n"))

    def logs(self, *words):
        return self.dynamod("logs", "--data-dir", self.data, *words)

    def save(self, path, seed=1, rank=4):
        """Returns what the stand-in for vLLM answers with this adapter."""
        shutil.rmtree(self.folder / path, ignore_errors=True)
        tiny_model.write_adapter(self.folder / path, seed, rank)
        return f"My weights are {hashlib.sha256((self.folder / path / WEIGHTS).read_bytes()).hexdigest()[:8]}."

    def clean(self):
        if self.process and self.process.exit_code is None:
            self.stop()
        self.dynamod("down", "--data-dir", self.data)


@pytest.fixture
def served(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setenv("HF_ENDPOINT", f"http://127.0.0.1:{free_port()}")
    made = Served(tmp_path)
    yield made
    made.clean()


@pytest.fixture
def vllm_runtime(tmp_path):
    """An installed runtime whose `vllm serve` is the stand-in, and a base model in ./base."""
    runtime = tmp_path / "runtimes/vllm-serve"
    (runtime / "bin").mkdir(parents=True)
    (runtime / "bin/vllm").write_text(
        f'#!/bin/sh\nshift\nSTAND_IN_VERSION={GPU_VLLM} exec {sys.executable} {PLAIN_VLLM} "$@"\n'
    )
    (runtime / "bin/vllm").chmod(0o755)
    (runtime / "bin/python3").symlink_to(sys.executable)
    words = (REPOSITORY / "src/local/runtimes/pins/vllm-serve.txt").read_text().split()
    pins = hashlib.sha256("".join(f"{word}\n" for word in words if "==" in word).encode()).hexdigest()
    (runtime / "dynamod-runtime.json").write_text(json.dumps({"device": "cuda", "requirements": pins}))
    tiny_model.write_model(tmp_path / "base")


@pytest.mark.usefixtures("vllm_runtime")
def test_good_adapters_serve_beside_a_bad_one_without_user_namespaces(served, monkeypatch):
    small, large = served.save("adapters/small"), served.save("other", seed=2, rank=24)
    served.save("adapters/cut")
    os.truncate(served.folder / "adapters/cut" / WEIGHTS, 5000)
    monkeypatch.setenv("CUDA_VISIBLE_DEVICES", "4,6")
    served.serve(
        "base", "adapters", "Team/Large=other", "--workers=2", "--", "--seed", "$(HOME)", prefix=WITHOUT_USER_NAMESPACES
    )

    assert "Pods cannot mount volumes" in (served.data / "dynamod.log").read_text()
    assert (served.ask("small"), served.ask("Team/Large"), served.ask("cut")) == (small, large, "502")
    assert served.ask("base") == "I have no adapter."
    assert "NOT SERVED: cut: " in served.printed()
    engines = [Path(f"/proc/{pid}") for pid in served.processes()]
    engines = [engine for engine in engines if b"plain_vllm.py\0" in (engine / "cmdline").read_bytes()]
    devices = {
        word
        for engine in engines
        for word in (engine / "environ").read_text().split("\0")
        if word.startswith("CUDA_VISIBLE")
    }
    assert devices == {"CUDA_VISIBLE_DEVICES=4", "CUDA_VISIBLE_DEVICES=6"}
    assert {"--max-lora-rank=32", "$(HOME)"} <= set((engines[0] / "cmdline").read_text().split("\0"))
    [curl] = [line for line in served.printed().splitlines() if line.startswith("  curl ")]
    assert small in subprocess.check_output(curl, shell=True, text=True)
    assert "Team/Large" in served.dynamod("kubectl", "status").stdout
    assert served.stop() == 0
    served.assert_no_pod_runs()


@pytest.mark.usefixtures("vllm_runtime")
def test_watch_serves_a_checkpoint_only_when_it_is_whole(served):
    first, second = served.save("spare/1", seed=1), served.save("spare/2", seed=2)
    served.serve("base", "out", "--watch")
    shutil.copytree(served.folder / "spare/1", served.folder / "out/checkpoint-1")
    served.wait_printed("checkpoint-1: served")
    assert served.ask("checkpoint-1") == first

    # The writer gives the file its final size, and pauses. A checkpoint that is saved later passes it.
    content = (served.folder / "spare/2" / WEIGHTS).read_bytes()
    with (served.folder / "out/checkpoint-1" / WEIGHTS).open("wb", buffering=0) as weights:
        weights.truncate(len(content))
        weights.write(content[: len(content) * 3 // 4])
        shutil.copytree(served.folder / "spare/2", served.folder / "out/checkpoint-2")
        eventually(lambda: served.ask("checkpoint-2") == second, "the second checkpoint")
        assert served.printed().count("checkpoint-1: served") == 1
        assert served.ask("checkpoint-1") == first
        weights.write(content[len(content) * 3 // 4 :])
    eventually(lambda: served.ask("checkpoint-1") == second, "the new weights")

    os.truncate(served.folder / "out/checkpoint-1" / WEIGHTS, 5000)
    shutil.rmtree(served.folder / "out/checkpoint-2")
    eventually(lambda: served.ask("checkpoint-2") == "404", "the removal")
    assert "checkpoint-2: served" in served.printed()
    assert "Kept" in served.dynamod("list", "--data-dir", served.data).stdout
    assert "NOT SERVED: checkpoint-1: " in served.printed()
    assert served.ask("checkpoint-1") == second
    shutil.copytree(served.folder / "spare/2", served.folder / "out/checkpoint-2")
    eventually(lambda: served.ask("checkpoint-2") == second, "its return")


@pytest.mark.usefixtures("vllm_runtime")
def test_a_slow_start_shows_its_phase_and_is_healthy_only_when_it_serves(served):
    answer, metrics = served.save("support"), f"127.0.0.1:{free_port()}"
    served.before_engine(
        r"printf 'Loading safetensors checkpoint shards:  40%%\033[2J\n'; until [ -e go ]; do sleep 0.1; done"
    )
    served.begin("base", "support", f"--metrics-bind-address={metrics}")
    served.wait_printed("] vLLM is loading the weights, 40%\n")
    eventually(served.health, "the gateway")
    assert (served.health(), served.ask("any-alias")) == (503, "503")
    served.kubectl("patch", "deployment/base-worker", "-p", '{"spec": {"progressDeadlineSeconds": 1}}')
    eventually(lambda: "ProgressDeadlineExceeded" in str(served.get("deployment/base-worker")), "the deadline")
    [worker] = served.pods(*WORKERS).values()
    assert worker["spec"]["containers"][0]["startupProbe"]["failureThreshold"] == 2**31 - 1

    command = [DYNAMOD, "logs", "--data-dir", served.data, "engine", "-f"]
    follower = Process("logs", command, served.folder / "logs.txt")
    try:
        follower.wait_until(lambda: "40%" in follower.log.read_text(), START_SECONDS, "the engine's log")
        assert follower.log.read_text() == "engine   | Loading safetensors checkpoint shards:  40%\\x1b[2J\n"
    finally:
        assert follower.stop() == 0

    (served.folder / "go").touch()
    eventually(lambda: served.health() == 200, "health")
    assert served.ask("support") == answer
    served.wait_printed("Ctrl-C stops everything")
    assert served.printed().count("40%") == 1
    start = served.printed().partition("Serving OpenAI's API")[0].replace(str(served.folder), "")
    assert not re.search(r"(?i)\bpods?\b|deployment|container|endpoint|kube", start), start
    with urllib.request.urlopen(f"http://{metrics}/metrics") as page:
        assert b"dynamod_" in page.read()


@pytest.mark.usefixtures("vllm_runtime")
def test_a_restarting_engine_is_unhealthy_and_no_hint_needs_kubectl(served):
    answer = served.save("support")
    served.before_engine("while [ -e wait ]; do sleep 0.1; done; echo $$ >pid")
    served.serve("base", "support")
    (served.folder / "wait").touch()
    os.kill(int((served.folder / "pid").read_text()), signal.SIGKILL)
    served.wait_printed("The engine ended with exit code 137, and was started again")
    eventually(lambda: served.health() == 503, "the outage")
    eventually(lambda: "run: dynamod logs" in served.dynamod("kubectl", "status").stdout, "the hint")
    hints = served.dynamod("kubectl", "status").stdout + served.dynamod("kubectl", "why", "support").stdout
    assert not re.search(r"(?<!dynamod )kubectl ", hints), hints
    (served.folder / "wait").unlink()
    eventually(lambda: served.health() == 200, "health")
    assert served.ask("support") == answer


@pytest.mark.usefixtures("vllm_runtime")
def test_the_ready_timeout_ends_a_start_and_names_its_phase(served):
    served.before_engine("exec sleep 600")
    done = served.run("base", "--detach", "--ready-timeout=2s")
    assert done.returncode == 1
    assert "longer than --ready-timeout" in done.stderr
    assert f"dynamod logs --data-dir {served.data}" in done.stderr


@pytest.mark.usefixtures("vllm_runtime")
def test_a_crash_shows_its_cause_and_its_log_outlasts_the_run(served):
    served.before_engine("echo 'ValueError: no memory'; seq 100; echo 'RuntimeError: See root cause above.'; exit 1")
    done = served.run("base")
    assert done.returncode == 1
    assert "the engine keeps crashing:\n    ValueError: no memory" in done.stderr
    assert served.logs("engine").stdout.count("engine   | ValueError: no memory\n") == 2
    assert served.logs("engine", "--tail=1").stdout == "engine   | RuntimeError: See root cause above.\n" * 2
    assert {line.split()[0] for line in served.logs().stdout.splitlines()} >= {"operator", "engine"}
    assert "there is no log of motor; there are: " in served.logs("motor").stderr
    assert "has no logs" in served.dynamod("logs", "--data-dir", served.folder).stderr


@pytest.mark.usefixtures("vllm_runtime")
def test_without_a_hub_the_engine_uses_the_cached_base_model(served, monkeypatch):
    repository = served.folder / "hub/models--org--base"
    shutil.copytree(served.folder / "base", repository / "snapshots/c0ffee")
    (repository / "snapshots/c0ffee/model.safetensors").touch()
    (repository / "refs").mkdir()
    (repository / "refs/main").write_text("c0ffee")
    monkeypatch.setenv("HF_HUB_CACHE", str(served.folder / "hub"))
    monkeypatch.delenv("HF_HUB_OFFLINE", raising=False)
    served.before_engine('[ "$HF_HUB_OFFLINE" = 1 ] || exit 1')
    served.serve("org/base")
    assert served.ask("org/base") == "I have no adapter."


@pytest.mark.usefixtures("vllm_runtime")
def test_a_refused_checkpoint_is_reported_until_a_good_one_comes(served):
    old = served.save("out/old")
    served.serve("base", "out", "--watch")
    served.save("spare")
    os.truncate(served.folder / "spare" / WEIGHTS, 5000)
    for name in ("old", "new"):
        shutil.copytree(served.folder / "spare", served.folder / "out" / name, dirs_exist_ok=True)
        eventually(lambda name=name: "was cut" in served.dynamod("kubectl", "why", name).stdout, "the refusal")
    assert served.dynamod("kubectl", "status").stdout.count("checkpoint was refused") == 2
    assert served.dynamod("status", "--data-dir", served.data).stdout.count("checkpoint was refused") == 2
    assert (served.ask("old"), served.ask("new"), served.health()) == (old, "502", 200)

    answers = served.save("out/old"), served.save("out/new", seed=2)  # the first has the weights that serve
    for name in ("old", "new"):
        served.wait_printed(f"{name}: served")
    assert (served.ask("old"), served.ask("new")) == answers
    assert "Nothing needs attention" in served.dynamod("kubectl", "status").stdout
    assert len(served.printed().partition("Ctrl-C stops everything")[2].strip().splitlines()) == 4


@pytest.mark.usefixtures("vllm_runtime")
def test_watch_serves_new_weights_while_the_trainer_never_pauses_for_a_second(served):
    served.save("out/policy")
    served.serve("base", "out", "--watch")
    saved, seen, is_done = {served.ask("policy")}, set(), threading.Event()

    def train():
        while not is_done.wait(0.2):
            saved.add(served.save("spare", seed=len(saved) + 1))
            shutil.copytree(served.folder / "spare", served.folder / "out/policy", dirs_exist_ok=True)

    trainer = threading.Thread(target=train)
    trainer.start()
    try:
        eventually(lambda: seen.add(served.ask("policy")) or len(seen) > 3, "three updates")
    finally:
        is_done.set()
        trainer.join()
    assert seen <= saved
    last = served.save("out/policy", seed=0)
    eventually(lambda: served.ask("policy") == last, "the last save")


def test_keys_detach_and_a_restart_after_a_kill(served):
    (served.folder / "keys").write_text("sesame\n")
    served.serve("org/base", EXAMPLES / "adapters", "--engine=mock", "--api-keys-file=keys")
    assert served.ask("robot") == "401"
    assert "adapter robot" in served.ask("robot", "sesame")
    assert "sesame" not in served.printed()
    assert "another `dynamod serve`" in served.run("org/base", "--engine=mock").stderr

    served.process.signal(signal.SIGKILL)
    eventually(lambda: served.process.exit_code is not None, "the end")
    done = served.run("org/other", EXAMPLES / "adapters/pirate", "--engine=mock", "--detach")
    assert done.returncode == 0, done.stdout + done.stderr
    assert "adapter pirate" in served.ask("pirate")
    assert served.ask("robot") == "404"


def test_a_running_engine_is_used_and_left_as_it_was(served):
    answer, port = served.save("support"), free_port()
    command = [sys.executable, PLAIN_VLLM, "org/base", "--enable-lora", "--host", "127.0.0.1", "--port", port]
    engine = Process("vllm", command, served.folder / "vllm.txt", {"VLLM_ALLOW_RUNTIME_LORA_UPDATING": "True"})
    try:
        eventually(
            lambda: "does not answer" not in served.run(f"--engine-url=localhost:{port}", "--dry-run").stderr,
            "the engine",
        )
        served.serve(f"--engine-url=http://127.0.0.1:{port}/v1", "support")
        assert served.ask("support") == answer
        assert (served.data / "cache").stat().st_mode & 0o777 == 0o755
        assert "ok       support" in served.run(f"--engine-url=localhost:{port}", "support", "--dry-run").stderr
        assert served.stop() == 0
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/v1/models") as models:
            assert [model["id"] for model in json.load(models)["data"]] == ["org/base"]
    finally:
        engine.stop()


def test_the_manifests_of_a_dry_run_are_admitted(served):
    served.save("support", rank=48)
    done = served.run("Qwen/Qwen3-0.6B", "support", "--dry-run", "-o", "yaml", "--", "-tp", "2")
    assert done.returncode == 0, done.stderr
    assert "dynamod push" in done.stderr
    assert "--max-lora-rank=64" in done.stdout
    assert not served.data.exists()
    (served.folder / "all.yaml").write_text(done.stdout)
    served.start()
    assert served.kubectl("apply", "--dry-run=server", "-f", served.folder / "all.yaml").count(" created") == 2


@pytest.mark.parametrize(
    ("words", "status", "advice"),
    [
        ([], 2, "BASE is required"),
        (["o/m", "--", "--port", "1"], 2, "write it before the --"),
        (["Qwen3"], 1, "neither a directory nor a name on the hub"),
        ([EXAMPLES / "mock"], 1, "The first argument is the base model"),
        ([EXAMPLES / "adapters/hello"], 1, "which this machine lacks. Name the base model first"),
        (["o/m"], 1, "name a mirror in HF_ENDPOINT"),
        (["o/m", "--engine=mock", "acme/support"], 1, "hf://ORG/NAME"),
        (["o/m", "--engine=mock", "--host=0.0.0.0"], 2, "--allow-anonymous"),
        (["o/m", "--engine=mock", "--api-keys-file=/dev/null"], 1, "--api-keys-file"),
        (["o/m", "--engine=mock", f"--data-dir={EXAMPLES}"], 1, "holds other files"),
    ],
)
def test_a_mistake_ends_it_before_anything_starts(served, words, status, advice):
    done = served.run(*words)
    assert done.returncode == status
    assert advice in done.stdout + done.stderr
    assert "KUBECONFIG" not in done.stdout


def test_a_port_in_use_is_named(served):
    with socket.create_server(("127.0.0.1", served.port)):
        assert "choose another --host or --port" in served.run("o/m", "--engine=mock").stderr


def test_the_engines_key_is_required_of_clients(served, monkeypatch):
    monkeypatch.setenv("VLLM_API_KEY", "sesame")
    assert "add --api-keys-file" in served.run("org/base", "--engine=mock", "--publish-from=.").stderr
    served.data.mkdir(mode=0o755)
    served.serve("org/base", EXAMPLES / "adapters/robot", "--engine=mock")
    assert served.ask("robot") == "401"
    assert "adapter robot" in served.ask("robot", "sesame")
    assert (served.data / "cache").stat().st_mode & 0o777 == 0o700


def test_without_keys_it_refuses_web_pages_and_keeps_the_trainers_port_on_loopback(served):
    def status(**headers):
        try:
            return urllib.request.urlopen(urllib.request.Request(url, headers=headers), timeout=START_SECONDS).status
        except urllib.error.HTTPError as error:
            return error.code

    def listens(host):
        with socket.socket() as probe:
            return probe.connect_ex((host, trainer_port)) == 0

    url, trainer_port = f"http://127.0.0.1:{served.port}/v1/models", free_port()
    for host, trainer_host, foreign_host_status in (("127.0.0.1", "0.0.0.0:", 403), ("0.0.0.0", "", 200)):
        flags = (
            f"--host={host}",
            "--allow-anonymous",
            "--publish-from=.",
            f"--trainer-port={trainer_host}{trainer_port}",
        )
        served.serve("org/base", "--engine=mock", *flags)
        assert status(Origin="http://localhost:3000", Host="host.docker.internal") == 200
        assert status(Origin="https://page.example") == 403
        assert status(Host="page.example") == foreign_host_status
        assert listens("127.0.0.1")
        assert listens("127.0.0.2") == bool(trainer_host)
        served.stop()


def test_a_dry_run_takes_the_rank_from_an_archive_and_from_the_config(served):
    served.save("large", rank=48)
    served.save("resized")
    archive = shutil.make_archive(served.folder / "large", "gztar", served.folder / "large")
    config = served.folder / "resized/adapter_config.json"
    config.write_text(json.dumps(json.loads(config.read_text()) | {"r": 64, "rank_pattern": {".*": 4}}))
    for adapter in (archive, "resized"):
        done = served.run("o/m", adapter, "--dry-run", "-o", "yaml")
        assert "--max-lora-rank=64" in done.stdout, done.stderr
