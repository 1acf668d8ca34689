"""The trainers run as programs of their own, because they need torch."""

import itertools
import json
import os
import signal
import subprocess
from pathlib import Path

import pytest

from harness import engine_environment, tiny_model
from harness.metadata import NO_METADATA
from harness.publishing_fleet import HELLO, TRAINER_PORT, PublishingFleet
from harness.running_vllm import running_vllm
from harness.up import WAIT_SECONDS, Up

HERE = Path(__file__).resolve().parent
VERSIONS = 200


def trainer(script, *arguments):
    command = [engine_environment.ensure_trl() / "python", "-W", "ignore", HERE / script, *map(str, arguments)]
    return subprocess.Popen(command, env=os.environ | engine_environment.CPU, stdout=subprocess.PIPE, text=True)


def a_keeper(fleet):
    """A worker that keeps a recent version."""
    while True:
        for model in fleet.models().values():
            for endpoint in model.get("status", {}).get("endpoints", []):
                return endpoint["podName"]


def test_trl_publishes_200_versions_through_two_gateways_while_a_worker_is_killed(tmp_path):
    cache_bytes = 20 * (HELLO / "adapter_model.safetensors").stat().st_size
    with PublishingFleet(tmp_path, 4, agent_flags=(f"--cache-size={cache_bytes}",)) as fleet:
        urls = [f"http://{address}:{TRAINER_PORT}" for address in fleet.gateways]
        with trainer("trl_steps.py", fleet.run, VERSIONS, *urls) as steps:
            for line in steps.stdout:
                if line == f"{VERSIONS // 2}\n":
                    pod = a_keeper(fleet)
                    os.kill(fleet.process_of(pod), signal.SIGKILL)
                    fleet.kill(pod)
        assert steps.returncode == 0
        result = json.loads(line)
        print(result)
        assert result["wrong"] == []
        assert result["answers"] > VERSIONS

        last = [f"policy-v{step}" for step in range(VERSIONS - 2, VERSIONS + 1)]
        fleet.process.wait_until(lambda: sorted(fleet.models()) == last, WAIT_SECONDS, "only the last versions")
        assert fleet.get("controllerrevisions")["items"] == []
        caches = list(fleet.data.glob("node/pods/*/*/adapters"))
        assert len(caches) >= 4
        for cache in caches:
            assert sum(file.stat().st_size for file in cache.rglob("*.safetensors")) <= cache_bytes


def test_real_vllm_answers_with_the_log_probabilities_of_each_step(tmp_path, monkeypatch):
    for name, value in (NO_METADATA | {"XDG_CACHE_HOME": str(tmp_path / "cache")}).items():
        monkeypatch.setenv(name, value)
    tiny_model.write_model(tmp_path / "model")
    up = Up(tmp_path)
    flags = "--served-model-name=tiny --dtype=float32 --num-gpu-blocks-override=256 --max-loras=4 --max-cpu-loras=32"
    with running_vllm(tmp_path / "model", tmp_path, flags, VLLM_SERVER_DEV_MODE="1") as engine:
        try:
            words = f"--engine-url={engine}", f"--publish-from={tmp_path}/run", f"--port={up.port}"
            done = up.dynamod("serve", *words, "--detach", f"--data-dir={up.data}")
            assert done.returncode == 0, done.stdout + done.stderr
            with trainer("peft_steps.py", tmp_path / "model", tmp_path / "run", f"http://127.0.0.1:{up.port}") as run:
                printed = run.stdout.read()
        finally:
            up.dynamod("down", "--data-dir", up.data)
    assert run.returncode == 0
    result = json.loads(printed.splitlines()[-1])
    print(result)
    settings = result["settings"]
    assert (settings["lora_config"], result["length"]) == ({"max_lora_rank": 16, "max_loras": 4}, 512)
    assert settings["parallel_config"] == {"data_parallel_size": 1}
    assert settings["model_config"]["logprobs_mode"] == "raw_logprobs"
    assert settings["version"].startswith(engine_environment.VLLM)
    for own, *answers in result["steps"]:
        assert answers == [pytest.approx(own, abs=0.002)] * 2
    for (earlier, *_), (later, *_) in itertools.pairwise(result["steps"]):
        assert later != pytest.approx(earlier, abs=0.02)
