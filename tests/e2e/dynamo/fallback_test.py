"""`Replicas` models on Dynamo 1.3, whose workers answer an unknown name with the base model."""

import time
from collections import Counter
from contextlib import contextmanager

import pytest

from dynamo_graph import BASE, TINY, Clients, Graph, version
from harness import canary, workers
from harness.up import lora

BETA = version(TINY / "adapters/beta")
WORKERS = 3
KEPT_SLOTS = 2
# The operator unloads a surplus copy within 2 s, and the frontend learns of that within another.
SETTLING_SECONDS = 4
# An agent keeps a released copy in the engine for this long.
RELEASED_SECONDS = 10


class OldGraph(Graph):
    dynamo = workers.FALLS_BACK_TO_BASE

    def add(self, name):
        self.apply(lora(name, BASE, BETA.uri, placement={"policy": "Replicas", "replicas": 1}))
        self.kubectl("wait", "--for=condition=Ready", f"--timeout={canary.WAIT_SECONDS}s", f"dm/{name}")
        time.sleep(SETTLING_SECONDS)

    def holders(self, name):
        return [one["podName"] for one in self.get("dm", name)["status"]["endpoints"] if one.get("ready")]

    def scale(self, name, replicas):
        self.patch(name, placement={"replicas": replicas})
        time.sleep(SETTLING_SECONDS)


class BareGraph(OldGraph):
    """Clients call the frontend. The model `support` takes one host slot on each worker."""

    def __init__(self, folder, roles, mode):
        super().__init__(folder, dict.fromkeys(roles, WORKERS), mode)
        del self.manifest["metadata"]["annotations"]
        for worker in self.manifest["spec"]["components"][1:]:
            worker["podTemplate"]["spec"]["containers"][0]["args"].append(f"--max-cpu-loras={KEPT_SLOTS + 1}")

    def urls(self, _kind):
        return super().urls("frontend")


@contextmanager
def asking(graph, name, may_fail=False):
    """Every answer until the block ends must have the adapter's words."""
    with Clients(lambda _: graph.ask(name)) as clients:
        clients.wait_for_more(20)
        yield
        clients.wait_for_more(100)
    assert clients.replies[-1].text == BETA.answer
    others = Counter(reply.text for reply in clients.replies if reply.text != BETA.answer)
    assert not {text: count for text, count in others.items() if not (may_fail and text.startswith(("500", "503")))}


@pytest.mark.parametrize(
    ("roles", "mode"),
    [(["worker"], "round-robin"), (["prefill", "decode"], "kv"), (["prefill", "decode"], "round-robin")],
)
def test_the_base_model_never_answers_beyond_the_slots(tmp_path, roles, mode):
    names = [f"model-{number}" for number in range(WORKERS * KEPT_SLOTS + 1)]
    with BareGraph(tmp_path, roles, mode) as graph:
        graph.add(names[0])
        with asking(graph, names[0]):
            for name in names[1:]:
                graph.add(name)
        assert {len(graph.holders(name)) for name in names} == {WORKERS * len(roles)}

        with asking(graph, names[2]):
            graph.scale(names[2], 3)
            graph.scale(names[2], 1)
        assert graph.get("dm", names[2])["status"]["replicas"] == 1

        for role in roles:
            holder = next(pod for pod in graph.holders(names[-1]) if role in pod)
            with asking(graph, names[-1], may_fail=True):
                graph.kubectl("delete", "pod", holder, "--force", "--grace-period=0")
                time.sleep(SETTLING_SECONDS)

        graph.scale(names[0], 0)
        assert not graph.get("dm", names[0])["status"].get("endpoints")


@pytest.mark.parametrize("decoder", ["decode", "worker"])
def test_the_base_model_never_prefills_for_a_decode_copy_that_loads_first(tmp_path, decoder):
    graph = BareGraph(tmp_path, ["prefill", decoder], "kv")
    graph.manifest["spec"]["components"][1]["podTemplate"]["spec"]["containers"][0]["args"].append("--load-seconds=4")
    with graph, Clients(lambda _: graph.ask("model")) as clients:
        graph.add("model")
        clients.wait_for_more(20)
    assert {reply.text for reply in clients.replies if not reply.text.startswith(("404", "503"))} == {BETA.answer}


def test_a_gateway_hides_the_unload_of_a_prefill_copy(tmp_path):
    with OldGraph(tmp_path, {"prefill": 3, "decode": 2}, "kv") as graph:
        graph.add("model")
        graph.scale("model", 3)
        with asking(graph, "model"):
            graph.scale("model", 2)
            time.sleep(RELEASED_SECONDS)
        assert len(graph.holders("model")) == 4
