"""Real engines with keys, a limit on loaded adapters, or a prefix cache that identifies adapters by name."""

import json
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from engines_test import ADMIN_KEY, API_KEY, BASE, Agent, Engine, end, post, start_frontend
from harness import engine_environment as environment
from harness import tiny_model
from harness.paths import CACHE
from harness.ports import free_port

LIMIT_SECONDS = 120
PROMPT = [40 + number % 200 for number in range(300)]  # tokens; a cached block has 128 on a CPU


@pytest.fixture
def start(tmp_path) -> Iterator[Callable[..., Agent]]:
    """Starts an engine and its agent, and ends both after the test."""
    data, parts, frontends = tiny_model.ensure(CACHE), [], []

    def start_both(kind: str, version: str, keys: dict | None = None, **settings) -> Agent:
        engine = Engine(kind, tmp_path / kind, data / "model", version, **settings)
        parts.append(engine)
        if kind == "dynamo":
            engine.chat_port = free_port()
            frontends.append(start_frontend(tmp_path, engine.chat_port, version))
        parts.append(Agent(engine, f"file://{data}/adapters", keys))
        return parts[-1]

    yield start_both
    for process in [*(part.process for part in parts), *frontends]:
        end(process)


def wait_for(agent: Agent, condition: Callable[[], bool], what: str) -> None:
    agent.process.wait_until(condition, LIMIT_SECONDS, what)


def log_of(engine: Engine) -> str:
    return engine.process.log.read_text(errors="replace")


def restart(agent: Agent) -> None:
    agent.process.kill()
    agent.start()
    wait_for(agent, lambda: agent.get("/health")["status"] == "ready", "a ready agent")


def continuation(agent: Agent, name: str) -> str:
    """Continues a prompt that is long enough to be cached."""
    engine = agent.engine
    wait_for(agent, lambda: not engine.ask(name).isdigit(), f"an answer of {name}")
    body = {"model": name, "prompt": PROMPT, "max_tokens": 12, "temperature": 0, "logprobs": 1}
    with post(f"http://127.0.0.1:{engine.chat_port}/v1/completions", body) as answer:
        choice = json.load(answer)["choices"][0]
    return f"{choice['text']} {choice['logprobs']['token_logprobs'][0]:.3f}"


def check_reused_name(agent: Agent, outcome: str) -> None:
    """New weights get no cached blocks of the old ones, unless `outcome` is "warning"."""
    expected = {}
    for adapter in ("alpha", "beta", "gamma"):
        assert "warning" not in agent.load(adapter, adapter)
        expected[adapter] = continuation(agent, adapter)
    assert len(set(expected.values())) == 3
    agent.load("one", "alpha")
    assert continuation(agent, "one") == expected["alpha"]

    def check(adapter: str) -> None:
        answer = agent.load("one", adapter)
        assert answer["status"] == "success"
        assert ("prefix cache" in answer.get("warning", "")) == (outcome == "warning")
        assert (continuation(agent, "one") == expected[adapter]) == (outcome != "warning")

    check("beta")
    assert agent.unload("one")["status"] == "success"
    restart(agent)
    check("gamma")
    log = log_of(agent.engine)
    assert log.count("Successfully reset prefix cache") == (2 if outcome == "reset" else 0)


def check_reset_under_load(agent: Agent) -> None:
    engine = agent.engine
    agent.load("one", "alpha")
    continuation(agent, "one")
    undisturbed = "".join(engine.stream(BASE, 400))

    def has_warning() -> bool:
        return any("warning" in adapter for adapter in agent.get("/v1/loras")["adapters"])

    # Each stream begins before the last one is read to its end, which keeps the engine busy.
    running = engine.stream(BASE, 400)
    text = next(running)
    assert "requests are running" in agent.load("one", "beta")["warning"]
    deadline = time.monotonic() + 5 * LIMIT_SECONDS
    while has_warning():
        assert time.monotonic() < deadline, "the prefix cache was not reset"
        following = engine.stream(BASE, 400)
        first = next(following)
        assert text + "".join(running) == undisturbed
        running, text = following, first
    assert text + "".join(running) == undisturbed
    assert continuation(agent, "one") == continuation(agent, "beta")


def check_eviction(agent: Agent) -> None:
    """The engine has room for two adapters."""
    engine, answers = agent.engine, {}
    for adapter in ("alpha", "beta", "gamma"):
        assert agent.load(adapter, adapter)["status"] == "success"
        answers[adapter] = engine.ask(adapter)
    assert len(set(answers.values())) == 3
    assert "Unloading least recently used" in log_of(engine)
    loads = log_of(engine).count('POST /load_lora_adapter HTTP/1.1" 200')
    assert loads >= 3

    def polls() -> int:
        return log_of(engine).count("GET /v1/models")

    for disturb in (lambda: None, lambda: restart(agent)):
        disturb()
        enough = polls() + 2
        wait_for(agent, lambda enough=enough: polls() >= enough, "two polls of the engine")
        assert set(agent.get("/v1/loras")["loras"]) == set(answers)
        assert {adapter: engine.ask(adapter) for adapter in answers} == answers
    assert log_of(engine).count('POST /load_lora_adapter HTTP/1.1" 200') == loads
    assert "restarted" not in agent.process.log.read_text()

    assert agent.unload("alpha")["status"] == "success"  # which is evicted
    assert engine.ask("alpha").isdigit()


def check_wrong_key(agent: Agent, file: Path, key: str) -> None:
    file.write_text("wrong-secret\n")
    wait_for(agent, lambda: "does not accept" in agent.get("/health").get("message", ""), "a denial")
    for answer in (agent.get("/health"), agent.load("one", "alpha")):
        assert answer["reason"] == "EngineDenied"
        assert "401 Unauthorized" in answer["message"]
        assert str(file) in answer["message"]

    file.write_text(key + "\n")
    wait_for(agent, lambda: "reason" not in agent.get("/health"), "an accepted key")
    assert agent.load("one", "alpha", probe=True)["status"] == "success"
    assert agent.get("/v1/loras")["adapters"][0]["message"].startswith("proven:")
    log = agent.process.log.read_text()
    assert not any(secret in log for secret in ("wrong-secret", API_KEY, ADMIN_KEY))
    assert agent.unload("one")["status"] == "success"


def test_old_vllm_gets_a_warning(start):
    check_reused_name(start("vllm", environment.OLD_VLLM), "warning")


def test_old_vllm_in_development_mode_is_reset(start):
    agent = start("vllm", environment.OLD_VLLM, variables={"VLLM_SERVER_DEV_MODE": "1"})
    check_reused_name(agent, "reset")
    check_reset_under_load(agent)


def test_old_dynamo_is_reset(start):
    check_reused_name(start("dynamo", environment.OLD_VLLM), "reset")


def test_new_dynamo_needs_no_reset(start):
    check_reused_name(start("dynamo", environment.VLLM), "unaffected")


def test_new_vllm_with_a_key_file(start, tmp_path):
    file = tmp_path / "key"
    agent = start("vllm", environment.NEWEST_VLLM, keys={"DYNAMOD_ENGINE_API_KEY_FILE": str(file)})
    check_wrong_key(agent, file, API_KEY)
    check_reused_name(agent, "unaffected")


def test_old_sglang_with_an_admin_key_that_it_ignores(start):
    check_eviction(start("sglang", environment.SGLANG, flags=("--max-loaded-loras", "2", "--max-loras-per-batch", "2")))


def test_new_sglang_with_a_key_file(start, tmp_path):
    file = tmp_path / "key"
    keys = {"DYNAMOD_ENGINE_ADMIN_KEY_FILE": str(file), "SGLANG_API_KEY": API_KEY}
    agent = start("sglang", environment.NEWEST_SGLANG, keys, flags=("--max-host-loras", "2", "--max-device-loras", "2"))
    check_wrong_key(agent, file, ADMIN_KEY)
    check_eviction(agent)


def test_sglang_without_an_admin_key_is_reported(start):
    agent = start("sglang", environment.NEWEST_SGLANG, variables={"SGLANG_ADMIN_API_KEY": ""})
    for answer in (agent.get("/health"), agent.load("one", "alpha")):
        assert answer["reason"] == "EngineDenied"
        assert "403 Forbidden" in answer["message"]
        assert "SGLANG_ADMIN_API_KEY" in answer["message"]
    assert not agent.engine.ask(BASE).isdigit()
