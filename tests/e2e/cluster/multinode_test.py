"""Engines that span three pods with separate disks, under the real LeaderWorkerSet controller.

The stand-in engine reads the adapter on every rank, and exits if one lacks it. So a right answer from unchanged
containers shows that the files were there in time.
"""

import contextlib
import hashlib
import json
import os
import signal
import threading
from pathlib import Path

import pytest

import cluster_dns
import installation
import workloads
from commands import LIMIT_SECONDS, TIMEOUT, apply, dynamod, eventually, get, kubectl
from harness import canary, lws
from harness.paths import REPOSITORY
from harness.workers import call
from workloads import ADAPTER, BASE_MODEL

NODES = 3
LEADER, FOLLOWER = "big-worker-0-0", "big-worker-0-0-2"
AGENT = "dynamod-agent"
SHARED_FLAGS = ["--served-model-name", BASE_MODEL, "--tensor-parallel-size", str(NODES), "--port", "8000"]
VLLM = {"command": ["vllm", "serve"], "args": [BASE_MODEL, *SHARED_FLAGS]}
SGLANG = {"command": ["python3", "-m", "sglang.launch_server"], "args": ["--model-path", BASE_MODEL, *SHARED_FLAGS]}


def version(number, prefix):
    """The store appends one more newline to the config of each of its prefixes."""
    config, weights = (path.read_bytes() for path in sorted((REPOSITORY / "examples/adapters/hello").iterdir()))
    digest = hashlib.sha256(config + b"\n" * number + weights).hexdigest()[:8]
    return canary.Version(f"s3://my-bucket/{prefix}", " ".join([digest] * NODES))


FIRST, SECOND, THIRD = version(0, "loras/my-lora"), version(1, "loras/my-lora-v2"), version(2, "my-lora")


@pytest.fixture(scope="session")
def empty_cluster(cluster, node):
    """Has DNS and the controller, whose CRDs and webhooks then outlast each test."""
    with cluster_dns.Server(cluster.api) as dns, lws.controller(cluster):
        threading.Thread(target=dns.serve_forever, daemon=True).start()
        yield installation.cluster_objects()
        dns.shutdown()


class Team:
    """A restricted namespace, and the node's view of its pods."""

    def __init__(self, name):
        self.name = name
        installation.create_restricted_namespace(name)

    def kubectl(self, *words):
        return kubectl("-n", self.name, *words)

    def pods(self, selector=lws.NAME_LABEL):
        return {pod["metadata"]["name"]: pod for pod in get(self.name, "pods", f"--selector={selector}")["items"]}

    def url(self, pod, port):
        return f"http://{get(self.name, 'pod', pod)['status'].get('podIP', '127.0.0.1')}:{port}"

    def containers(self):
        return {
            (name, status["name"]): status.get("containerID", "").partition("://")[2]
            for name, pod in self.pods().items()
            for status in pod["status"].get("containerStatuses", [])
        }

    def first_process(self, pod, container):
        task = Path("/run/containerd/io.containerd.runtime.v2.task/k8s.io", self.containers()[pod, container])
        return int((task / "init.pid").read_text())

    def agent_processes(self, pod):
        supervisor = self.first_process(pod, AGENT)
        children = set()
        for status in Path("/proc").glob("[0-9]*/status"):
            with contextlib.suppress(OSError):
                if f"\nPPid:\t{supervisor}\n" in status.read_text():
                    children.add(int(status.parent.name))
        return children

    def cache(self, pod):
        uid = get(self.name, "pod", pod)["metadata"]["uid"]
        return Path("/var/lib/kubelet/pods", uid, "volumes/kubernetes.io~empty-dir/dynamod-adapters")

    def holds(self, pod):
        return {path.name for path in self.cache(pod).glob("holds/*/" + "[0-9a-f]" * 64)}

    @contextlib.contextmanager
    def bad_disk(self, pod):
        downloads = self.cache(pod) / "partial"
        mode = downloads.stat().st_mode
        downloads.chmod(0o555)
        yield
        downloads.chmod(mode)

    def engine_calls(self, pod):
        return self.kubectl("logs", pod, "--container=main").splitlines()

    def status(self, model=ADAPTER):
        return get(self.name, "dynamomodel", model).get("status", {})

    def update(self, wanted):
        patch = json.dumps({"spec": {"source": {"uri": wanted.uri}}})
        self.kubectl("patch", "dynamomodel", ADAPTER, "--type=merge", "-p", patch)

    def scale(self, replicas):
        patch = json.dumps([{"op": "add", "path": "/spec/components/0/replicas", "value": replicas}])
        self.kubectl("patch", "dgd", "big", "--type=json", "-p", patch)
        eventually(lambda: len(self.pods()) == replicas * NODES, f"{replicas} groups")
        workloads.wait_for_adapter(self.name, endpoints=replicas)

    def ask(self, pod, model=ADAPTER):
        try:
            status, text = call("POST", self.url(pod, 8000) + "/v1/completions", {"model": model, "prompt": "Hi"})
        except OSError as error:
            return str(error)
        return json.loads(text)["choices"][0]["text"] if status == 200 else text

    def delete_graph(self):
        self.kubectl("delete", "dgd", "big", TIMEOUT)
        eventually(lambda: not get(self.name, "pods,leaderworkersets,statefulsets")["items"], "an empty namespace")


def rank_pod(engine, store_env):
    pod = workloads.engine_pod()
    pod["containers"][0] |= engine
    pod["containers"].append(workloads.agent_container(store_env))
    return pod


def group_graph(engine, store_env):
    graph = workloads.graph_of("big", BASE_MODEL, rank_pod(engine, store_env), replicas=1)
    graph["spec"]["components"][0]["multinode"] = {"nodeCount": NODES}
    return graph


def check_agents_restart_alone(team):
    held = team.holds(LEADER)
    assert held
    for pod in (FOLLOWER, LEADER):
        [agent] = team.agent_processes(pod)
        os.kill(agent, signal.SIGKILL)
        eventually(lambda pod=pod, agent=agent: team.agent_processes(pod) - {agent}, "a new agent")
    for pod in (FOLLOWER, LEADER):
        assert "killed by signal 9; restarting" in team.kubectl("logs", pod, "-c", AGENT)
    eventually(lambda: team.kubectl("logs", LEADER, "-c", AGENT).count("The engine is ready") == 2, "the leader")
    assert team.holds(FOLLOWER) == held


def check_files_are_private(team):
    for pod in (LEADER, FOLLOWER):
        for path in ("/v1/group/plan", "/v1/files/adapter_config.json"):
            assert call("GET", team.url(pod, 9090) + path)[0] in {401, 404}


def test_sglang_without_a_gateway(namespace, store_env):
    team = Team("sglang")
    installation.install(namespace)
    workloads.create(team.name, group_graph(SGLANG, store_env), workloads.model())
    workloads.wait_for_adapter(team.name, endpoints=1)
    assert [endpoint["podName"] for endpoint in team.status()["endpoints"]] == [LEADER]
    assert team.ask(LEADER) == FIRST.answer
    containers = team.containers()
    [load] = team.engine_calls(LEADER)
    assert "/links/" in load
    check_files_are_private(team)
    check_agents_restart_alone(team)

    with team.bad_disk(FOLLOWER):
        team.update(SECOND)
        eventually(lambda: team.status()["endpoints"][0].get("reason") == "FollowerFailed", "the failure")
        assert f"follower {FOLLOWER} could not get the files" in json.dumps(team.status())
        assert team.engine_calls(LEADER) == [load]
        assert team.ask(LEADER) == FIRST.answer
    eventually(lambda: team.ask(LEADER) == SECOND.answer, "the update")
    assert team.containers() == containers

    os.kill(team.first_process(FOLLOWER, "main"), signal.SIGKILL)
    eventually(lambda: not set(team.containers().values()) & set(containers.values()), "a new group")
    eventually(lambda: team.ask(LEADER) == SECOND.answer, "the adapter in the new group")

    team.kubectl("delete", "dynamomodel", ADAPTER, TIMEOUT)
    assert "model_not_found" in team.ask(LEADER)
    eventually(lambda: not team.holds(FOLLOWER), "the release of the files")
    eventually(lambda: not list(team.cache(FOLLOWER).glob("holds/*/links/*")), "the removal of the link")
    team.delete_graph()


def check_load_on_demand(team, gateway):
    rare = workloads.model()
    rare["metadata"]["name"] = "rare"
    rare["spec"] |= {"modelName": "rare", "source": {"uri": THIRD.uri}, "placement": {"policy": "OnDemand"}}
    apply(team.name, rare)
    team.kubectl("wait", "--for=condition=Ready", "dynamomodel/rare", TIMEOUT)
    calls = team.engine_calls(LEADER)
    with team.bad_disk(FOLLOWER):
        url = team.url(gateway, 8000) + "/v1/completions"
        eventually(lambda: call("POST", url, {"model": "rare", "prompt": "Hi"}, LIMIT_SECONDS)[0] == 503, "a refusal")
        eventually(lambda: f"follower {FOLLOWER}" in json.dumps(team.status("rare")), "the failure in the status")
        assert team.engine_calls(LEADER) == calls
    eventually(lambda: team.ask(gateway, "rare") == THIRD.answer, "the load on demand")


def test_vllm_behind_a_gateway(namespace, store_env):
    team = Team("vllm")
    installation.install(namespace)
    graph = group_graph(VLLM, store_env)
    graph["metadata"]["annotations"] = dict(workloads.SMALL_GATEWAY)
    del graph["spec"]["components"][0]["podTemplate"]["spec"]["terminationGracePeriodSeconds"]
    workloads.create(team.name, graph, workloads.model())
    team.kubectl("wait", "--for=condition=Ready", "dgd/big", TIMEOUT)
    workloads.wait_for_adapter(team.name, endpoints=1)
    gateway, *_ = team.pods("nvidia.com/dynamo-component-type=gateway")
    containers = team.containers()
    assert call("GET", team.url(LEADER, 9090) + "/v1/loras")[0] == 401
    check_files_are_private(team)
    check_agents_restart_alone(team)
    check_load_on_demand(team, gateway)

    team.scale(2)
    leaders = [endpoint["podName"] for endpoint in team.status()["endpoints"]]
    assert sorted(leaders) == [LEADER, "big-worker-0-1"]
    load = f"load {ADAPTER}@"  # The new group also loads `rare` at some time.
    subject = canary.Subject(
        kubectl=team.kubectl,
        name=ADAPTER,
        gateway_url=team.url(gateway, 8000),
        metrics_url=team.url(gateway, 8080) + "/metrics",
        completion={"prompt": "Hi"},
        old=FIRST,
        new=SECOND,
        engine_loads=lambda: sum(line.startswith(load) for pod in leaders for line in team.engine_calls(pod)),
        sessions=12,
    )
    canary.check_release(subject)
    with canary.Traffic(subject) as traffic:
        team.scale(1)
        traffic.sweep()
    assert {answer.text for answers in traffic.history.values() for answer in answers} == {FIRST.answer}
    assert team.containers() == containers

    os.kill(team.first_process(FOLLOWER, "main"), signal.SIGKILL)
    eventually(lambda: not set(team.containers().values()) & set(containers.values()), "a new group")
    eventually(lambda: team.ask(gateway) == FIRST.answer, "the adapter in the new group")
    team.kubectl("delete", "dynamomodels", "--all", TIMEOUT)
    team.delete_graph()


def test_an_injected_stateful_set(namespace, store_env):
    team = Team("injected")
    installation.install(namespace)
    rank = {"fieldRef": {"fieldPath": "metadata.labels['apps.kubernetes.io/pod-index']"}}
    flags = f"--nnodes {NODES} --node-rank $(RANK) --dist-init-addr vllm-0.ranks:29500".split()
    pod = rank_pod(SGLANG | {"args": SGLANG["args"] + flags, "env": [{"name": "RANK", "valueFrom": rank}]}, store_env)
    for probe in ("startupProbe", "readinessProbe", "livenessProbe"):
        del pod["containers"][0][probe]
    ranks = workloads.deployment(pod) | {"kind": "StatefulSet"}
    ranks["spec"] |= {"replicas": NODES, "serviceName": "ranks", "podManagementPolicy": "Parallel"}
    names = {"clusterIP": "None", "publishNotReadyAddresses": True, "selector": {"app": "vllm"}}
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "ranks"}, "spec": names}
    workloads.create(team.name, service, workloads.model())
    inject = ("inject", "-f", "-", f"--operator-account={namespace}/dynamo-operator")
    kubectl("apply", "-n", team.name, "-f", "-", stdin=dynamod(*inject, stdin=json.dumps(ranks)))
    team.kubectl("rollout", "status", "statefulset/vllm", TIMEOUT)
    team.kubectl("wait", "--for=condition=Ready", f"dynamomodel/{ADAPTER}", TIMEOUT)
    assert [endpoint["podName"] for endpoint in team.status()["endpoints"]] == ["vllm-0"]
    assert team.ask("vllm-0") == FIRST.answer
    team.kubectl("delete", "dynamomodels,statefulsets", "--all", TIMEOUT)
