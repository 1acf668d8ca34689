"""The table of routes against the engines: paths, the salt, usage, and what is dropped from a prompt.

Syntax trees are read at each version where the table changes. The main releases' classes are also run.
"""

import ast
import json
import re
import subprocess
import tempfile
from pathlib import Path

import oracle
import pytest
from oracle import Release
from route_sources import SALT, Sources, sources_of, words_in

RELEASES = pytest.mark.parametrize("release", oracle.releases_of("routes"), ids=str)
MAIN_RELEASES = pytest.mark.parametrize("release", oracle.MAIN_RELEASES, ids=str, scope="module")

# The gateway refuses these on purpose: they change weights, control or describe one worker, or keep state.
CLOSED = re.compile(
    r".*(lora_adapter|weight|transfer_engine|fault_tolerance|abort|_external_corp|expert_distribution|elastic_ep).*"
    r"|/(checkpoint|pause|resume|continue|sleep|wake_up|release|reset|flush|set_|start_|stop_|dump|freeze|slow_down"
    r"|configure|collective_rpc|pd_role|hicache|clear_hicache|unified-cache|adapters).*"
    r"|/(ping|health|get_\w+|(open|close)_session|v1/realtime|)"
)

# The classes of a route's answers. SGLang's own API answers with dictionaries.
RESPONSES = {
    "/v1/chat/completions(/batch)?": "ChatCompletion(Stream)?Response",
    "/v1/completions": "Completion(Stream)?Response",
    "/v1/responses": "ResponsesResponse",
    "/v1/messages": "Anthropic(MessagesResponse|StreamEvent)|MessageDeltaEvent",
    "/v1/embeddings": "EmbeddingResponse",
    "/pooling": r"(Pooling|TokenEmbed\w*)Response",
    "/invocations": "ChatCompletionResponse",
    "(/v1)?/classify": "Classif(ication|y)Response",
    "(/v1)?/score": "Scor(e|ing)Response",
    "(/v[12])?/rerank": "RerankResponse",
    "/generative_scoring": "GenerativeScoringResponse",
    "/v1/(decisions|systemone)": r"\w*(Decision|SystemOne)Response",
    "/v2/embed": "CohereEmbedResponse",
    "/cohere/v2/chat": "CohereChatV2Response",
    "/v1/audio/transcriptions": r"Transcription(\w*Response\w*|TextDoneEvent)",
    "/v1/audio/translations": r"Translation\w*Response\w*",
    "/inference/v1/generate": r"Generate\w*Response\w*",
    "/api/(chat|generate)": "Ollama(Chat|Generate)Response",
}
# An event of the closed WebSocket, and SGLang's faster writers of ChatCompletionStreamResponse.
NOT_READ = {"TranscriptionDone", "StreamChunk", "StreamChoice"}
NATIVE_REQUESTS = {"GenerateReqInput", "EmbeddingReqInput", "VertexGenerateReqInput"}

ATTRIBUTION = "x-anthropic-billing-header"
# Members with which a client could name a rank, a peer or another's state in the engine.
CONTROLS = re.compile(r"priority|rid|mm_.*hashes|.*_transfer_params|.*_rank|session_.*|bootstrap_.*|kv_hints")


def rules_of(release: Release) -> dict:
    return oracle.table("routes", release)["rules"]


def served_paths(release: Release) -> list[str]:
    return sorted(rules_of(release).keys() & sources_of(release).routes.keys())


def read_by_gateway(release: Release, probes: list[dict]) -> list[dict]:
    with tempfile.NamedTemporaryFile("w") as file:
        json.dump(probes, file)
        file.flush()
        program = oracle.BUILD / "tests/engine_rules/engine_rules_routes"
        return json.loads(subprocess.check_output([program, *release, file.name]))


def salt_of(sources: Sources, path: str) -> str:
    requests = sources.requests(path)
    members = {member for request in requests for member in sources.fields(request)}
    if "parameters" in members:  # They can hold any member of a native request.
        return "client keys"
    if requests and all(map(sources.passes_salt_on, requests)):
        return "honoured"
    if {"Form", "UploadFile"} & words_in(sources.routes[path].args):
        return "not needed"
    forbids = any("forbid" in words_in(sources.models[request].node) for request in requests)
    return "refused" if forbids and SALT not in members else "ignored"


def forms_of(sources: Sources, response: str) -> set[str]:
    fields = sources.fields(response)
    holders = [name for key in ("usage", "meta") if key in fields for name in sources.models_in(fields[key])]
    counts = {member for holder in holders for member in sources.fields(holder)}
    signs = {
        "tokens": counts & {"prompt_tokens", "input_tokens", "total_tokens"},
        "seconds": "seconds" in counts or ("duration" in fields and "text" in fields),
        "billed units": "billed_units" in counts,
        "eval counts": "eval_count" in fields,
    }
    return {form for form, sign in signs.items() if sign}


def responses_of(sources: Sources, path: str) -> list[str]:
    if sources.requests(path) & NATIVE_REQUESTS:
        return []
    [pattern] = [classes for paths, classes in RESPONSES.items() if re.fullmatch(paths, path)]
    return [name for name in sources.models if re.fullmatch(pattern, name) and forms_of(sources, name)]


def usage_of(sources: Sources, path: str) -> list[str]:
    requests = sources.requests(path)
    if requests & NATIVE_REQUESTS:
        return ["meta info"]
    forms = {form for response in responses_of(sources, path) for form in forms_of(sources, response)}
    has_bytes = any("embed_dtype" in sources.fields(request) for request in requests)
    if has_bytes and sources.modules_with('"metadata": json.dumps(', '"usage"'):
        forms.add("header")
    return sorted(forms)


@RELEASES
def test_each_route_of_the_engine_has_a_rule_or_is_closed(release):
    routes = {path for path in sources_of(release).routes if not CLOSED.fullmatch(path)}
    assert routes - set(oracle.table("routes", release)["without model"]) == set(rules_of(release))


@RELEASES
def test_the_salt(release):
    theirs = {path: salt_of(sources_of(release), path) for path in served_paths(release)}
    assert {path: rules_of(release)[path]["salt"] for path in theirs} == theirs


@RELEASES
def test_members_that_name_the_engines_state_are_dropped(release):
    sources = sources_of(release)
    requests = {request for path in served_paths(release) for request in sources.requests(path)}
    members = sorted({member for one in requests for member in sources.fields(one) if CONTROLS.fullmatch(member)})
    readings = read_by_gateway(release, [{"path": "/v1/completions", "request": {member: 1}} for member in members])
    assert "priority" in members
    assert [member for member, one in zip(members, readings, strict=True) if not one["has controls"]] == []


@RELEASES
def test_the_forms_of_usage(release):
    sources = sources_of(release)
    theirs = {path: usage_of(sources, path) for path in served_paths(release)}
    assert {path: rules_of(release)[path]["usage"] for path in theirs} == theirs
    with_usage = {name for name in sources.models if "usage" in sources.fields(name)}
    known = {name for path in theirs for name in responses_of(sources, path)}
    assert with_usage - known - NOT_READ == set()


@RELEASES
def test_where_the_attribution_is_dropped(release):
    modules = sources_of(release).modules_with(ATTRIBUTION)
    in_converter = any(".anthropic." in module for module in modules)
    in_message_parser = any(".anthropic." not in module for module in modules)
    rules = rules_of(release)
    assert [path for path in rules if rules[path]["drops block"]] == ["/v1/messages"] * in_converter
    with_messages = {"/v1/messages", "/v1/chat/completions", "/v1/chat/completions/batch"}
    with_messages |= {"/v1/responses", "/invocations", "/cohere/v2/chat"}
    assert {path for path in rules if rules[path]["drops line"]} == (with_messages if in_message_parser else set())


def conversations(release: Release) -> list[dict]:
    """Pairs of requests that differ only in the attribution's hash."""
    user = {"role": "user", "content": "A long question. " * 200}
    probes = []
    for shape in ["block", "block with more", "text"]:
        for path in ["/v1/messages", "/v1/chat/completions", "/v1/chat/completions/batch"]:
            for mark in "12" if path in rules_of(release) else "":
                text = f"{ATTRIBUTION}: cch={mark};" + ("" if shape == "block" else "\nBe brief.")
                system = text if shape == "text" else [{"type": "text", "text": text}, {"type": "text", "text": "Hi"}]
                messages = [{"role": "system", "content": system}, user]
                body = {"messages": [messages] if path.endswith("batch") else messages}
                if path == "/v1/messages":
                    body = {"system": system, "messages": [user], "max_tokens": 1}
                probes.append({"path": path, "request": {"model": "m", SALT: "salt", **body}})
    return probes


@pytest.fixture(scope="module")
def answer(release: Release) -> dict:
    sources = sources_of(release)

    def full_name(name: str) -> str:
        return f"{sources.models[name].module}.{name}"

    probes = conversations(release)
    names = {path: full_name(*sources.requests(path)) for path in {probe["path"] for probe in probes}}
    for name, model in sources.models.items():
        for method in (getattr(node, "name", "") for node in model.node.body):
            if ".anthropic." in model.module and re.fullmatch(r"\w*to_(openai|chat_completion)_request", method):
                names |= {"converter class": full_name(name), "converter": method}
    for module, node in sources.functions(sources.modules_with("MM_PARSER_MAP")):
        if node.name.lstrip("_") == "parse_chat_message_content":
            names["message parser"] = f"{module}.{node.name}"
    assert ("message parser" in names) == (release.engine == "vllm")
    responses = sorted({full_name(name) for path in served_paths(release) for name in responses_of(sources, path)})
    question = {"names": dict(sorted(names.items())), "requests": probes, "responses": responses}
    return oracle.ask(release, Path(__file__).with_name("ask_routes.py"), question)


@MAIN_RELEASES
def test_converters_pass_the_salt_on_as_the_table_says(release, answer):
    rules, probes = rules_of(release), conversations(release)
    assert {path for path in rules if rules[path]["executed"]} <= {probe["path"] for probe in probes}
    for probe, converted in zip(probes, answer["converted"], strict=True):
        assert (converted["salt"] == "salt") == (rules[probe["path"]]["salt"] == "honoured"), probe["path"]


@MAIN_RELEASES
def test_two_turns_share_a_prefix_for_us_exactly_if_they_do_for_the_engine(release, answer):
    probes = conversations(release)
    ours = [reading["hash"] for reading in read_by_gateway(release, probes)]
    theirs = [converted["prompt"] for converted in answer["converted"]]
    for at in range(0, len(probes), 2):
        assert ours[at]
        assert (ours[at] == ours[at + 1]) == (theirs[at] == theirs[at + 1]), str(probes[at])[:300]


@MAIN_RELEASES
def test_a_uuid_is_refused_exactly_where_it_is_a_key_of_the_cache(release, answer):
    if release.engine == "sglang":
        assert [name for name in sources_of(release).models if "uuid" in sources_of(release).fields(name)] == []
        return
    parts = answer["parts"]
    messages = [[{"role": "user", "content": [one["part"]]}] for one in parts]
    assert any(one["is key"] for one in parts)
    for path, depth in [("/v1/chat/completions", 0), ("/v1/chat/completions/batch", 1)]:
        probes = [{"path": path, "request": {"messages": [one] if depth else one}} for one in messages]
        readings = zip(parts, read_by_gateway(release, probes), strict=True)
        assert [one for one, reading in readings if one["is key"] != reading["names media"]] == []


@MAIN_RELEASES
def test_the_gateway_reads_the_usage_that_the_response_classes_write(release, answer):
    sources, written = sources_of(release), answer["responses"]
    for path in served_paths(release):
        for name in responses_of(sources, path):
            text = written[f"{sources.models[name].module}.{name}"]
            body = f"data: {text}\n\n" if re.search("Stream|Event", name) else text
            [usage] = read_by_gateway(release, [{"path": path, "answer": body}])
            if "seconds" in forms_of(sources, name):
                assert usage["seconds"] == 300 and usage["input"] > 0, (path, text)
                continue
            output = 7 if re.search('"(completion_tokens|output_tokens|eval_count)":7', text) else 0
            cached = 30 if re.search('"(cached_tokens|cache_read_input_tokens)":30', text) else 0
            expected = {"input": 120, "cached": cached, "output": output, "seconds": 0, "estimated": False}
            assert usage == expected, (path, text)


@pytest.mark.parametrize("release", oracle.SGLANG, ids=str)
def test_the_gateway_reads_the_counts_of_the_native_api(release):
    """Its answers are dictionaries, which the tokenizer's process builds."""
    tree = ast.parse((oracle.source_of(release) / "srt/managers/tokenizer_manager.py").read_text())
    statements = (node for node in ast.walk(tree) if isinstance(node, ast.Assign | ast.Expr))
    keys = {word for node in statements if "meta_info" in (words := words_in(node)) for word in words}
    counts = {"prompt_tokens": 60, "cached_tokens": 15, "completion_tokens": 3}
    assert counts.keys() <= keys
    answers = [{"meta_info": counts}] * 2
    for path in served_paths(release):
        if rules_of(release)[path]["usage"] == ["meta info"]:
            wraps = "predictions" in words_in(sources_of(release).routes[path])
            answer = json.dumps({"predictions": answers} if wraps else answers)
            [usage] = read_by_gateway(release, [{"path": path, "answer": answer}])
            assert (usage["input"], usage["cached"], usage["output"]) == (120, 30, 6), path
