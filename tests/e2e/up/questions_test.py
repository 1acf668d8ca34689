"""What an operator asks of a fleet, answered by the plugin. tests/sim/gateway has the lasting outages."""

import http.client
import json
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest

from conftest import EXAMPLES, eventually
from harness.copying_fleet import BASE, CopyingFleet
from harness.mock_fleet import chat, post
from harness.up import WAIT_SECONDS, lora


class Fleet(CopyingFleet):
    """One worker, with one batch slot and two host slots."""

    def _graph(self):
        graph = super()._graph()
        [main] = graph["spec"]["components"][0]["podTemplate"]["spec"]["containers"]
        main["args"] += ["--host-slots=2", "--batch-slots=1"]
        return graph

    def serve(self, *names):
        for name in names:
            self.store.others[name], _ = self.store.new_version()
            self.declare(name, "OnDemand")

    def chat(self, name, headers=None, **members):
        connection = http.client.HTTPConnection(self.gateway, 8000, timeout=WAIT_SECONDS)
        return post(connection, chat(name, **members), headers=headers)

    def plugin(self, *words):
        done = self.dynamod("kubectl", *words)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def view(self):
        return json.loads(self.plugin("status", "-o", "json"))

    @contextmanager
    def clients(self, names, **members):
        """One for each name, which asks again as soon as it has its answer."""
        stopped = threading.Event()

        def ask(name):
            while not stopped.is_set():
                self.chat(name, **members)

        with ThreadPoolExecutor(len(names)) as pool:
            running = [pool.submit(ask, name) for name in names]
            try:
                yield
            finally:
                stopped.set()
        for client in running:
            client.result()


@pytest.fixture
def fleet(tmp_path):
    with Fleet(tmp_path, EXAMPLES / "adapters/hello", workers=1) as made:
        yield made


def test_status_has_the_last_use_and_compares_the_canary(fleet):
    fleet.serve("used", "idle")
    eventually(lambda: fleet.chat("used").status == 200, "an answer")
    fleet.plugin("canary", "set", "used", "s3://b/next", "--weight=0")
    eventually(lambda: fleet.chat("used", {"x-dynamod-version": "canary"}, max_tokens=2).status == 200, "the canary")
    answer = fleet.chat("used", {"x-request-id": "ticket-1"}, max_tokens=100)
    assert answer.headers["x-request-id"] == "ticket-1"
    assert "generation;dur=" in answer.headers["server-timing"]

    idle, used = fleet.view()["models"]
    assert idle["lastUsed"] is None
    assert used["lastUsed"] >= used["watchedSince"] == idle["watchedSince"]
    totals = used["canary"]["totals"]
    assert totals["canary"]["finishReasons"] == {"stop": 0, "length": 1, "toolCalls": 0, "other": 0}
    assert (totals["canary"]["meanOutputTokens"], totals["stable"]["finishReasons"]["stop"]) == (2, 1)
    text = fleet.plugin("status")
    assert "Unused adapters: 1 of 2, watched since " in text
    assert "Canary of used, since " in text


def test_top_says_that_batch_slots_are_short(fleet):
    fleet.serve("a", "b")
    assert "The workers are keeping up." in fleet.plugin("top", "--once")
    with fleet.clients(["a", "b"] * 3):
        eventually(lambda: "Batch slots are short" in fleet.plugin("top", "--once"), "the sentence")


def test_status_and_top_name_a_model_that_never_loads(fleet):
    fleet.store.others["cut"] = fleet.store.files | {"adapter_model.safetensors": b"cut short"}
    fleet.apply(lora("cut", BASE, "s3://b/cut", placement={"policy": "OnDemand"}))
    with fleet.clients(["cut"]):
        eventually(lambda: "failed" in (fleet.view()["models"][0]["symptom"] or ""), "the symptom")
        assert fleet.view()["attention"][0]["name"] == "cut"
        assert "cut: Of " in fleet.plugin("top", "--once")
