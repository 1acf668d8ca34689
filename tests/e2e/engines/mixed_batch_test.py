"""The base model is asked while an adapter answers from each batch slot, and every answer is compared with PEFT's."""

import json
import subprocess
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from engines_test import BASE, KEYS, Agent, Engine, end, post, start_frontend
from harness import engine_environment as environment
from harness import workers
from harness.paths import DYNAMOD
from harness.ports import free_port
from on_demand_test import PROMPT, TOKENS, Reference, write_reference

SLOTS = 3
NAMES = [f"a{number}" for number in range(SLOTS)]
# In SGLang the base model takes a slot too.
FLAGS = {
    "vllm": ("--max-loras", SLOTS),
    "dynamo": ("--max-loras", SLOTS),
    "sglang": ("--max-loras-per-batch", SLOTS + 1, "--enable-metrics"),
}
# Adapters answer at length, so that they are nearly always in the batch.
ADAPTER_TOKENS = 100
BASE_REQUESTS = 10
WARNING = "answers requests for the base model with an adapter's weights"
HAS_GPU_DRIVER = any(Path("/sys", path).exists() for path in ("module/nvidia", "class/kfd", "class/misc/dxg"))


@pytest.fixture(scope="module")
def reference(tmp_path_factory: pytest.TempPathFactory) -> Reference:
    return write_reference(tmp_path_factory.mktemp("reference"), SLOTS)


@contextmanager
def full_engine(kind: str, reference: Reference, directory: Path, variables: dict[str, str]) -> Iterator[Agent]:
    with ExitStack() as stack:
        version = "" if kind == "sglang" else environment.VLLM
        engine = Engine(kind, directory / kind, reference.directory / "model", version, FLAGS[kind], variables)
        stack.callback(end, engine.process)
        if kind == "dynamo":
            engine.chat_port = free_port()
            stack.callback(end, start_frontend(directory, engine.chat_port))
        agent = Agent(engine, f"file://{reference.directory}")
        stack.callback(end, agent.process)
        for number, name in enumerate(NAMES):
            assert agent.load(name, f"adapters/{number}")["status"] == "success"
        engine.process.wait_until(lambda: not any(engine.ask(name, 1).isdigit() for name in NAMES), 120, "the adapters")
        yield agent


def first_words(engine: Engine, name: str, tokens: int) -> str:
    model = f"{BASE}:{name}" if engine.kind == "sglang" and name != BASE else name
    body = {"model": model, "prompt": PROMPT, "max_tokens": tokens, "temperature": 0}
    with post(f"http://127.0.0.1:{engine.chat_port}/v1/completions", body) as answer:
        return " ".join(json.load(answer)["choices"][0]["text"].split()[:TOKENS])


def answers_in_one_batch(engine: Engine) -> dict[str, set[str]]:
    is_over = threading.Event()

    def keep_asking(name: str) -> set[str]:
        answers = {first_words(engine, name, ADAPTER_TOKENS)}
        while not is_over.is_set():
            answers.add(first_words(engine, name, ADAPTER_TOKENS))
        return answers

    with ThreadPoolExecutor(SLOTS) as pool:
        adapters = pool.map(keep_asking, NAMES)
        try:
            base = {first_words(engine, BASE, TOKENS) for _ in range(BASE_REQUESTS)}
        finally:
            is_over.set()
        return {BASE: base, **dict(zip(NAMES, adapters, strict=True))}


def peft_answers(reference: Reference) -> dict[str, set[str]]:
    answers = zip([BASE, *NAMES], [reference.base_answer, *reference.answers], strict=True)
    return {name: {answer} for name, answer in answers}


def warnings_of(agent: Agent, directory: Path) -> list[bool]:
    """Whether the agent has warned, and for a standalone engine whether `serve` does."""
    if agent.engine.kind == "dynamo":  # its agent has read the engine's metrics for the loads
        return [WARNING in agent.process.log.read_text()]
    assert workers.call("GET", f"http://127.0.0.1:{agent.port}/engine/metrics")[0] == 200
    command = [DYNAMOD, "serve", f"--engine-url={agent.engine.url}", f"--data-dir={directory}/serve", "--dry-run"]
    variables = {"HOME": str(directory), **KEYS[agent.engine.kind]}
    done = subprocess.run(command, env=variables, text=True, capture_output=True, check=False)
    assert f"at {agent.engine.url}, which serves {BASE}" in done.stderr
    return [WARNING in agent.process.log.read_text(), WARNING in done.stderr]


@pytest.mark.parametrize("kind", FLAGS)
def test_each_model_of_a_full_batch_has_its_own_weights(kind: str, reference: Reference, tmp_path: Path) -> None:
    variables = {} if kind == "sglang" else {"PYTHONPATH": str(environment.ensure_correction())}
    with full_engine(kind, reference, tmp_path, variables) as agent:
        assert answers_in_one_batch(agent.engine) == peft_answers(reference)
        assert not any(warnings_of(agent, tmp_path))


@pytest.mark.parametrize("kind", ["vllm", "dynamo"])
def test_uncorrected_vllm_is_wrong_and_gets_a_warning(kind: str, reference: Reference, tmp_path: Path) -> None:
    with full_engine(kind, reference, tmp_path, {}) as agent:
        answers, expected = answers_in_one_batch(agent.engine), peft_answers(reference)
        assert [name for name in expected if answers[name] != expected[name]] == [BASE]
        assert set(warnings_of(agent, tmp_path)) == {not HAS_GPU_DRIVER}
