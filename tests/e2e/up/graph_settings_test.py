"""A graph's settings for its gateway and its agents, with the pods running."""

import json
import os
import signal
import sys
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import pytest

from conftest import EXAMPLES, START_SECONDS, WORKERS, command_line, eventually
from harness.paths import DYNAMOD, PLAIN_VLLM

GATEWAYS = "-l", "nvidia.com/dynamo-component-type=gateway"


def start_graph(machine, annotations, replicas=1):
    engine = {"pattern": "vllm/*", "entrypoint": [sys.executable, str(PLAIN_VLLM)]}
    own = {"pattern": "dynamod:*", "entrypoint": [str(DYNAMOD)], "env": {"DYNAMOD_NO_BASE_SEARCH": "true"}}
    main = {"name": "main", "image": "vllm/vllm-openai", "args": ["m"]}
    main["livenessProbe"] = {"tcpSocket": {"port": 8000}, "periodSeconds": 1, "failureThreshold": 1}
    pod = {"spec": {"containers": [main], "terminationGracePeriodSeconds": 2}}
    worker = {"name": "Worker", "type": "worker", "replicas": replicas, "modelRef": {"name": "m"}, "podTemplate": pod}
    graph = {
        "apiVersion": "nvidia.com/v1beta1",
        "kind": "DynamoGraphDeployment",
        "metadata": {"name": "g", "annotations": {"dynamod.dev/gateway": "true", **annotations}},
        "spec": {"components": [worker]},
    }
    (machine.folder / "images.yaml").write_text(json.dumps({"images": [engine, own]}))
    (machine.folder / "graph.yaml").write_text(json.dumps(graph))
    machine.start("--image-map=images.yaml")
    machine.kubectl("create", "secret", "generic", "team", "--from-literal=clients=opensesame")
    machine.kubectl("apply", "-f", machine.folder / "graph.yaml")
    machine.kubectl("wait", "--for=condition=Ready", f"--timeout={START_SECONDS}s", "dgd/g")


def test_flags_reach_the_gateway_and_a_wrong_one_leaves_it_serving(machine):
    flags = "--port=8100 --metrics-port 8101 --drain-delay=0 --api-keys-file=/dynamod/secrets/team/clients"
    start_graph(machine, {"dynamod.dev/gateway-args": flags, "dynamod.dev/gateway-secrets": "team"})
    [gateway], workers = machine.pods(*GATEWAYS).values(), machine.pods(*WORKERS).keys()
    url = f"http://{gateway['status']['podIP']}:8100/v1/models"
    with pytest.raises(urllib.error.HTTPError, match="401"):
        urllib.request.urlopen(url, timeout=60)

    machine.kubectl("annotate", "--overwrite", "dgd/g", f"dynamod.dev/gateway-args={flags} --hold-limit=soon")
    message = "-o", 'jsonpath={.status.conditions[?(@.type=="GatewayReady")].message}'
    eventually(lambda: '"soon" is not a duration' in machine.kubectl("get", "dgd/g", *message), "the flag's error")
    request = urllib.request.Request(url, headers={"Authorization": "Bearer opensesame"})
    with urllib.request.urlopen(request, timeout=60) as answer:
        assert answer.status == 200
    assert machine.pods(*WORKERS).keys() == workers


@pytest.mark.costly
def test_an_engine_outlives_its_agent_and_is_restarted_after_a_stall(machine):
    start_graph(machine, {"dynamod.dev/stall-limit": "1s", "dynamod.dev/stall-restart-limit": "2s"})
    [name] = machine.pods(*WORKERS)

    def send(number, word):
        [pid] = [pid for pid in machine.processes() if word in command_line(pid)]
        os.kill(pid, number)

    def restarts():
        return {one["name"]: one["restartCount"] for one in machine.get("pod", name)["status"]["containerStatuses"]}

    send(signal.SIGKILL, b"--engine=vllm")
    eventually(lambda: restarts()["dynamod-agent"] == 1, "the agent's restart")
    machine.kubectl("wait", "--for=condition=Ready", f"--timeout={START_SECONDS}s", f"pod/{name}")
    assert restarts()["main"] == 0

    send(signal.SIGSTOP, b"plain_vllm.py")
    eventually(lambda: restarts()["main"] == 1, "the engine's restart")
    assert "the engine has stalled" in machine.kubectl("get", "events")
    machine.kubectl("wait", "--for=condition=Ready", f"--timeout={START_SECONDS}s", f"pod/{name}")
    assert restarts() == {"main": 1, "dynamod-agent": 1}


def test_add_at_zero_workers_finds_the_base_and_does_not_doubt_it(machine):
    start_graph(machine, {"dynamod.dev/gateway-args": "--drain-delay=0"}, replicas=0)
    uri = (EXAMPLES / "adapters" / "hello").as_uri()
    added = machine.dynamod("kubectl", "add", "a", uri)
    assert "becomes ready when a worker of its base model runs" in added.stderr
    assert "--base" not in added.stderr
    assert machine.get("dynamomodel/a")["spec"]["baseModelName"] == "m"
    assert "If --base is wrong" in machine.dynamod("kubectl", "add", "b", uri, "--base=typo").stderr


def test_a_request_waits_for_the_first_worker_that_a_graph_ever_has(machine):
    annotations = {"dynamod.dev/gateway-args": "--hold-limit=5m --drain-delay=0", "dynamod.dev/fair-queue": "false"}
    start_graph(machine, annotations, replicas=0)
    source = {"uri": (EXAMPLES / "adapters" / "hello").as_uri()}
    spec = {"modelName": "a", "baseModelName": "m", "modelType": "lora", "source": source}
    model = {"apiVersion": "nvidia.com/v1alpha1", "kind": "DynamoModel", "metadata": {"name": "a"}}
    (machine.folder / "a.json").write_text(json.dumps(model | {"spec": spec | {"placement": {"policy": "OnDemand"}}}))
    machine.kubectl("apply", "-f", machine.folder / "a.json")
    machine.kubectl("wait", "--for=condition=Ready=false", f"--timeout={START_SECONDS}s", "dynamomodel/a")
    [gateway] = [pod["status"]["podIP"] for pod in machine.pods(*GATEWAYS).values()]

    def read(url, body=None):
        with urllib.request.urlopen(url, body, timeout=300) as answer:
            return answer.read().decode()

    question = json.dumps({"model": "a", "messages": [{"role": "user", "content": "Hello"}]}).encode()
    with ThreadPoolExecutor() as pool:
        answer = pool.submit(read, f"http://{gateway}:8000/v1/chat/completions", question)
        held = 'dynamod_gateway_held_requests{base_model="m"} 1'
        eventually(lambda: held in read(f"http://{gateway}:8080/metrics"), "the held request")
        patch = [{"op": "replace", "path": "/spec/components/0/replicas", "value": 1}]
        machine.kubectl("patch", "dgd/g", "--type=json", "-p", json.dumps(patch))
        assert "My weights are" in answer.result()
    [worker] = [pod["status"]["podIP"] for pod in machine.pods(*WORKERS).values()]
    assert "dynamod_agent_queued_requests" not in read(f"http://{worker}:9090/metrics")
