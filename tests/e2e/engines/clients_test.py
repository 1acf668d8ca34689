"""The same request gets the same answer from a real engine and through the gateway, and no route is forgotten."""

import ast
import json
import re
import shutil
import subprocess
import urllib.error
import urllib.request
from dataclasses import dataclass
from email.message import Message

import pytest

from harness import engine_environment as environment
from harness import tiny_model
from harness.paths import CACHE
from on_demand_test import BASE, ENGINE_PORT, HERE, START_SECONDS, Fleet, Reference

ADAPTER = "team/a0"
SAGEMAKER_HEADER = "X-Amzn-SageMaker-Adapter-Identifier"
SERVED = {"vllm": ["chat", "chat-v1"], "sglang": ["chat"]}
FLAGS = {"vllm": ["--enable-scale-out", "--enable-tokenizer-info-endpoint"], "sglang": ["--enable-response-store"]}

CLOSED = {
    "changes weights": r".*(lora_adapter|weight|transfer_engine).*|/checkpoint/.*",
    "controls the engine": (
        r"/(pause|resume|continue|abort|sleep|wake_up|release|reset|flush|set_|start_|stop_|dump|freeze|slow_down"
        r"|configure|collective_rpc|scale_|pd_role|fault_tolerance|hicache|unified-cache).*|.*_external_corp.*"
        r"|/inference/v1/abort_requests"
    ),
    "describes one worker": (
        r"/(is_.*|get_.*|(server|model)_info|load|v1/loads|version|metrics|kv_event_sources|ping|readyz?"
        r"|health_generate|docs|)"
    ),
    "keeps state that requests are not routed by": r"/(open|close)_session|/v1/realtime",
    "loads adapters for SageMaker": r"/adapters.*",
}
ANSWERED_BY_THE_GATEWAY = {"/health", "/v1/models", "/v1/models/{}"}

TEXT = "hello world"
MESSAGES = [{"role": "user", "content": TEXT}]
GREEDY = {"max_tokens": 6, "temperature": 0}
CHAT = {"messages": MESSAGES, **GREEDY}
COMPLETION = {"prompt": TEXT, **GREEDY}
RESPONSE = {"input": TEXT, "max_output_tokens": 6, "temperature": 0}
NATIVE = {"text": TEXT, "sampling_params": {"max_new_tokens": 6, "temperature": 0}}
OLLAMA = {"stream": False, "options": {"num_predict": 6, "temperature": 0}}
# The labels are whole words; the tiny model gives all other tokens the same score.
SCORE = {"query": "hello", "items": [" world"], "label_token_ids": [358, 345]}
STREAM = {"stream": True}

# What an adapter does to the answer.
CHANGES, SAME, REFUSED = "changes", "same", "refused"
SHARED = [
    ("/v1/chat/completions", CHAT, CHANGES),
    ("/v1/chat/completions", CHAT | STREAM, CHANGES),
    ("/v1/chat/completions?api-version=1", CHAT | {"lora_path": None}, CHANGES),
    ("/v1/completions", COMPLETION, CHANGES),
    ("/v1/messages", CHAT, CHANGES),
    ("/invocations", CHAT, CHANGES),
    ("/v1/messages/count_tokens", {"messages": MESSAGES}, SAME),
    ("/tokenize", {"prompt": TEXT}, SAME),
    ("/detokenize", {"tokens": [5, 6]}, SAME),
]
REQUESTS = {
    "vllm": [
        *SHARED,
        ("/v1/responses", RESPONSE, CHANGES),
        ("/v1/chat/completions/batch", CHAT | {"messages": [MESSAGES]}, CHANGES),
        ("/inference/v1/generate", {"token_ids": [5, 6], "sampling_params": GREEDY}, CHANGES),
        ("/generative_scoring", SCORE, CHANGES),
        ("/v1/chat/completions/render", CHAT, SAME),
        ("/v1/completions/render", COMPLETION, SAME),
    ],
    "sglang": [
        *SHARED,
        ("/generate", NATIVE, CHANGES),
        ("/v1/tokenize", {"prompt": TEXT}, SAME),
        ("/v1/detokenize", {"tokens": [5, 6]}, SAME),
        ("/v1/responses", RESPONSE, REFUSED),
        ("/v1/score", SCORE, REFUSED),
        ("/api/chat", OLLAMA | {"messages": MESSAGES}, REFUSED),
        ("/api/generate", OLLAMA | {"prompt": TEXT}, REFUSED),
    ],
}
# These differ between any two requests. The model's name is checked separately.
VOLATILE = re.compile(r"model|id|request_id|created|.*_(at|ts|time|latency|duration|details)|cache.*")


def stable(value):
    if isinstance(value, dict):
        return {key: stable(item) for key, item in value.items() if not VOLATILE.fullmatch(key)}
    if isinstance(value, list):
        return [stable(item) for item in value]
    return round(value, 4) if isinstance(value, float) else value


@dataclass
class Answer:
    status: int
    text: str
    headers: Message

    def json(self):
        assert self.status == 200, self.text
        return json.loads(self.text)

    def events(self) -> list[dict]:
        assert self.status == 200, self.text
        return [json.loads(line[6:]) for line in self.text.splitlines() if line.startswith("data: {")]

    def content(self):
        """A stream is joined, because a busy engine puts several tokens into one event."""
        if self.headers.get_content_type() != "text/event-stream":
            return stable(self.json())
        return "".join(choice["delta"].get("content") or "" for event in self.events() for choice in event["choices"])


def call(url: str, body=None, headers: dict | None = None, method: str | None = None) -> Answer:
    data = json.dumps(body).encode() if isinstance(body, dict) else body
    request = urllib.request.Request(url, data, {"Content-Type": "application/json", **(headers or {})}, method=method)
    try:
        answer = urllib.request.urlopen(request, timeout=600)
    except urllib.error.HTTPError as error:
        answer = error
    with answer:
        return Answer(answer.status, answer.read().decode(), answer.headers)


@dataclass
class Pair:
    kind: str
    fleet: Fleet
    gateway: str
    engine: str
    adapter: str  # the engine's name for ADAPTER

    def selecting_adapter(self, path: str) -> dict:
        if self.kind == "vllm":
            return {"model": self.adapter}
        return {"lora_path": self.adapter} if path == "/generate" else {"model": f"chat:{self.adapter}"}


@pytest.fixture(scope="module", params=SERVED)
def pair(request, tmp_path_factory):
    kind, directory = request.param, tmp_path_factory.mktemp(request.param)
    tiny_model.write_model(directory / "model", only_words=True)
    shutil.copytree(tiny_model.ensure(CACHE) / "adapters" / "alpha", directory / "adapters" / "0")

    def edit(worker: dict) -> None:
        worker["replicas"] = 1
        [container] = worker["podTemplate"]["spec"]["containers"]
        name = container["args"].index("--served-model-name") + 1
        container["args"][name : name + 1] = SERVED[kind] + FLAGS[kind]
        container["env"].append({"name": "VLLM_ENABLE_RESPONSES_API_STORE", "value": "1"})

    fleet = Fleet(kind, Reference(directory, "", []), directory, 1, edit_worker=edit)
    try:
        fleet.wait_ready(1)
        fleet.ask(ADAPTER)
        engine = f"http://{fleet.worker_addresses()[0]}:{ENGINE_PORT}"
        [adapter] = [model["id"] for model in call(f"{engine}/v1/models").json()["data"] if model["parent"]]
        yield Pair(kind, fleet, fleet.url, engine, adapter)
    finally:
        fleet.up.stop(START_SECONDS)


def declared_routes(kind: str) -> set[tuple[str, str]]:
    """From the engine's source, because a running one mounts only the routes of its model and flags."""
    if kind == "vllm":
        programs, package = environment.ensure_vllm(environment.NEWEST_VLLM), "vllm"
    else:
        programs, package = environment.ensure_sglang(environment.NEWEST_SGLANG), "sglang/srt"
    routes = set()
    for file in programs.parent.glob(f"lib/*/site-packages/{package}/entrypoints/**/*.py"):
        for node in ast.walk(ast.parse(file.read_text())):
            for decorator in map(ast.unparse, getattr(node, "decorator_list", [])):
                if found := re.match(r"\w+\.(get|post|put|patch|delete|api_route|websocket)\(.*?'(/.*?)'", decorator):
                    default = "GET" if found[1] in ("api_route", "websocket") else found[1].upper()
                    methods = re.findall(r"'(GET|POST|PUT|PATCH|DELETE)'", decorator) or [default]
                    routes |= {(method, found[2]) for method in methods}
    return routes


def test_every_route_of_the_engine_is_served_or_closed_on_purpose(pair):
    mounted = call(f"{pair.engine}/openapi.json").json()["paths"]
    routes = declared_routes(pair.kind) | {(method.upper(), path) for path in mounted for method in mounted[path]}
    assert {("POST", "/v1/rerank"), ("POST", "/start_profile")} <= routes
    stored = call(f"{pair.gateway}/v1/responses", RESPONSE | {"model": BASE}).json()["id"]
    wrong = []
    for method, pattern in sorted(routes):
        path = re.sub(r"{.*}", "{}", pattern)
        if path in ANSWERED_BY_THE_GATEWAY or method == "HEAD":
            continue
        body, headers = None if method == "GET" else {"model": BASE}, {}
        if "/audio/" in path:
            body, headers = b"--B--", {"Content-Type": "multipart/form-data; boundary=B"}
        answer = call(pair.gateway + path.format(stored), body, headers, method)
        has_reached_the_engine = "x-dynamod-load" in answer.headers
        if has_reached_the_engine == any(re.fullmatch(closed, path) for closed in CLOSED.values()):
            wrong.append((method, path, answer.status, answer.text))
    assert not wrong


def test_answers_equal_the_engines_own(pair):
    for path, body, effect in REQUESTS[pair.kind]:
        base = call(pair.engine + path, body | {"model": "chat"}).content()
        assert call(pair.gateway + path, body | {"model": "chat"}).content() == base, path
        answer = call(pair.gateway + path, body | {"model": ADAPTER})
        if effect == REFUSED:
            assert answer.status == 400 and "ignores adapters" in answer.text, path
            continue
        direct = call(pair.engine + path, body | pair.selecting_adapter(path), {SAGEMAKER_HEADER: pair.adapter})
        assert answer.content() == direct.content(), path
        assert (answer.content() != base) == (effect == CHANGES), path
        assert pair.adapter not in answer.text, path
        if path == "/invocations":
            assert call(pair.gateway + path, body, {SAGEMAKER_HEADER: ADAPTER}).content() == direct.content()
        if path == "/generate":
            assert call(pair.gateway + path, body | {"lora_path": ADAPTER}, method="PUT").content() == direct.content()


def test_unusual_requests_fare_as_they_do_at_the_engine(pair):
    chat = CHAT | {"model": "chat"}
    for body, headers in [
        (CHAT, {}),
        (CHAT | {"model": None}, {}),
        (CHAT | {"model": ""}, {}),
        (chat | {"logit_bias": {"5": float("-inf")}}, {}),
        (chat | {"max_tokens": 100_000}, {}),
        (json.dumps(chat).encode("utf-8-sig"), {}),
        (chat, {"Content-Type": "application/json; charset=ISO-8859-1"}),
        (chat, {"X-Data-Parallel-Rank": "none"}),
        (chat, {"X-Vllm-Priority": "0", "endpoint-load-metrics-format": "JSON"}),
    ]:
        direct, answer = (call(f"{url}/v1/chat/completions", body, headers) for url in (pair.engine, pair.gateway))
        assert answer.status == direct.status and "x-dynamod-load" in answer.headers, (body, headers, answer.text)
        assert ("endpoint-load-metrics" in answer.headers) == ("endpoint-load-metrics" in direct.headers)
        if direct.status == 200:
            assert answer.content() == direct.content(), (body, headers)


def test_the_forms_of_http_libraries_reach_the_engine(pair):
    command = [environment.ensure() / "python", HERE / "send_forms.py"]
    direct, answers = (
        json.loads(subprocess.check_output([*command, f"{url}/v1/audio/transcriptions", BASE]))
        for url in (pair.engine, pair.gateway)
    )
    assert answers == direct
    # vLLM has the route only with a speech model.
    expected = "formats supported" if pair.kind == "sglang" else "Not Found"
    assert all(expected in json.dumps(answer) for answer in answers.values()), answers


def test_a_request_for_the_base_model_cannot_select_an_adapter(pair):
    for path, body, headers in [
        ("/v1/completions", COMPLETION | {"lora_path": pair.adapter}, {}),
        ("/v1/completions", COMPLETION | pair.selecting_adapter("/v1/completions"), {}),
        ("/generate", NATIVE | {"lora_path": pair.adapter}, {}),
        ("/vertex_generate", {"instances": [{"text": TEXT}], "parameters": {"lora_path": pair.adapter}}, {}),
        ("/invocations", CHAT, {SAGEMAKER_HEADER: pair.adapter}),
    ]:
        answer = call(pair.gateway + path, body, headers)
        assert answer.status in (400, 404) and "x-dynamod-load" not in answer.headers, path


def test_the_base_model_has_the_engines_names_and_length(pair):
    direct = call(f"{pair.engine}/v1/completions", COMPLETION | {"model": "chat"}).content()
    for name in [BASE, *SERVED[pair.kind]]:
        assert call(f"{pair.gateway}/v1/completions", COMPLETION | {"model": name}).content() == direct, name
    length = call(f"{pair.engine}/v1/models").json()["data"][0]["max_model_len"]
    listed = {model["id"]: model.get("max_model_len") for model in call(f"{pair.gateway}/v1/models").json()["data"]}
    assert listed == dict.fromkeys([BASE, ADAPTER, *SERVED[pair.kind]], length)


def test_a_stored_response_is_continued_retrieved_and_cancelled(pair):
    name, engine_name = (ADAPTER, pair.adapter) if pair.kind == "vllm" else ("chat", "chat")

    def converse(url: str, model: str) -> list:
        url, request = f"{url}/v1/responses", RESPONSE | {"model": model}
        [first] = {event["response"]["id"] for event in call(url, request | STREAM).events() if "response" in event}
        second = call(url, request | {"previous_response_id": first}).json()
        assert (second["previous_response_id"], second["model"]) == (first, model)
        assert call(f"{url}/{second['id']}").json() == second

        queued = f"{url}/{call(url, request | {'background': True}).json()['id']}"
        pair.fleet.wait_for(lambda: call(queued).json()["status"] not in ("queued", "in_progress"), "the response")
        seen = [second["output"], call(queued).json()["output"], call(f"{queued}/cancel", b"").status]
        if pair.kind == "vllm":
            events = call(url, request | STREAM | {"background": True}).events()
            assert call(f"{url}/{events[0]['response']['id']}?stream=true&starting_after=0").events() == events[1:]
        return stable([*seen, call(f"{url}/resp_unknown").status])

    assert converse(pair.gateway, name) == converse(pair.engine, engine_name)
