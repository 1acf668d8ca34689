"""A planned stop waits for running answers, and no longer. The engine aborts them on SIGTERM, as vLLM does."""

import json
import sys
import time

from conftest import START_SECONDS, WORKERS, eventually
from harness import tiny_model
from harness.long_stream import LongStream
from harness.paths import CACHE, DYNAMOD, REPOSITORY, STAND_INS

GATEWAYS = "-l", "nvidia.com/dynamo-component-type=gateway"
TOKEN_SECONDS = 0.1


class Graph:
    def __init__(self, machine, gateway_flags, pod=None, **container):
        self.machine = machine
        variables = {
            "PYTHONPATH": str(REPOSITORY / "examples/dynamo/engine"),
            "DYNAMOD_TINY_MODEL": str(tiny_model.ensure(CACHE) / "model"),
            "TEST_DIRECTORY": str(machine.folder),
        }
        engine = [sys.executable, str(STAND_INS / "batching_engine.py"), "vllm"]
        images = [
            {"pattern": "vllm/*", "entrypoint": engine, "env": variables},
            {"pattern": "dynamod:*", "entrypoint": [str(DYNAMOD)], "env": {"DYNAMOD_NO_BASE_SEARCH": "true"}},
        ]
        (machine.folder / "images.yaml").write_text(json.dumps({"images": images}))
        arguments = ["--model=m", "--sequences=64", f"--token-seconds={TOKEN_SECONDS}"]
        self.main = {"name": "main", "image": "vllm/vllm-openai", "args": arguments, **container}
        self.main["startupProbe"] = self.main["readinessProbe"] = {"periodSeconds": 1, "failureThreshold": 600}
        template = {"spec": {"containers": [self.main], **(pod or {})}}
        self.worker = {"name": "Worker", "type": "worker", "modelRef": {"name": "m"}, "podTemplate": template}
        self.annotations = {"dynamod.dev/gateway": "true", "dynamod.dev/agent": "inject"}
        self.annotations["dynamod.dev/gateway-args"] = gateway_flags
        machine.start("--image-map=images.yaml")
        eventually(lambda: machine.execute("kubectl", "get", "dgd").returncode == 0, "the definitions")
        self.apply()
        machine.kubectl("wait", "--for=condition=Ready", f"--timeout={START_SECONDS}s", "dgd/g")
        [gateway] = machine.pods(*GATEWAYS).values()
        self.url = f"http://{gateway['status']['podIP']}:8000"

    def apply(self):
        metadata, spec = {"name": "g", "annotations": self.annotations}, {"components": [self.worker]}
        kind = {"apiVersion": "nvidia.com/v1beta1", "kind": "DynamoGraphDeployment"}
        self.machine.apply(kind | {"metadata": metadata, "spec": spec})

    def pods(self):
        return {name: pod["metadata"] for name, pod in self.machine.pods().items() if name.startswith("g-")}

    def stops(self):
        status = json.loads(self.machine.dynamod("status", "-o", "json").stdout)
        return {stop["role"]: stop["runningAnswers"] for stop in status["stops"]}


def test_old_pods_wait_for_an_answer_and_end_with_it(machine):
    graph = Graph(machine, "--drain-delay=0s")
    old = graph.pods()
    [worker] = machine.pods(*WORKERS)
    stream = LongStream(graph.url, "m", 250).wait_begun()
    hang = machine.folder / worker  # The answer stands still until the test has seen both stops.
    hang.write_text("hang")
    graph.main["args"].append("--edited")
    graph.annotations["dynamod.dev/gateway-args"] += " --access-log"
    graph.apply()

    eventually(lambda: graph.stops() == {"worker": 1, "gateway": 1}, "both stops")
    assert all(graph.pods()[name]["deletionGracePeriodSeconds"] >= 1800 for name in old)
    assert f"The worker {worker} is stopping. It waits for 1 running answer" in machine.dynamod("status").stdout
    hang.unlink()
    assert stream.outcome() == "whole"
    eventually(lambda: not old.keys() & graph.pods().keys(), "the end of the old pods")


def test_a_second_deletion_shortens_a_stop(machine):
    graph = Graph(machine, "--drain-delay=0s")
    [worker] = machine.pods(*WORKERS)
    stream = LongStream(graph.url, "m", 20_000).wait_begun()
    machine.kubectl("delete", "pod", worker, "--wait=false")
    eventually(lambda: graph.stops() == {"worker": 1}, "the stop")
    machine.kubectl("delete", "pod", worker, "--grace-period=1", "--wait=false")
    eventually(lambda: worker not in graph.pods(), "the end of the worker")
    assert stream.outcome() != "whole"


def test_the_last_worker_closes_under_steady_traffic_and_cuts_nothing(machine):
    hook = {"preStop": {"httpGet": {"port": 9090, "path": "/v1/drain?serve=3"}}}
    graph = Graph(machine, "--hold-limit=5m", {"terminationGracePeriodSeconds": 1800}, lifecycle=hook)
    [worker] = machine.pods(*WORKERS)
    streams = [LongStream(graph.url, "m", 30).wait_begun()]

    def has_ended_under_traffic():
        streams.append(LongStream(graph.url, "m", 30))
        time.sleep(3 * TOKEN_SECONDS)
        return worker not in graph.pods()

    graph.worker["replicas"] = 0
    graph.apply()
    eventually(has_ended_under_traffic, "the end of the worker")
    held = [stream for stream in streams if stream.is_running()]
    graph.worker["replicas"] = 1
    graph.apply()
    assert {stream.outcome() for stream in streams} == {"whole"}
    assert {stream.worker for stream in held} - {worker}
