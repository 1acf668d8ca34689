"""An update never takes away the last worker that serves a name, and one with enough room ends.

Kubernetes' scheduler and controller manager and Dynamo's frontend are real. Only one cluster can run at a time, so
each class has its own.
"""

import json
import sys
import time
from collections import Counter
from contextlib import contextmanager

import pytest

from dynamo_graph import BASE, DISAGGREGATED, TINY, VERSION, Clients
from harness import canary, machine, releases, tiny_model, workers
from harness.paths import DYNAMOD, STAND_INS
from harness.up import lora
from harness.workers import BROKEN_TEMPLATE, GOOD_TEMPLATE
from real_graph import RealGraph

pytestmark = pytest.mark.real_controllers

# A long answer takes 8 s. By default, dynamo.vllm aborts its answers 5 s after SIGTERM.
SHORT, LONG = 4, 400
# This outlasts every timer after which an update used to stop old workers for new ones that were merely ready.
PAUSE_SECONDS = 20
ONE_COPY = {"policy": "Replicas", "replicas": 1}
OWN_IMAGE = "registry.example/ml/inference:1.6.1"
LATEST = "nvcr.io/nvidia/ai-dynamo/vllm-runtime:latest"


class Fleet(RealGraph):
    """Without a gateway, clients call the frontend."""

    def __init__(self, folder, roles, has_gateway=True, image=None, program=DYNAMOD):
        super().__init__(folder, "round-robin", program, roles)
        self.entry = "gateway" if has_gateway else "frontend"
        self.adapters = {BASE: None, "support": TINY / "adapters/alpha"}
        self.main(list(roles)[-1])["startupProbe"]["initialDelaySeconds"] = 3
        for name in self.templates if image else ():
            self.main(name)["image"] = image
        if not has_gateway:
            del self.manifest["metadata"]["annotations"]
            self.main("frontend")["args"].append("--migration-limit=1")
            for role in roles:  # A worker without an agent always waits for 15 s less than this.
                self.templates[role]["spec"]["terminationGracePeriodSeconds"] = 30

    def images(self):
        engine, agent = super().images()
        return [engine, engine | {"pattern": OWN_IMAGE}, agent]

    def urls(self, _kind):
        return super().urls(self.entry)

    def add(self, adapter, *names, **spec):
        self.adapters |= dict.fromkeys(names, TINY / "adapters" / adapter)
        self.apply(*(lora(name, BASE, self.adapters[name].as_uri(), **spec) for name in names))
        self.kubectl("wait", "--for=condition=Ready", "--timeout=120s", "dm", *names)
        canary.wait_for(lambda: not any(self.fault_of(name, SHORT) for name in names), "answers of the new models")

    def fault_of(self, name, tokens, stream=False):
        """Sends one request, and returns its answer if that is not the right one."""
        text = self.ask(name, stream, tokens).text
        return None if text == tiny_model.answer(TINY / "model", self.adapters[name], tokens) else (name, text[-200:])

    @contextmanager
    def traffic(self, lengths=(SHORT, LONG), is_excused=lambda _: False):
        """Each model has a client for each length. No request may fail or get other words during the block."""
        cases = [(name, tokens) for name in self.adapters for tokens in lengths]

        def send(number):
            time.sleep(0.01 * len(cases))
            return self.fault_of(*cases[number], stream=number % 4 in (1, 2))

        with Clients(send, len(cases)) as clients:
            clients.wait_for_more(len(cases))
            yield
            clients.wait_for_more(10 * len(cases))
        faults = Counter(filter(None, clients.replies))
        print(f"{len(clients.replies)} requests, of which {faults.total()} failed")
        assert not {fault: count for fault, count in faults.items() if not is_excused(fault[1])}

    def append(self, flag):
        for role in self.roles:
            self.main(role)["args"].append(flag)
        self.apply(self.manifest)

    def remove(self, flag):
        """Does not apply the manifest."""
        for role in self.roles:
            self.main(role)["args"].remove(flag)

    def conditions(self):
        return {one["type"]: one for one in self.get("dgd", "fleet")["status"]["conditions"]}

    def wait_for_end(self):
        """Also waits for the old pods to exit, because their answers can be cut until then."""
        canary.wait_for(self.has_settled, "the end of the update")
        canary.wait_for(lambda: sum(len(self.pods(role)) for role in self.roles) == len(self.workers()), "the exits")
        assert "UpdatePaused" not in self.conditions()
        assert "pausedBy" not in self.get("dgd", "fleet")["status"]

    def check_replaced(self, old):
        self.wait_for_end()
        assert len(self.workers()) == len(old)
        assert not old.keys() & self.workers().keys()

    def check_paused(self, old, reason, name):
        """Checks that the update keeps all the `old` workers, and that status, event and `why` name the model."""

        def is_paused():
            assert old.keys() <= self.workers().keys()
            return "UpdatePaused" in self.conditions()

        def has_event():
            events = self.get("events", "--field-selector=reason=UpdatePaused,type=Warning")["items"]
            return any(one["involvedObject"]["name"] == "fleet" and name in one["message"] for one in events)

        canary.wait_for(is_paused, "the pause")
        time.sleep(PAUSE_SECONDS)
        assert is_paused()
        paused, ready = (self.conditions()[kind] for kind in ("UpdatePaused", "Ready"))
        assert (paused["status"], paused["reason"], ready["status"]) == ("True", reason, "False")
        assert name in paused["message"]
        assert "revert" in paused["message"].lower()
        status = self.get("dgd", "fleet")["status"]
        assert status.get("pausedBy", []) == ([] if name == BASE else [name])
        assert status["rollingUpdate"]["phase"] != "Completed"
        canary.wait_for(has_event, "the event")
        assert "paused" in self.dynamod("kubectl", "status").stdout
        assert "paused in graph fleet" in self.dynamod("kubectl", "why", name).stdout


class TestRolesBehindAGateway:
    @pytest.fixture(scope="class")
    def graph(self, tmp_path_factory):
        graph = Fleet(tmp_path_factory.mktemp("roles"), DISAGGREGATED)
        for role in graph.roles:
            graph.main(role)["args"].append("--max-lora-rank=64")
            graph.main(role)["resources"] = {"limits": {"nvidia.com/gpu": "1"}}
        with graph:
            graph.add("beta", "few", placement=ONE_COPY)
            yield graph

    def test_a_broken_template_pauses_until_it_is_reverted(self, graph):
        old = graph.workers()
        with graph.traffic():
            graph.append(BROKEN_TEMPLATE)
            graph.check_paused(old, "FrontendRejectsWorkers", BASE)
            graph.remove(BROKEN_TEMPLATE)
            graph.apply(graph.manifest)
            graph.wait_for_end()
        assert graph.workers() == old

    def test_an_adapter_beyond_the_new_rank_pauses_until_it_is_suspended(self, graph):
        graph.add("bigrank", "wide")
        old = graph.workers()
        with graph.traffic():
            graph.remove("--max-lora-rank=64")
            graph.append("--max-lora-rank=16")
            graph.check_paused(old, "ModelNotServed", "wide")
            assert "RankTooHigh" in graph.conditions()["UpdatePaused"]["message"]
        del graph.adapters["wide"]
        with graph.traffic():
            graph.patch("wide", suspend=True)
            graph.check_replaced(old)
        graph.kubectl("delete", "dm", "wide")

    def test_an_update_ends_under_a_quota_with_one_spare_gpu(self, graph):
        old = graph.workers()
        graph.kubectl("create", "quota", "gpus", f"--hard=requests.nvidia.com/gpu={len(old) + 1}")
        canary.wait_for(lambda: graph.get("quota", "gpus")["status"].get("used"), "the quota's count")
        with graph.traffic():
            graph.edit(*graph.roles)
            graph.check_replaced(old)
        assert any("exceeded quota" in event["message"] for event in graph.get("events")["items"])
        graph.kubectl("delete", "quota", "gpus")

    def test_an_update_ends_without_a_spare_gpu(self, graph):
        old = graph.workers()
        main = {"name": "main", "image": LATEST, "command": ["sleep", "infinity"]}
        main["resources"] = {"limits": {"nvidia.com/gpu": machine.GPUS - len(old)}}
        graph.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "other"}, "spec": {"containers": [main]}})
        graph.kubectl("wait", "--for=condition=PodScheduled", "--timeout=120s", "pod/other")
        # This fixes the worst order of scheduling, in which one role takes every GPU that it can.
        graph.kubectl("create", "priorityclass", "first", "--value=1", "--preemption-policy=Never")
        graph.templates["prefill"]["spec"]["priorityClassName"] = "first"
        for role in graph.roles:
            annotations = {"nvidia.com/deployment-rolling-update-max-unavailable": "1"}
            graph.templates[role]["metadata"] = {"annotations": annotations}
        with graph.traffic():
            graph.edit(*graph.roles)
            graph.check_replaced(old)


class TestWorkersWithoutAGateway:
    @pytest.fixture(scope="class")
    def graph(self, tmp_path_factory):
        graph = Fleet(tmp_path_factory.mktemp("workers"), {"worker": 4}, has_gateway=False)
        # A copy that is lost takes long enough to replace for clients to notice.
        graph.main("worker")["args"] += ["--max-cpu-loras=5", "--load-seconds=1"]
        with graph:
            yield graph

    def test_a_broken_template_pauses_until_it_is_fixed(self, graph):
        graph.templates["worker"]["metadata"] = {
            "annotations": {"nvidia.com/deployment-rolling-update-max-unavailable": "0"}
        }
        old = graph.workers()
        with graph.traffic():
            graph.append(BROKEN_TEMPLATE)
            graph.check_paused(old, "FrontendRejectsWorkers", BASE)
            graph.remove(BROKEN_TEMPLATE)
            del graph.templates["worker"]["metadata"]
            graph.append(GOOD_TEMPLATE)
            graph.check_replaced(old)

    def test_a_restart_loses_no_single_copy(self, graph):
        graph.add("beta", *(f"model-{number}" for number in range(8)), placement=ONE_COPY)
        old = graph.workers()
        # The clients know only the running frontend, so its own restart is held back.
        graph.kubectl("rollout", "pause", "deployment/fleet-frontend")
        # The frontend learns of an unload a moment late, and then answers 400. See docs/guarantees.md.
        with graph.traffic(is_excused=lambda answer: "Invalid request" in answer):
            graph.manifest["spec"]["restart"] = {"id": "1", "strategy": {"order": ["worker", "frontend"]}}
            graph.apply(graph.manifest)
            canary.wait_for(lambda: graph.restarting() == ["frontend"], "the end of the workers' restart")
            canary.wait_for(lambda: len(graph.pods("worker")) == len(old), "the exits")
        assert not old.keys() & graph.workers().keys()


@pytest.mark.parametrize("image", [OWN_IMAGE, LATEST])
def test_an_image_of_unknown_version_gets_a_generation(tmp_path, image):
    with Fleet(tmp_path, {"worker": 2}, has_gateway=False, image=image) as graph:
        old = graph.workers()
        with graph.traffic():
            graph.append("--max-model-len=512")
            graph.check_replaced(old)
        [suffix] = set(graph.workers().values())
        assert suffix not in old.values()
        counted = json.loads(workers.call("GET", f"{graph.url}/v1/models/{BASE}/ready")[1])["namespaces"]
        assert counted[f"default-fleet-{suffix}"]["worker_types"]["aggregated"]["workers"] == len(old)


class PlainFleet(Fleet):
    engine_port = 8000

    def __init__(self, folder, program):
        super().__init__(folder, {"worker": 3}, program=program)
        del self.manifest["spec"]["components"][0], self.main("worker")["command"]
        self.manifest["metadata"]["annotations"] = {"dynamod.dev/gateway": "true", "dynamod.dev/agent": "inject"}
        self.main("worker")["image"] = "vllm/vllm-openai:v0.31.0"
        self.main("worker")["args"].append("--token-seconds=0.02")

    def images(self):
        engine, *_, agent = super().images()
        entrypoint = [sys.executable, str(STAND_INS / "batching_engine.py"), "vllm"]
        return [{"pattern": "vllm/*", "entrypoint": entrypoint, "env": engine["env"]}, agent]


class TestUpgradeFromThePreviousRelease:
    @pytest.fixture
    def graph(self, request, tmp_path):
        program = releases.program_of(releases.PREVIOUS)
        if request.param == "plain":
            graph = PlainFleet(tmp_path, program)
        else:
            graph = Fleet(
                tmp_path, DISAGGREGATED, image=OWN_IMAGE if request.param != VERSION else None, program=program
            )
        with graph:
            yield graph

    @staticmethod
    def templates(graph):
        """A new ReplicaSet would show a change of a pod template, even one that was undone later."""
        return {one["metadata"]["name"] for one in graph.get("replicasets")["items"]}

    @pytest.mark.parametrize("graph", [VERSION, "own image", "plain"], indirect=True)
    def test_no_pod_is_replaced(self, graph):
        old, templates = graph.workers(), self.templates(graph)
        with graph.traffic([SHORT]):
            graph.upgrade()
            graph.manifest["spec"]["components"][-1]["replicas"] += 1  # This shows that the new operator is at work.
            graph.apply(graph.manifest)
            graph.wait_for_end()
        assert old.keys() < graph.workers().keys()
        assert self.templates(graph) == templates

    @pytest.mark.parametrize("graph", [VERSION, "plain"], indirect=True)
    def test_an_update_that_is_halfway_ends_with_the_workers_that_it_has_started(self, graph):
        def started():
            pods = [pod for role in graph.roles for pod in graph.pods(role) if "nodeName" in pod["spec"]]
            return {pod["metadata"]["name"] for pod in pods} - old.keys()

        old = graph.workers()
        graph.edit(*graph.roles)
        canary.wait_for(lambda: len(started()) >= len(graph.roles), "a new pod of each role")
        graph.kubectl("cordon", "machine")  # The update stands still once these pods have replaced old ones.
        canary.wait_for(lambda: len(old.keys() - graph.workers().keys()) >= len(graph.roles), "the first stops")
        canary.wait_for(lambda: not any(graph.fault_of(name, SHORT) for name in graph.adapters), "answers")
        new, templates = started(), self.templates(graph)
        assert old.keys() & graph.workers().keys()
        with graph.traffic([SHORT]):
            graph.upgrade()
            graph.operator.wait_ready()
            graph.kubectl("uncordon", "machine")
            graph.check_replaced(old)
        assert new < graph.workers().keys()
        assert self.templates(graph) == templates
