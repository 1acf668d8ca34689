"""A rolling update while clients ask: enough workers serve at each moment, and with the adapter gate they hold the adapter."""

import pytest
from conftest import EXAMPLES, START_SECONDS, WORKERS, eventually

from harness.rollout import ADAPTER, GATED_GRAPH, GRAPH, Store, WorkerWatch, adapters_on, is_true, model


@pytest.fixture
def rollout(machine, tmp_path):
    """rollout(graph): two workers hold the adapter, its store is held, and both are being replaced."""
    watches = []
    store = Store()

    def begin(graph: str):
        (tmp_path / "graph.yaml").write_text(graph)
        (tmp_path / "model.json").write_text(model(store.uri))
        machine.start("--gpus=4", f"--image-map={EXAMPLES}/mock/images.yaml")
        machine.kubectl("apply", "-f", tmp_path / "graph.yaml", "-f", tmp_path / "model.json")
        eventually(lambda: ready_endpoints(machine) == 2, "loaded on both workers")
        watch = WorkerWatch(machine.environment())
        watches.append(watch)
        eventually(lambda: watch.counts, "both are seen")
        old = set(machine.pods(*WORKERS))
        store.hold()
        machine.kubectl("rollout", "restart", "deployment/my-deployment-worker")
        return store, watch, old

    yield begin
    store.release()
    for watch in watches:
        watch.stop()


def ready_endpoints(machine) -> int:
    return machine.get("dynamomodel", "my-lora").get("status", {}).get("readyEndpoints", 0)


def wait_for_rollout(machine, old: set[str]) -> None:
    machine.kubectl("rollout", "status", "deployment/my-deployment-worker", f"--timeout={START_SECONDS}s")
    eventually(lambda: not old & set(machine.pods(*WORKERS)), "the old workers are gone")


def test_without_the_gate_the_base_model_serves_and_the_adapter_comes_later(machine, rollout):
    store, watch, old = rollout(GRAPH)
    wait_for_rollout(machine, old)
    # This is what the gate is for: the workers that held the adapter are gone, and the new ones wait for its store.
    assert [adapters_on(pod) for pod in machine.pods(*WORKERS).values()] == [set(), set()]
    store.release()
    eventually(lambda: ready_endpoints(machine) == 2, "loaded on the new workers")
    assert min(watch.counts) == 2


def test_with_the_gate_a_rollout_takes_no_adapter_away(machine, rollout):
    store, watch, old = rollout(GATED_GRAPH)

    def waiting() -> list[str]:
        return [condition["message"] for name, pod in machine.pods(*WORKERS).items() if name not in old
                for condition in pod["status"].get("conditions", [])
                if condition["type"] == "dynamod.dev/AdaptersLoaded" and is_true(pod, "ContainersReady")]

    eventually(waiting, "a new worker runs and waits")
    assert waiting() == [f"1 adapter(s) that other workers hold are missing: {ADAPTER}"]
    assert watch.serving == old
    store.release()
    wait_for_rollout(machine, old)
    assert min(watch.counts) == 2
    assert watch.without_adapter == set()
    assert [adapters_on(pod) for pod in machine.pods(*WORKERS).values()] == [{ADAPTER}, {ADAPTER}]
