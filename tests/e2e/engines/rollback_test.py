"""Bad and good updates, an undo and new workers during a store outage, under traffic on two real vLLM workers."""

import contextlib
import json
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

from harness.copying_fleet import CountedStore
from harness.paths import DYNAMOD
from on_demand_test import START_SECONDS, Fleet, is_ready, write_reference

WORKERS = "--selector=nvidia.com/dynamo-component-type=worker"
KEPT, ON_DEMAND = "a0", "a1"


class Client:
    """Asks one model until it is stopped. Any failed request fails the test."""

    def __init__(self, fleet: Fleet, name: str, pool: ThreadPoolExecutor):
        self.fleet, self.name = fleet, name
        self.answers: list[str] = []
        self.stopped = threading.Event()
        self.running = pool.submit(self.run)

    def run(self) -> None:
        while not self.stopped.wait(0.5):
            self.answers.append(self.fleet.ask(f"team/{self.name}"))

    def wait_for_answer(self, answer: str) -> None:
        seen = len(self.answers)
        self.fleet.wait_for(lambda: self.running.done() or answer in self.answers[seen:], f"an answer of {self.name}")
        if self.running.done():
            self.running.result()

    def stop(self) -> None:
        self.stopped.set()
        self.running.result()


def add_gate(component: dict) -> None:
    component["podTemplate"]["metadata"] = {"annotations": {"dynamod.dev/adapter-gate": "true"}}


def rollout(fleet: Fleet, *words: str) -> subprocess.CompletedProcess:
    kubeconfig = f"--kubeconfig={fleet.directory / 'data' / 'kubeconfig'}"
    command = [DYNAMOD, "kubectl", "rollout", *words, kubeconfig, "--timeout=300s"]
    return subprocess.run(command, text=True, capture_output=True, check=False)


def patch(fleet: Fleet, name: str, **spec) -> None:
    fleet.kubectl("patch", "dynamomodel", name, "--type=merge", "-p", json.dumps({"spec": spec}))


def test_no_request_fails_through_updates_an_outage_an_undo_and_new_workers(tmp_path):
    reference = write_reference(tmp_path, 2)
    first, second = reference.answers
    good = {path.name: path.read_bytes() for path in (tmp_path / "adapters/1").glob("adapter_*")}
    weights = good["adapter_model.safetensors"]
    not_finite = good | {"adapter_model.safetensors": weights[:-4] + b"\xff\xff\xff\x7f"}
    store = CountedStore(tmp_path / "adapters/0")
    threading.Thread(target=store.serve_forever, daemon=True).start()
    fleet = Fleet("vllm", reference, tmp_path, 2, add_gate, store.variables())

    with contextlib.ExitStack() as stack:
        stack.callback(store.shutdown)
        stack.callback(fleet.up.stop, START_SECONDS)
        fleet.wait_ready(2)

        def update(version: str, status: int) -> None:
            for name in (KEPT, ON_DEMAND):
                patch(fleet, name, source={"uri": f"s3://b/{version}"})
                done = rollout(fleet, "status", name)
                assert done.returncode == status, done.stderr

        patch(fleet, KEPT, placement={"policy": "All"})
        update("v1", status=0)
        pool = stack.enter_context(ThreadPoolExecutor(2))
        clients = [Client(fleet, name, pool) for name in (KEPT, ON_DEMAND)]
        for client in clients:
            stack.callback(client.stop)

        def expect(answer: str) -> None:
            for client in clients:
                client.wait_for_answer(answer)

        expect(first)
        store.serve_files(not_finite)
        update("nan", status=1)
        expect(first)
        store.serve_files(good)
        update("v2", status=0)
        expect(second)

        store.is_down = True
        for name in (KEPT, ON_DEMAND):
            done = rollout(fleet, "undo", name)
            assert done.returncode == 0, done.stderr
        expect(first)

        clients.pop().stop()  # only kept copies move to new workers
        old = {pod["metadata"]["uid"] for pod in fleet.get("pods", WORKERS)}
        variable = {"name": "GENERATION", "value": "2"}
        change = [{"op": "add", "path": "/spec/components/0/podTemplate/spec/containers/0/env/-", "value": variable}]
        fleet.kubectl("patch", "dgd", "fleet", "--type=json", "-p", json.dumps(change))
        for left in (1, 0):
            fleet.wait_for(
                lambda left=left: len(old & {pod["metadata"]["uid"] for pod in fleet.get("pods", WORKERS)}) <= left,
                "a new worker",
            )
        fleet.wait_for(lambda: is_ready(fleet.get("dynamomodels")[0]), "the kept copies")
        expect(first)
        assert set(clients[0].answers) == {first, second}
