"""Tenants in front of a real engine: token counts, isolation, and the agent's fair queue."""

import contextlib
import http.client
import json
import random
import re
import select
import shlex
import shutil
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from clients_test import Answer, call
from harness import tiny_model
from harness.paths import CACHE
from on_demand_test import BASE, ENGINE_PORT, START_SECONDS, Fleet, Reference

Json = dict[str, Any]

ADAPTER = "team/a0"
ACME, BETA, UNNAMED = "acme", "beta", "unnamed"
KEYS = f"""version: 1
keys: [key-{UNNAMED}]
tenants:
  - {{name: {ACME}, keys: [key-{ACME}]}}
  - {{name: {BETA}, keys: [key-{BETA}]}}
"""
CHAT, COMPLETIONS, RESPONSES, MESSAGES = APIS = [
    "/v1/chat/completions",
    "/v1/completions",
    "/v1/responses",
    "/v1/messages",
]
ENGINE_FLAGS = {
    "vllm": ["--enable-prompt-tokens-details", "--max-num-seqs", "4"],
    "sglang": ["--enable-cache-report", "--enable-metrics", "--enable-response-store"],
}
# The input, cached and output tokens.
ENGINE_COUNTERS = {
    "vllm": ("vllm:prompt_tokens_total", "vllm:prefix_cache_hits_total", "vllm:generation_tokens_total"),
    "sglang": ("sglang:prompt_tokens_total", "sglang:cached_tokens_total", "sglang:generation_tokens_total"),
}
WAITING_GAUGES = {"vllm": "vllm:num_requests_waiting", "sglang": "sglang:num_queue_reqs"}
WORDS = ["quick", "brown", "fox", "jumps", "over", "lazy", "dog", "hello", "world"]  # one token each
PROMPT_WORDS = 160  # more than a block of vLLM's prefix cache on a CPU
OUTPUT_TOKENS = 7
LONG_OUTPUT = {"max_tokens": 300, "ignore_eos": True}
FLOOD = 64  # four times the agent's initial window
SETTLE_SECONDS = 30
CHANCE = random.Random(1)


class Tokens(NamedTuple):
    input: int
    cached: int
    output: int

    def since(self, before: "Tokens") -> "Tokens":
        return Tokens(*(now - then for now, then in zip(self, before, strict=True)))


def metric(url: str, name: str, **labels: str) -> int:
    """Returns the sum of the series that have these labels."""
    series = re.findall(rf"^{name}(\{{.*\}})? (\S+)$", call(url).text, re.MULTILINE)
    wanted = [f'{label}="{value}"' for label, value in labels.items()]
    return round(sum(float(value) for found, value in series if all(label in found for label in wanted)))


def settled(read: Callable[[], object], expected: object) -> object:
    """Returns the value once it is the expected one, or at the limit. Counters move after an answer's last byte."""
    deadline = time.monotonic() + SETTLE_SECONDS
    while (value := read()) != expected and time.monotonic() < deadline:
        time.sleep(0.1)
    return value


@dataclass
class Stack:
    """A gateway with the keys above, and one worker."""

    kind: str
    fleet: Fleet
    engine: str
    agent: str
    gateway_pod: str

    def ask(self, tenant: str, path: str, body: Json | bytes | None = None) -> Answer:
        return call(self.fleet.url + path, body, {"Authorization": f"Bearer key-{tenant}"})

    def send(self, tenant: str, path: str, body: Json) -> http.client.HTTPConnection:
        """Does not wait for the answer."""
        connection = http.client.HTTPConnection(self.fleet.url.removeprefix("http://"), timeout=START_SECONDS)
        headers = {"Authorization": f"Bearer key-{tenant}", "Content-Type": "application/json"}
        connection.request("POST", path, json.dumps(body), headers)
        return connection

    def tenant_metric(self, name: str, **labels: str) -> int:
        url = self.fleet.url.replace(":8000", ":8080/metrics")
        return metric(url, f"dynamod_gateway_tenant_{name}", **labels)

    def counted(self, tenant: str) -> Tokens:
        return Tokens(*(self.tenant_metric("tokens_total", tenant=tenant, kind=kind) for kind in Tokens._fields))

    def engine_counters(self) -> Tokens:
        return Tokens(*(metric(f"{self.engine}/metrics", name) for name in ENGINE_COUNTERS[self.kind]))

    def access_log(self) -> list[dict[str, str]]:
        lines = self.fleet.kubectl("logs", self.gateway_pod).splitlines()
        fields = (shlex.split(line) for line in lines if "input_tokens=" in line)
        return [dict(word.split("=", 1) for word in words if "=" in word) for words in fields]

    def logged_after(self, count: int) -> dict[str, str]:
        """Returns the only line after the first `count`."""
        assert settled(lambda: len(self.access_log()), count + 1) == count + 1
        return self.access_log()[count]

    def wait_until_idle(self) -> None:
        self.fleet.wait_for(lambda: self.tenant_metric("in_flight") == 0, "the end of all requests")


@contextlib.contextmanager
def started(kind: str, directory: Path, flags: list[str]) -> Iterator[Stack]:
    tiny_model.write_model(directory / "model", only_words=True)
    shutil.copytree(tiny_model.ensure(CACHE) / "adapters" / "alpha", directory / "adapters" / "0")
    (directory / "keys.yaml").write_text(KEYS)

    def edit(worker: Json) -> None:
        worker["replicas"] = 1
        worker["podTemplate"]["spec"]["containers"][0]["args"] += flags

    variables = {
        "DYNAMOD_API_KEYS_FILE": str(directory / "keys.yaml"),
        "DYNAMOD_ACCESS_LOG": "true",
        "VLLM_ENABLE_RESPONSES_API_STORE": "1",
    }
    fleet = Fleet(kind, Reference(directory, "", []), directory, 1, edit, variables)
    try:
        fleet.wait_ready(1)
        [address] = fleet.worker_addresses()
        [gateway] = [name for pod in fleet.get("pods") if "gateway" in (name := pod["metadata"]["name"])]
        yield Stack(kind, fleet, f"http://{address}:{ENGINE_PORT}", f"http://{address}:9090", gateway)
    finally:
        fleet.up.stop(START_SECONDS)


@pytest.fixture(scope="module", params=ENGINE_FLAGS)
def running(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    with started(request.param, tmp_path_factory.mktemp(request.param), ENGINE_FLAGS[request.param]) as stack:
        # The load comes first, so that no test counts the tokens of a probe.
        stack.ask(ACME, CHAT, question(CHAT) | {"model": ADAPTER}).json()
        yield stack


@pytest.fixture
def stack(running: Stack) -> Stack:
    running.wait_until_idle()
    return running


def new_prompt() -> str:
    return " ".join(CHANCE.choices(WORDS, k=PROMPT_WORDS))


def question(path: str) -> Json:
    """Returns a request with a prompt that no engine has cached."""
    common = {"model": BASE, "temperature": 0}
    if path == RESPONSES:
        return common | {"input": new_prompt(), "max_output_tokens": OUTPUT_TOKENS}
    if path == COMPLETIONS:
        return common | {"prompt": new_prompt(), "max_tokens": OUTPUT_TOKENS}
    return common | {"messages": [{"role": "user", "content": new_prompt()}], "max_tokens": OUTPUT_TOKENS}


def stated_usage(answer: Answer) -> Tokens | None:
    """Returns the counts that a client reads in the answer."""
    is_stream = answer.headers.get_content_type() == "text/event-stream"
    usage: Json = {}
    for part in answer.events() if is_stream else [answer.json()]:
        usage |= (part.get("response") or part.get("message") or part).get("usage") or {}
    if not usage:
        return None
    details = usage.get("prompt_tokens_details") or usage.get("input_tokens_details") or {}
    # Anthropic's input leaves out the tokens that were read from the cache or written to it.
    read, written = (usage.get(f"cache_{word}_input_tokens") or 0 for word in ("read", "creation"))
    return Tokens(
        (usage.get("prompt_tokens") or usage["input_tokens"]) + read + written,
        details.get("cached_tokens") or read,
        usage.get("completion_tokens") or usage.get("output_tokens") or 0,
    )


def logged_tokens(line: dict[str, str]) -> Tokens:
    return Tokens(*(int(line[f"{kind}_tokens"]) for kind in Tokens._fields))


def ask_and_compare(stack: Stack, tenant: str, path: str, body: Json) -> tuple[Answer, Tokens]:
    """Asserts that the access log, the tenant's metrics and the engine's counters agree, and returns their counts."""
    lines, counted, engine = len(stack.access_log()), stack.counted(tenant), stack.engine_counters()
    answer = stack.ask(tenant, path, body)
    assert answer.status == 200, answer.text
    line = stack.logged_after(lines)
    tokens = logged_tokens(line)
    assert (line["tenant"], line["model"], line["path"], line["estimated"]) == (tenant, body["model"], path, "false")
    assert stack.counted(tenant).since(counted) == tokens
    assert settled(lambda: stack.engine_counters().since(engine), tokens) == tokens
    return answer, tokens


@pytest.mark.parametrize("stream", [False, True], ids=["whole", "streamed"])
@pytest.mark.parametrize("path", APIS)
def test_counts_equal_the_engines_own(stack: Stack, path: str, stream: bool) -> None:
    body = question(path) | {"stream": stream}
    if stream and path in (CHAT, COMPLETIONS):
        body["stream_options"] = {"include_usage": True}
    for is_repeated in (False, True):
        answer, tokens = ask_and_compare(stack, ACME, path, body)
        assert tokens == stated_usage(answer)
        assert tokens.input >= PROMPT_WORDS and tokens.output > 0
        assert (tokens.cached > PROMPT_WORDS / 2) == is_repeated


@pytest.mark.parametrize("model", [BASE, ADAPTER])
@pytest.mark.parametrize("path", [CHAT, COMPLETIONS])
def test_a_stream_without_include_usage_is_counted_and_has_no_extra_event(stack: Stack, path: str, model: str) -> None:
    body = question(path) | {"model": model, "stream": True, "ignore_eos": True}
    for options in ({}, {"stream_options": {"include_usage": False}}):
        answer, tokens = ask_and_compare(stack, ACME, path, body | options)
        assert tokens.output == OUTPUT_TOKENS
        assert stated_usage(answer) is None
        assert all(event["choices"] for event in answer.events())
        assert answer.events()[-1]["choices"][0]["finish_reason"] == "length"
        assert answer.text.endswith("}\n\ndata: [DONE]\n\n")


@pytest.mark.parametrize("path", APIS)
def test_tenants_share_no_cached_prefix(stack: Stack, path: str) -> None:
    """Not even with the same salt of their own."""
    for salt in ({}, {"cache_salt": "the-same-for-both"}):
        body = question(path) | salt
        hits = [
            ask_and_compare(stack, tenant, path, body)[1].cached > PROMPT_WORDS / 2
            for tenant in (ACME, BETA, ACME, BETA)
        ]
        assert hits == [False, False, True, True]


def test_a_stored_response_is_only_for_its_tenant(stack: Stack) -> None:
    stored = stack.ask(ACME, RESPONSES, question(RESPONSES)).json()
    path = f"{RESPONSES}/{stored['id']}"
    follow_up = question(RESPONSES) | {"previous_response_id": stored["id"]}
    for other in (BETA, UNNAMED):
        assert stack.ask(other, path).status == 404
        assert stack.ask(other, f"{path}/cancel", b"").status == 404
        assert stack.ask(other, RESPONSES, follow_up).status == 404
    assert stack.ask(ACME, path).json() == stored
    stack.wait_until_idle()
    answer, tokens = ask_and_compare(stack, ACME, RESPONSES, follow_up)
    assert answer.json()["previous_response_id"] == stored["id"]
    assert tokens.input > 2 * PROMPT_WORDS


def test_a_named_tenants_priority_does_not_reach_the_engine(stack: Stack) -> None:
    """The engine refuses a priority that is not a number, which shows whether it got one."""
    body = question(CHAT) | {"priority": "highest"}
    refused = stack.ask(UNNAMED, CHAT, body)
    assert refused.status == 400 and "priority" in refused.text
    assert stack.ask(ACME, CHAT, body).status == 200


def test_an_abandoned_stream_is_an_estimate(stack: Stack) -> None:
    lines, counted = len(stack.access_log()), stack.counted(ACME)
    estimates = stack.tenant_metric("estimated_total", tenant=ACME)
    # More choices than the engine runs at a time, so that it is far from done when the client leaves.
    body = question(COMPLETIONS) | LONG_OUTPUT | {"stream": True, "n": 16, "temperature": 1}
    with contextlib.closing(stack.send(ACME, COMPLETIONS, body)) as connection, connection.getresponse() as response:
        assert response.readline().startswith(b"data: {")
    line = stack.logged_after(lines)
    tokens = logged_tokens(line)
    assert (line["result"], line["estimated"]) == ("cancelled", "true")
    assert PROMPT_WORDS / 2 < tokens.input < 2 * PROMPT_WORDS and tokens.output > 0
    assert stack.counted(ACME).since(counted) == tokens
    assert stack.tenant_metric("estimated_total", tenant=ACME) == estimates + 1


def test_a_second_tenant_overtakes_a_flood(stack: Stack) -> None:
    def queued() -> int:
        return metric(f"{stack.agent}/metrics", "dynamod_agent_queued_requests")

    with contextlib.ExitStack() as connections:
        body = question(COMPLETIONS) | LONG_OUTPUT
        flood = [
            connections.enter_context(contextlib.closing(stack.send(ACME, COMPLETIONS, body))) for _ in range(FLOOD)
        ]
        stack.fleet.wait_for(lambda: queued() > FLOOD / 2, "the agent's queue")
        exported = metric(f"{stack.agent}/engine/metrics", WAITING_GAUGES[stack.kind])
        assert exported > FLOOD / 2 > metric(f"{stack.engine}/metrics", WAITING_GAUGES[stack.kind])

        assert stack.ask(BETA, COMPLETIONS, question(COMPLETIONS)).status == 200
        answered = select.select([connection.sock for connection in flood], [], [], 0)[0]
        print(f"{len(answered)} of {FLOOD} were answered before the second tenant; {queued()} are still queued")
        assert len(answered) < FLOOD / 2
        assert all(connection.getresponse().status == 200 for connection in flood if connection.sock in answered)
    stack.fleet.wait_for(lambda: queued() == 0, "an empty queue")


def test_embeddings_are_counted(tmp_path: Path) -> None:
    with started("vllm", tmp_path, ["--runner", "pooling"]) as stack:
        for texts in (new_prompt(), [new_prompt(), new_prompt()]):
            answer, tokens = ask_and_compare(stack, ACME, "/v1/embeddings", {"model": BASE, "input": texts})
            assert tokens == stated_usage(answer)
            assert tokens.input >= PROMPT_WORDS and tokens.output == 0
