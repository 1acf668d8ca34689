"""As many adapters as dynamod gives vLLM batch slots at most run in one batch, and each answers as it does in PEFT."""

import json
import re
import threading
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from engines_test import BASE, Agent, Engine, end
from harness import engine_environment as environment
from harness import workers
from mixed_batch_test import first_words
from on_demand_test import TOKENS, write_reference

SLOTS = 32
NAMES = [f"a{number}" for number in range(SLOTS)]
FLAGS = ("--max-loras", SLOTS, "--max-cpu-loras", 4 * SLOTS, "--max-num-seqs", SLOTS + 1)
# Adapters answer at length, so that they are nearly always in the batch.
ADAPTER_TOKENS = 100
ROUNDS = 2


def largest_batch(engine: Engine) -> int:
    """vLLM keeps a series for each set of adapters that have run together."""
    page = workers.call("GET", f"{engine.url}/metrics")[1]
    return max((len(names.split(",")) for names in re.findall(r'running_lora_adapters="([^"]+)"', page)), default=0)


def slot_facts(agent: Agent) -> dict[str, int]:
    request = urllib.request.Request(f"http://127.0.0.1:{agent.port}/v1/loras", headers={"x-dynamod-engine": "1"})
    with urllib.request.urlopen(request, timeout=60) as answer:
        return dict(json.loads(answer.headers["x-dynamod-engine"]).get("slots", {}))


def test_each_of_32_adapters_in_one_batch_has_its_own_weights(tmp_path: Path) -> None:
    reference = write_reference(tmp_path, SLOTS)
    variables = {"PYTHONPATH": str(environment.ensure_correction())}
    with ExitStack() as stack:
        engine = Engine("vllm", tmp_path / "vllm", tmp_path / "model", environment.VLLM, FLAGS, variables)
        stack.callback(end, engine.process)
        agent = Agent(engine, f"file://{tmp_path}")
        stack.callback(end, agent.process)
        for number, name in enumerate(NAMES):
            assert agent.load(name, f"adapters/{number}")["status"] == "success"
        agent.process.wait_until(lambda: slot_facts(agent), 120, "the size of the cache")
        assert slot_facts(agent)["engineContext"] == 512

        is_over = threading.Event()

        def keep_asking(name: str) -> set[str]:
            answers = set()
            while not is_over.is_set():
                answers.add(first_words(engine, name, ADAPTER_TOKENS))
            return answers | {first_words(engine, name, ADAPTER_TOKENS) for _ in range(ROUNDS)}

        with ThreadPoolExecutor(SLOTS) as pool:
            answers = pool.map(keep_asking, NAMES)
            try:
                engine.process.wait_until(lambda: largest_batch(engine) == SLOTS, 600, "a full batch")
                assert first_words(engine, BASE, TOKENS) == reference.base_answer
            finally:
                is_over.set()
            assert list(answers) == [{answer} for answer in reference.answers]
