"""Edits of real dynamo.vllm workers, on this machine's CPUs."""

import time

import pytest

from dynamo_graph import BASE, TINY, Clients, Graph
from harness import engine_environment, long_roll
from harness.metadata import NO_METADATA

pytestmark = pytest.mark.real_engine

FLAGS = "--max-loras=2 --max-num-seqs=8 --dtype=float32 --enforce-eager --num-gpu-blocks-override=256"
UPDATE_SECONDS = 1200


class VllmGraph(Graph):
    def __init__(self, folder):
        super().__init__(folder, {"worker": 2}, "round-robin")
        self.main = self.manifest["spec"]["components"][1]["podTemplate"]["spec"]["containers"][0]
        self.main["args"] = [f"--model={TINY}/model", "--served-model-name=chat", *FLAGS.split(), "--max-model-len=256"]
        # The pods share a network, so they cannot all have this port.
        self.main["command"][:0] = ["env", "-u", "DYN_FORWARDPASS_METRIC_PORT"]

    def images(self):
        engine, agent = super().images()
        variables = engine_environment.CPU | NO_METADATA | {"PYTHONPATH": str(engine_environment.ensure_correction())}
        return [engine | {"virtualenv": str(engine_environment.ensure().parent), "env": variables}, agent]

    def post(self, path, body, **options):
        return super().post(path, body | {"prompt": "hello world", "temperature": 0}, **options)

    def workers(self):
        return {pod["metadata"]["name"] for pod in self.pods("worker") if "deletionTimestamp" not in pod["metadata"]}


def test_new_workers_serve_a_longer_context_while_old_ones_still_run(tmp_path):
    with VllmGraph(tmp_path) as graph:
        names, old = (BASE, "support"), graph.workers()
        expected = {(name, graph.ask(name).text) for name in names}
        assert len({text for _, text in expected}) == 2
        assert not any(text[:3].isdigit() for _, text in expected), expected

        def send(number):
            time.sleep(0.5)
            return names[number], graph.ask(names[number], stream=number == 0).text

        def takes_long_request():
            time.sleep(1)
            return not graph.ask(BASE, tokens=300).text.startswith("400 ")

        assert not takes_long_request()
        with Clients(send, 2) as clients:
            graph.main["args"][-1] = "--max-model-len=512"
            graph.apply(graph.manifest)
            graph.process.wait_until(takes_long_request, UPDATE_SECONDS, "answer of a new worker")
            assert old & graph.workers()
            graph.kubectl("wait", "--for=condition=Ready", f"--timeout={UPDATE_SECONDS}s", "dgd/fleet")
            clients.wait_for_more(20)
        print(len(clients.replies), "requests")
        assert set(clients.replies) == expected
        assert not old & graph.workers()


class SlowVllmGraph(VllmGraph):
    def __init__(self, folder):
        super().__init__(folder)
        self.manifest["spec"]["components"][1]["replicas"] = 1
        self.main["args"] += ["--max-model-len=512", *long_roll.SLOW_FLAGS]

    def images(self):
        engine, agent = super().images()
        engine["env"]["PYTHONPATH"] = long_roll.slow_engine_path()
        return [engine, agent]


def test_a_stream_survives_a_roll_of_its_worker_its_frontend_and_its_gateway(tmp_path):
    with SlowVllmGraph(tmp_path) as graph:
        long_roll.check_streams_survive(graph, graph.manifest, "support")
