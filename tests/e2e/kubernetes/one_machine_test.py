"""`dynamod demo` on Dynamo's own frontend: the page's complete example, and the stock manifest of the mocker."""

import os
import subprocess

from harness import tiny_model
from harness.paths import CACHE, DYNAMOD, REPOSITORY

_API_PORT = 16443  # the cluster of these tests has the usual one


def test_the_page_on_one_machine_ends_with_the_answers_of_these_weights(tmp_path):
    printed = run_demo("dynamo", tmp_path)
    [model] = (tmp_path / "demo" / "hub").glob("*/snapshots/tiny")
    adapters = REPOSITORY / "examples" / "adapters"
    for name, adapter in (("Qwen/Qwen3-0.6B", None), ("my-custom-lora", adapters / "pirate"), ("robot", adapters / "robot")):
        assert answer_of(name, printed) == tiny_model.answer(model, adapter)


def test_the_mocker_on_one_machine_answers(tmp_path):
    printed = run_demo("mocker", tmp_path)
    assert answer_of("nvidia/Llama-3.1-8B-Instruct-FP8", printed).endswith("finish reason: length)")  # all that were asked for
    assert "Answered by Dynamo's frontend and its MOCK engine" in printed


def answer_of(model: str, printed: str) -> str:
    return printed.split(f"$ dynamod ask {model} ")[1].splitlines()[1].strip()


def run_demo(engine: str, folder) -> str:
    environment = {**os.environ, "DYNAMOD_DATA_DIR": str(folder), "DYNAMOD_EXIT_WHEN_READY": "1",
                   "DYNAMOD_RUNTIME_DIR": str(CACHE / "runtimes")}
    done = subprocess.run([DYNAMOD, "demo", f"--engine={engine}", f"--port={_API_PORT}"], env=environment, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert done.returncode == 0, done.stdout
    return done.stdout
