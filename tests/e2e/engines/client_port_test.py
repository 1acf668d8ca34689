"""Real vLLM and SGLang behind an agent that has taken over their clients' port."""

import http.client
import json
import statistics
import threading
import time
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import pytest

from carrier_test import KEPT, Caller
from engines_test import API_KEY, BASE, KEYS, Engine, end, post, ready
from harness import tiny_model, workers
from harness.paths import CACHE, DYNAMOD
from harness.ports import free_port
from harness.process import Process

OWN = "own"


def load(agent_url, adapter):
    source = {"uri": f"file://{tiny_model.ensure(CACHE)}/adapters/{adapter}"}
    status, text = workers.call("POST", f"{agent_url}/v1/loras", {"lora_name": KEPT, "source": source}, 600)
    assert status == 200, text


def added_milliseconds(engine_port, client_port):
    """Returns the hop's share of the median. The two ports take turns, with a request that runs no model."""
    connections = [http.client.HTTPConnection("127.0.0.1", port) for port in (engine_port, client_port)]
    body = json.dumps({"model": BASE, "prompt": "hello world"})
    headers = {"Content-Type": "application/json", "Authorization": f"Bearer {API_KEY}"}
    times = [[], []]
    for turn in range(2000):
        began = time.perf_counter()
        connections[turn % 2].request("POST", "/tokenize", body, headers)
        answer = connections[turn % 2].getresponse()
        assert answer.read() and answer.status == 200
        times[turn % 2].append(time.perf_counter() - began)
    return 1000 * (statistics.median(times[1]) - statistics.median(times[0]))


@pytest.mark.parametrize("kind", ["vllm", "sglang"])
def test_clients_keep_their_port_and_cannot_load(kind, tmp_path, monkeypatch):
    (packages,) = workers.ensure_environment("sdks").glob("lib/*/site-packages")
    monkeypatch.syspath_prepend(packages)
    tiny_model.write_model(tmp_path / "model", only_words=True)
    own = ("--lora-modules" if kind == "vllm" else "--lora-paths", f"{OWN}={tiny_model.ensure(CACHE)}/adapters/beta")
    engine = Engine(kind, tmp_path / kind, tmp_path / "model", flags=own)
    port, client_port = free_port(), free_port()
    agent_url, url = f"http://127.0.0.1:{port}", f"http://127.0.0.1:{client_port}"
    command = [DYNAMOD, "agent", f"--engine={kind}", f"--engine-port={engine.port}", "--host=127.0.0.1"]
    command += [f"--port={port}", f"--client-port={client_port}", f"--cache-dir={tmp_path}/cache"]
    agent = Process("agent", command, tmp_path / "agent.log", KEYS[kind])
    try:
        agent.wait_until(lambda: ready(f"{agent_url}/health") and ready(f"{url}/health"), 120, "health")
        load(agent_url, "alpha")
        check(kind, engine.url, agent_url, url)
        print(f"\n{kind}: the hop adds {added_milliseconds(engine.port, client_port):.3f} ms to the median")
    finally:
        end(agent)
        end(engine.process)


def check(kind, engine_url, agent_url, url):
    client = Caller(url, API_KEY, {})
    answers = {name: client.chat(name) for name in (BASE, KEPT, OWN)}
    assert len(set(answers.values())) == 3
    assert client.messages(KEPT).strip() == answers[KEPT].strip()
    assert {model.id for model in client.openai.models.list()} == {BASE, KEPT, OWN}
    with pytest.raises(Exception, match="401"):
        Caller(url, "wrong", {}).chat(KEPT)
    with pytest.raises(Exception, match="404"):
        client.chat("unknown")
    for path in ("/v1/unload_lora_adapter", "/unload_lora_adapter", "/adapters"):
        with pytest.raises(urllib.error.HTTPError, match="403"):
            post(url + path, {"lora_name": OWN})

    def answers_until(done):
        seen = set()
        while not done.is_set():
            seen.add(client.chat(KEPT))
        return seen

    with ThreadPoolExecutor() as pool:
        done = threading.Event()
        asking = [pool.submit(answers_until, done) for _ in range(2)]
        try:
            load(agent_url, "beta")
        finally:
            done.set()
    assert set().union(*(one.result() for one in asking)) <= {answers[KEPT], answers[OWN]}
    assert client.chat(KEPT) == answers[OWN]

    if kind == "sglang":
        assert client.chat(f"{BASE}:{KEPT}") == answers[OWN]
        return
    page = urllib.request.urlopen(f"{url}/metrics", timeout=60).read().decode()
    series = [line.rpartition(" ")[0] for line in page.splitlines() if line.startswith("vllm:lora_requests_info")]
    assert any(KEPT in line for line in series) and "@" not in "".join(series) and len(set(series)) == len(series)
    assert preflight(url) == preflight(engine_url)


def preflight(url):
    connection = http.client.HTTPConnection(url.removeprefix("http://"))
    headers = {"Origin": "http://localhost:3000", "Access-Control-Request-Method": "POST"}
    connection.request("OPTIONS", "/v1/chat/completions", headers=headers)
    answer = connection.getresponse()
    return answer.status, answer.headers["Access-Control-Allow-Methods"], answer.read()
