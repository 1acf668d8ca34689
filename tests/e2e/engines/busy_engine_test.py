"""An agent beside one real vLLM, which is slow, paused or asleep. Nothing that the agent sends may harm it."""

import json
import subprocess
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import pytest

from engines_test import BASE, KEYS, Engine, end, post, ready
from harness import engine_environment as environment
from harness import tiny_model, workers
from harness.paths import DYNAMOD
from harness.ports import free_port
from harness.process import Process
from sick_worker_test import stopped

WAIT_SECONDS = 120


class Worker:
    def __init__(self, engine: Engine):
        port = free_port()
        self.engine, self.url = engine, f"http://127.0.0.1:{port}"
        command = [DYNAMOD, "agent", "--engine=vllm", f"--engine-url={engine.url}", "--host=127.0.0.1"]
        command += [f"--port={port}", f"--cache-dir={engine.folder}/cache", f"--base-model={BASE}", "--versioned-names"]
        self.agent = Process("agent", command, engine.folder / "agent.log", KEYS["vllm"])

    def get(self, path: str) -> str:
        with urllib.request.urlopen(self.url + path, timeout=WAIT_SECONDS) as answer:
            return answer.read().decode()

    def wait_for(self, path: str, text: str) -> None:
        self.agent.wait_until(lambda: text in self.get(path), WAIT_SECONDS, text)

    def load(self, name: str) -> int:
        directory = self.engine.folder / name
        tiny_model.write_adapter(directory, seed=len(name), rank=8)
        body = {"lora_name": name, "source": {"uri": f"file://{directory}"}}
        return workers.call("POST", f"{self.url}/v1/loras", body, WAIT_SECONDS)[0]


@pytest.fixture(scope="module")
def worker(tmp_path_factory):
    directory = tmp_path_factory.mktemp("busy")
    tiny_model.write_model(directory / "model", only_words=True)
    # A prompt takes several steps, so a request that arrives just after it shares a batch with it.
    flags = ("--long-prefill-token-threshold=16",)
    engine = Engine(
        "vllm", directory / "vllm", directory / "model", environment.VLLM, flags, {"VLLM_SERVER_DEV_MODE": "1"}
    )
    started = Worker(engine)
    try:
        started.agent.wait_until(lambda: ready(f"{started.url}/health"), WAIT_SECONDS, "health")
        yield started
    finally:
        end(started.agent)
        end(engine.process)


def test_a_load_passes_a_pause_and_waits_for_the_end_of_a_sleep(worker):
    post(f"{worker.engine.url}/pause?mode=keep&clear_cache=false", {}).close()
    assert worker.load("paused") == 200
    post(f"{worker.engine.url}/resume", {}).close()

    post(f"{worker.engine.url}/sleep?level=0&mode=keep", {}).close()
    with ThreadPoolExecutor(1) as pool:
        try:
            loading = pool.submit(worker.load, "sleeping")
            worker.wait_for("/v1/loras", "asleep")
            worker.wait_for("/engine/live", "paused")  # else the agent may report it only in the next test
        finally:
            post(f"{worker.engine.url}/wake_up", {}).close()
        assert loading.result() == 200
    assert "vllm:num_requests_waiting{" in worker.get("/engine/metrics")


def test_no_probe_joins_a_request_for_prompt_logprobs(worker):
    """In one batch with a second request, it ends vLLM on CPUs."""
    assert worker.load("scored") == 200
    worker.wait_for("/engine/live", "normal")
    body = {"model": "scored", "prompt": " hello world" * 100, "max_tokens": 1, "prompt_logprobs": 1}
    core = int(subprocess.check_output(["pgrep", "--parent", str(worker.engine.process.pid), "EngineCor"]))
    with ThreadPoolExecutor(1) as pool:
        with stopped(core):  # as in a long step
            asking = pool.submit(post, f"{worker.url}/v1/completions", body)
            worker.wait_for("/engine/live", "suspect")
        with asking.result() as answer:
            assert len(json.load(answer)["choices"][0]["prompt_logprobs"]) >= 200
    worker.wait_for("/engine/live", "normal")
    assert ready(f"{worker.engine.url}/health")
