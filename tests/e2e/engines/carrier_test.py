"""The `openai` and `anthropic` SDKs through an agent with versioned names, in front of real vLLM and SGLang."""

import hashlib
import importlib
import json
import urllib.request
from urllib.parse import quote

import pytest

from engines_test import ADMIN_KEY, API_KEY, BASE, KEYS, Engine, end, ready
from harness import tiny_model, workers
from harness.paths import CACHE, DYNAMOD
from harness.ports import free_port
from harness.process import Process

KEPT, DEMANDED = "team/kept", "team/demanded"
MESSAGES = [{"role": "user", "content": "hello world"}]
GREEDY = {"temperature": 0}
TOKENS = 8


class Caller:
    """Each method returns the text of a whole answer, and checks the name in it and in a streamed one."""

    def __init__(self, url: str, key: str, headers: dict[str, str]):
        options = {"default_headers": headers, "max_retries": 0}
        self.openai = importlib.import_module("openai").OpenAI(base_url=f"{url}/v1", api_key=key, **options)
        self.anthropic = importlib.import_module("anthropic").Anthropic(base_url=url, auth_token=key, **options)

    def chat(self, model: str) -> str:
        request = {"model": model, "messages": MESSAGES, "max_tokens": TOKENS, **GREEDY}
        whole = self.openai.chat.completions.create(**request)
        chunks = list(self.openai.chat.completions.create(**request, stream=True))
        assert {answer.model for answer in [whole, *chunks]} == {model}
        return whole.choices[0].message.content

    def messages(self, model: str) -> str:
        request = {"model": model, "messages": MESSAGES, "max_tokens": TOKENS, "extra_body": GREEDY}
        whole = self.anthropic.messages.create(**request)
        with self.anthropic.messages.stream(**request) as stream:
            assert stream.get_final_message().model == whole.model == model
        assert self.anthropic.messages.count_tokens(model=model, messages=MESSAGES).input_tokens > 0
        return whole.content[0].text

    def responses(self, model: str) -> str:
        request = {"model": model, "input": MESSAGES, "max_output_tokens": TOKENS, **GREEDY}
        whole = self.openai.responses.create(**request)
        events = list(self.openai.responses.create(**request, stream=True))
        assert {event.response.model for event in events if hasattr(event, "response")} == {whole.model} == {model}
        return whole.output_text


def gateway_headers(name: str, uri: str) -> dict[str, str]:
    values = {"model": name, "uid": "1", "source": hashlib.sha256(uri.encode()).hexdigest(), "uri": uri}
    return {f"x-dynamod-{key}": quote(value, safe="") for key, value in values.items()}


def unload_all_behind_the_agent(engine: Engine) -> None:
    """For the agent this is like a restart of the engine between two polls."""

    def call(path: str, key: str, body: dict | None = None) -> bytes:
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {key}"}
        request = urllib.request.Request(engine.url + path, body and json.dumps(body).encode(), headers)
        with urllib.request.urlopen(request, timeout=600) as answer:
            return answer.read()

    path, key = ("/v1/unload_lora_adapter", API_KEY) if engine.kind == "vllm" else ("/unload_lora_adapter", ADMIN_KEY)
    names = [model["id"] for model in json.loads(call("/v1/models", API_KEY))["data"] if model["parent"]]
    assert len(names) == 2 and not {KEPT, DEMANDED} & set(names)
    for name in names:
        call(path, key, {"lora_name": name})


@pytest.mark.parametrize("kind", ["vllm", "sglang"])
def test_every_api_answers_with_the_adapter_under_its_clients_name(kind, tmp_path, monkeypatch):
    (packages,) = workers.ensure_environment("sdks").glob("lib/*/site-packages")
    monkeypatch.syspath_prepend(packages)
    tiny_model.write_model(tmp_path / "model", only_words=True)
    engine = Engine(kind, tmp_path / kind, tmp_path / "model")
    url = f"http://127.0.0.1:{(port := free_port())}"
    command = [DYNAMOD, "agent", f"--engine={kind}", f"--engine-url={engine.url}", "--host=127.0.0.1", f"--port={port}"]
    command += [f"--cache-dir={tmp_path}/cache", f"--base-model={BASE}", "--versioned-names", "--host-slots=4"]
    agent = Process("agent", command, tmp_path / "agent.log", KEYS[kind])
    try:
        agent.wait_until(lambda: ready(f"{url}/health") and ready(f"{url}/engine/health"), 120, "health")
        check(engine, url)
    finally:
        end(agent)
        end(engine.process)


def check(engine: Engine, url: str) -> None:
    openai = importlib.import_module("openai")
    adapters = f"file://{tiny_model.ensure(CACHE)}/adapters"
    load = {"lora_name": KEPT, "source": {"uri": f"{adapters}/alpha"}}
    status, text = workers.call("POST", f"{url}/v1/loras", load, 600)
    assert status == 200, text
    direct = Caller(url, API_KEY, {})
    gateway = Caller(url, "the agent replaces this", gateway_headers(DEMANDED, f"{adapters}/beta"))

    answers = {BASE: direct.chat(BASE), KEPT: direct.chat(KEPT), DEMANDED: gateway.chat(DEMANDED)}
    assert len(set(answers.values())) == 3
    for caller, name in [(direct, KEPT), (gateway, DEMANDED)]:
        assert caller.messages(name).strip() == answers[name].strip()
        if engine.kind == "vllm":
            assert caller.responses(name).strip() == answers[name].strip()
        else:
            with pytest.raises(openai.BadRequestError, match="ignores adapters"):
                caller.responses(name)

    assert [model.id for model in direct.openai.models.list()] == [BASE, KEPT]
    with pytest.raises(openai.NotFoundError):
        direct.chat(DEMANDED)
    with pytest.raises(openai.AuthenticationError):
        Caller(url, "wrong", {}).chat(KEPT)

    unload_all_behind_the_agent(engine)
    assert gateway.chat(DEMANDED) == answers[DEMANDED]
