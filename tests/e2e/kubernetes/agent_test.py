"""`dynamod agent` before a real Dynamo worker: completions prove which weights the engine serves."""

import json
import shutil
import signal

import pytest

from conftest import LoraModel, wait_for
from harness import workers
from harness.operator import Operator
from harness.paths import DYNAMOD
from harness.process import Process

_WORKER, _AGENT = "10.200.3.5", "10.200.3.6"  # both on port 9090
_NAME = "my-custom-lora"
_LIMIT = 300  # seconds: a loaded machine is slow, not wrong


class Agent:
    def __init__(self, folder, address: str = _AGENT, engine: tuple = ("dynamo", "--engine-url", workers.worker_url(_WORKER))):
        self.folder, self.address, self.engine = folder, address, engine
        self.process = None
        self.start()

    def start(self, faults: str = "") -> None:
        environment = {"DYNAMOD_FAULTS": faults, "AWS_ENDPOINT_URL": workers.S3_URL, "AWS_ACCESS_KEY_ID": "test",
                       "AWS_SECRET_ACCESS_KEY": "test"}
        self.process = Process("agent", [
            DYNAMOD, "agent", "--engine", *self.engine, "--host", self.address, "--cache-dir", self.folder / "cache",
            "--max-lora-rank", "16", "--base-model", workers.BASE_MODEL, "--agent-auth=false",
            "--no-base-search"],  # a tiny model has that name
            self.folder / f"agent-{self.address}.log", environment)
        self.process.wait_until(self.ready, _LIMIT, "health")

    def ready(self) -> bool:
        try:
            return workers.call("GET", f"{workers.worker_url(self.address)}/health", limit_seconds=5)[0] == 200
        except OSError:
            return False

    def load(self, uri: str) -> tuple[int, dict]:
        code, body = workers.call("POST", f"{workers.worker_url(self.address)}/v1/loras",
                                  {"lora_name": _NAME, "source": {"uri": uri}}, _LIMIT)
        return code, json.loads(body)

    def unload(self) -> tuple[int, dict]:
        code, body = workers.call("DELETE", f"{workers.worker_url(self.address)}/v1/loras/{_NAME}", None, _LIMIT)
        return code, json.loads(body)


@pytest.fixture
def fleet(tmp_path):
    with workers.Fleet(tmp_path / "fleet") as fleet:
        fleet.start_worker(_WORKER)
        fleet.start_frontend()
        yield fleet


@pytest.fixture
def agent(fleet, tmp_path):
    agent = Agent(tmp_path)
    yield agent
    agent.process.kill()


def test_replaces_keeps_and_survives(fleet, agent, tmp_path):
    def answers_with(adapter: str) -> None:
        wait_for(lambda: workers.ask(_NAME) == fleet.answer(adapter), f"an answer with {adapter}", _LIMIT)

    with workers.S3(tmp_path) as s3:
        # Two prefixes that a stock worker's cache takes for one.
        alpha = s3.upload(fleet.adapter("alpha"), "loras", "team/a")
        beta = s3.upload(fleet.adapter("beta"), "loras", "team_a")
        bigrank = s3.upload(fleet.adapter("bigrank"), "loras", "big")
        broken = s3.upload(fleet.adapter("broken"), "loras", "broken")

        assert agent.load(alpha)[1]["message"] == f"LoRA adapter '{_NAME}' loaded successfully"
        answers_with("alpha")
        assert agent.load(alpha)[1]["message"] == f"LoRA adapter '{_NAME}' already loaded"
        assert agent.load(beta)[1]["message"] == f"LoRA adapter '{_NAME}' hot-swapped successfully"
        answers_with("beta")

        assert agent.load(bigrank)[1]["reason"] == "RankTooHigh"
        assert agent.load(broken)[1]["reason"] == "InvalidAdapter"
        answers_with("beta")

        # New content at the same URI.
        s3.upload(fleet.adapter("gamma"), "loras", "team_a")
        assert agent.load(beta)[0] == 200
        answers_with("gamma")

    # From here on the store is gone.
    fleet.restart_worker(_WORKER)
    wait_for(lambda: workers.adapters_on(_WORKER) == {_NAME}, "the adapter in the new worker", _LIMIT)
    answers_with("gamma")

    agent.process.signal(signal.SIGKILL)
    agent.process.kill()
    agent.start()
    assert workers.adapters_on(_AGENT) == {_NAME}
    assert agent.load(beta)[1]["message"] == f"LoRA adapter '{_NAME}' already loaded"
    answers_with("gamma")

    assert agent.unload()[1]["message"] == f"LoRA adapter '{_NAME}' unloaded successfully"
    assert workers.adapters_on(_WORKER) == set()
    assert agent.unload()[0] == 200


@pytest.mark.parametrize("place", ["agent.before_unload", "agent.after_unload", "agent.after_load"])
def test_killed_while_it_replaces(fleet, agent, place):
    """A worker does not say from where its adapters are: what may be either makes way for the last good one."""
    alpha, beta = (f"file://{fleet.adapter(name)}" for name in ("alpha", "beta"))
    assert agent.load(alpha)[0] == 200
    agent.process.kill()
    agent.start(f"{place}:1")
    with pytest.raises(OSError):
        agent.load(beta)
    agent.process.kill()
    agent.start()
    assert workers.adapters_on(_AGENT) == workers.adapters_on(_WORKER) == {_NAME}
    wait_for(lambda: workers.ask(_NAME) == fleet.answer("alpha"), "an answer with alpha", _LIMIT)
    assert agent.load(beta)[0] == 200
    wait_for(lambda: workers.ask(_NAME) == fleet.answer("beta"), "an answer with beta", _LIMIT)


def test_a_folder_may_go_after_the_load(fleet, agent, tmp_path):
    """A stock worker dies when the files of an adapter go."""
    shutil.copytree(fleet.adapter("alpha"), tmp_path / "mine")
    assert agent.load(f"file://{tmp_path}/mine")[0] == 200
    shutil.rmtree(tmp_path / "mine")
    fleet.restart_worker(_WORKER)
    wait_for(lambda: workers.ask(_NAME) == fleet.answer("alpha"), "an answer with alpha", _LIMIT)


def test_the_operator_takes_agents_for_workers(cluster, installed, make_stage, tmp_path):
    """Without a model: the mock engine. The agents share one cache, as those of a node do."""
    stage = make_stage()
    addresses = ("10.200.3.7", "10.200.3.8")
    agents = [Agent(tmp_path, address, ("mock",)) for address in addresses]
    model = LoraModel(cluster, stage.kubelet.namespace)
    try:
        for number, address in enumerate(addresses):
            stage.kubelet.create_worker_pod(f"agent-{number}", address, workers.BASE_MODEL)
        with Operator(tmp_path, installed):
            model.create(f"file://{stage.fleet.adapter('alpha')}")
            wait_for(lambda: model.ready(2), "both endpoints ready", _LIMIT)
            assert [workers.adapters_on(address) for address in addresses] == [{_NAME}, {_NAME}]
            model.set_source(f"file://{stage.fleet.adapter('beta')}")
            wait_for(lambda: model.ready(2), "both endpoints ready again", _LIMIT)
            model.set_source(f"file://{stage.fleet.adapter('bigrank')}")
            wait_for(lambda: {end.get("reason") for end in model.endpoints()} >= {"RankTooHigh"}, "the agent's own reason", _LIMIT)
            model.delete()
            wait_for(model.gone, "object gone", _LIMIT)
            assert [workers.adapters_on(address) for address in addresses] == [set(), set()]
    finally:
        for number, agent in enumerate(agents):
            agent.process.kill()
            stage.kubelet.delete(f"agent-{number}")
