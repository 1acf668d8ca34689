"""One tree for each request, from the gateway through the agent to the engine."""

import http.client
import json
import os
import signal
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import pytest

from collector import Collector
from harness import tiny_model
from harness.copying_fleet import CopyingFleet
from harness.metadata import NO_METADATA
from harness.mock_fleet import post
from harness.paths import REPOSITORY
from harness.running_vllm import running_vllm
from harness.up import WAIT_SECONDS, Up


@pytest.fixture
def collector(tmp_path):
    made = Collector(tmp_path)
    yield made
    made.process.kill()


class TracedFleet(CopyingFleet):
    def __init__(self, directory, endpoint):
        self._endpoint = endpoint
        super().__init__(directory, REPOSITORY / "examples/adapters/hello", workers=2)
        denials = self._denials = []

        # Installed before the first connection, because agents keep theirs open.
        class Denying(self.store.RequestHandlerClass):
            def do_GET(self):
                if denials:
                    return self._answer(denials.pop(), b"<Error><Code>AccessDenied</Code></Error>")
                return super().do_GET()

        self.store.RequestHandlerClass = Denying

    def _graph(self):
        graph = super()._graph()
        graph["metadata"]["annotations"]["dynamod.dev/traces-endpoint"] = self._endpoint
        graph["spec"]["env"] = [{"name": "OTEL_RESOURCE_ATTRIBUTES", "value": "zone=test"}]
        return graph

    def deny_next_download(self):
        self._denials.append(403)

    def wait_until_listed(self, name):
        def is_listed():
            with urllib.request.urlopen(f"http://{self.gateway}:8000/v1/models") as answer:
                return name in [model["id"] for model in json.load(answer)["data"]]

        self.process.wait_until(is_listed, WAIT_SECONDS, f"{name} in the gateway")


def test_a_cold_request_with_a_retry_is_one_tree(tmp_path, collector):
    with TracedFleet(tmp_path, collector.url) as fleet:
        fleet.declare("cold", "OnDemand")
        fleet.wait_until_listed("cold")
        fleet.deny_next_download()
        answer = fleet.post("cold")
        assert answer.status == 200
        trace = answer.headers["x-request-id"]
        collector.wait_for(trace, {"download", "agent (failed)"})

    assert collector.tree(trace) == (
        "POST /v1/chat/completions\n"
        "  attempt (failed)\n"
        "    agent (failed)\n"
        "      download\n"
        "  attempt\n"
        "    agent\n"
        "      download\n"
        "      load\n"
    )
    request, *below = collector.spans(trace)
    assert (request.service, {span.service for span in below}) == (
        "dynamod-gateway",
        {"dynamod-gateway", "dynamod-agent"},
    )
    assert (request["gen_ai.request.model"], request["dynamod.request_id"]) == ("cold", trace)
    assert int(request["gen_ai.usage.output_tokens"]) == answer.json()["usage"]["completion_tokens"]
    timing = dict(part.split(";dur=") for part in answer.headers["server-timing"].split(", "))
    for phase in ("attempts", "download"):
        assert request[f"dynamod.{phase}_ms"] == pytest.approx(float(timing[phase]), abs=0.06)
    text = collector.file.read_text()
    assert '"zone"' in text
    assert "Who are you" not in text


@pytest.mark.parametrize("fault", [signal.SIGSTOP, signal.SIGKILL])
def test_a_hung_or_dead_collector_changes_no_answer(tmp_path, collector, fault):
    with TracedFleet(tmp_path, collector.url) as fleet:
        fleet.declare("one", "All")
        fleet.wait_until_listed("one")
        expected = fleet.post("one").json()["choices"]
        os.kill(collector.process.pid, fault)

        def has_given_up():
            with ThreadPoolExecutor(32) as pool:
                assert all(answer.json()["choices"] == expected for answer in pool.map(fleet.post, ["one"] * 32))
            return "Spans are dropped" in fleet.kubectl("logs", "deployment/fleet-gateway")

        fleet.process.wait_until(has_given_up, WAIT_SECONDS, "the warning")
        assert has_given_up()


def test_spans_with_their_trace_state_outlast_a_collectors_restart(tmp_path, collector):
    trace = "0123456789abcdef" * 2
    with TracedFleet(tmp_path, collector.url) as fleet:
        fleet.declare("one", "All")
        fleet.wait_until_listed("one")
        collector.process.kill()
        request = urllib.request.Request(
            f"http://{fleet.gateway}:8000/v1/completions",
            json.dumps({"model": "one", "prompt": "hello"}).encode(),
            {"Content-Type": "application/json", "traceparent": f"00-{trace}-{'1' * 16}-01", "tracestate": "a=1,b=2"},
        )
        with urllib.request.urlopen(request, timeout=WAIT_SECONDS) as answer:
            answer.read()
        fleet.process.wait_until(
            lambda: "Spans are dropped" in fleet.kubectl("logs", "deployment/fleet-gateway"),
            WAIT_SECONDS,
            "the warning",
        )
        collector.start()

        def states():
            return {span.label(): span.fields.get("traceState") for span in collector.spans(trace)}

        names = {"POST /v1/completions", "attempt", "agent"}
        collector.process.wait_until(lambda: names <= states().keys(), WAIT_SECONDS, f"the spans {names}")
    assert {states()[name] for name in names} == {"a=1,b=2"}


@pytest.fixture
def vllm(tmp_path, collector):
    tiny_model.write_model(tmp_path / "model", only_words=True)
    flags = f"""--served-model-name=tiny --dtype=float32 --num-gpu-blocks-override=256
        --otlp-traces-endpoint=grpc://127.0.0.1:{collector.grpc_port}"""
    with running_vllm(tmp_path / "model", tmp_path, flags) as url:
        yield url


def test_serve_puts_the_span_of_vllm_below_the_agents(tmp_path, collector, vllm, monkeypatch):
    tiny_model.write_adapter(tmp_path / "one", 1, 4)
    variables = {"OTEL_EXPORTER_OTLP_ENDPOINT": collector.url, "OTEL_EXPORTER_OTLP_PROTOCOL": "http/json"}
    for name, value in (variables | NO_METADATA | {"XDG_CACHE_HOME": str(tmp_path / "cache")}).items():
        monkeypatch.setenv(name, value)
    up = Up(tmp_path)
    try:
        done = up.dynamod(
            "serve", f"--engine-url={vllm}", tmp_path / "one", "--detach", f"--data-dir={up.data}", f"--port={up.port}"
        )
        assert done.returncode == 0, done.stdout + done.stderr
        body = {"model": "one", "prompt": " hello", "max_tokens": 4}
        answer = post(http.client.HTTPConnection("127.0.0.1", up.port, timeout=WAIT_SECONDS), body, "/v1/completions")
        assert answer.status == 200
        trace = answer.headers["x-request-id"]
        collector.wait_for(trace, {"llm_request"})
        assert collector.tree(trace) == "POST /v1/completions\n  attempt\n    agent\n      llm_request\n"
        [base] = json.loads(up.dynamod("kubectl", "status", "-o", "json").stdout)["baseModels"]
        assert base["load"]["kvCacheShare"] == 0
    finally:
        up.dynamod("down", "--data-dir", up.data)
