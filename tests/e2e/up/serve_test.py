"""`dynamod serve` with the mock engine, and with a stand-in for vLLM. tests/e2e/demo has the real engine."""

import hashlib
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import urllib.error
import urllib.request
from pathlib import Path

import pytest

from conftest import EXAMPLES, START_SECONDS, Machine, eventually
from harness import tiny_model
from harness.namespace import WITHOUT_USER_NAMESPACES
from harness.paths import DYNAMOD, PLAIN_VLLM, REPOSITORY
from harness.ports import free_port
from harness.process import Process

WEIGHTS = "adapter_model.safetensors"


class Served(Machine):
    def serve(self, *words, prefix=()):
        self.runs += 1
        command = [*prefix, DYNAMOD, "serve", f"--data-dir={self.data}", f"--port={self.port}", *words]
        self.process = Process("serve", command, self.folder / f"serve-{self.runs}.txt", folder=self.folder)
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

    def save(self, path, seed=1, rank=4):
        """Returns what the stand-in for vLLM answers with this adapter."""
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
    runtime = tmp_path / "runtimes/vllm"
    (runtime / "bin").mkdir(parents=True)
    (runtime / "bin/vllm").write_text(f'#!/bin/sh\nshift\nexec {sys.executable} {PLAIN_VLLM} "$@"\n')
    (runtime / "bin/vllm").chmod(0o755)
    (runtime / "bin/python3").symlink_to(sys.executable)
    pins = hashlib.sha256((REPOSITORY / "src/local/runtimes/pins/vllm-cuda.txt").read_bytes()).hexdigest()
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
    assert "team-large" in served.dynamod("kubectl", "status").stdout
    assert served.stop() == 0
    served.assert_no_pod_runs()


@pytest.mark.usefixtures("vllm_runtime")
def test_watch_serves_a_checkpoint_only_when_it_is_whole(served):
    first, second = served.save("spare/1", seed=1), served.save("spare/2", seed=2)
    served.serve("base", "out", "--watch")
    shutil.copytree(served.folder / "spare/1", served.folder / "out/checkpoint-1")
    eventually(lambda: served.ask("checkpoint-1") == first, "the first checkpoint")

    # The writer gives the file its final size, and pauses. A checkpoint that is saved later passes it.
    content = (served.folder / "spare/2" / WEIGHTS).read_bytes()
    with (served.folder / "out/checkpoint-1" / WEIGHTS).open("wb", buffering=0) as weights:
        weights.truncate(len(content))
        weights.write(content[: len(content) * 3 // 4])
        shutil.copytree(served.folder / "spare/2", served.folder / "out/checkpoint-2")
        eventually(lambda: served.ask("checkpoint-2") == second, "the second checkpoint")
        assert served.printed().count("checkpoint-1: served") <= 1
        assert served.ask("checkpoint-1") == first
        weights.write(content[len(content) * 3 // 4 :])
    eventually(lambda: served.ask("checkpoint-1") == second, "the new weights")

    os.truncate(served.folder / "out/checkpoint-1" / WEIGHTS, 5000)
    shutil.rmtree(served.folder / "out/checkpoint-2")
    eventually(lambda: served.ask("checkpoint-2") == "404", "the removal")
    assert "checkpoint-2: served" in served.printed()
    assert "NOT SERVED: checkpoint-1: " in served.printed()
    assert served.ask("checkpoint-1") == second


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
        ([EXAMPLES / "adapters"], 1, "The first argument is the base model"),
        (["o/m"], 1, "name a mirror in HF_ENDPOINT"),
        (["o/m", "--engine=mock", "acme/support"], 1, "hf://ORG/NAME"),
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
    served.serve("org/base", EXAMPLES / "adapters/robot", "--engine=mock")
    assert served.ask("robot") == "401"
    assert "adapter robot" in served.ask("robot", "sesame")


def test_a_dry_run_takes_the_rank_from_an_archive_and_from_the_config(served):
    served.save("large", rank=48)
    served.save("resized")
    archive = shutil.make_archive(served.folder / "large", "gztar", served.folder / "large")
    config = served.folder / "resized/adapter_config.json"
    config.write_text(json.dumps(json.loads(config.read_text()) | {"r": 64, "rank_pattern": {".*": 4}}))
    for adapter in (archive, "resized"):
        done = served.run("o/m", adapter, "--dry-run", "-o", "yaml")
        assert "--max-lora-rank=64" in done.stdout, done.stderr
