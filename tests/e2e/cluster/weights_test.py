"""Managed base weights with the chart's defaults, in restricted namespaces, for a model in 300 shards.

The stand-in engine prints the digest of what it finds in its hub cache at its start. So an engine that has started
once, and has printed the right digest, has never seen another file. All tests share one operator.
"""

import contextlib
import json
import os
import signal
import threading
from pathlib import Path

import pytest

import cluster_dns
import installation
import network_policy
import variant
import workloads
from commands import CHART, TIMEOUT, CommandError, dynamod, eventually, get, helm, kubectl, parse_manifests, run
from harness import lws
from harness.base_models import (
    WEIGHTS,
    WEIGHTS_SIZE,
    ModelSource,
    base_model,
    commit_of,
    digest_of,
    sharded_model,
    size_of,
    with_flipped_bit,
)
from harness.paths import STAND_INS
from traffic import Gateway, Traffic
from workloads import BASE_ANSWER, BASE_MODEL

FIRST, SECOND = (sharded_model(seed, shards=300, shard_bytes=100_000) for seed in (1, 2))
SIZE = size_of(FIRST)
SHARD, OTHER_SHARD = "model-00123-of-00300.safetensors", "model-00234-of-00300.safetensors"
AGENT, AGENT_PORT = "dynamod-agent", 9090
RANKS = 2


def offer_ephemeral_storage(api, quantity):
    """A size for the weights is requested in full, and this kubelet does not measure the machine's disk."""
    [node] = api.get("/api/v1/nodes")["items"]
    status = {part: {"ephemeral-storage": quantity} for part in ("capacity", "allocatable")}
    api.patch(f"/api/v1/nodes/{node['metadata']['name']}/status", {"status": status})


def remove_operator(namespace, objects):
    """Does not depend on the operator, so that one failure stays one."""
    kubectl("delete", "deployments", "--all", "-n", namespace, "--cascade=foreground", TIMEOUT)
    definitions = {item for item in objects if item.startswith("customresourcedefinition")}
    kubectl("delete", *(objects - definitions))
    for kind in (definition.partition("/")[2] for definition in definitions):
        for item in get("default", kind, "--all-namespaces")["items"]:
            place = ("-n", item["metadata"]["namespace"], kind, item["metadata"]["name"])
            with contextlib.suppress(CommandError):  # The garbage collector may be faster.
                kubectl("patch", *place, "--type=merge", '--patch={"metadata":{"finalizers":[]}}')
    kubectl("delete", *definitions, TIMEOUT)


@pytest.fixture(scope="module")
def namespace(cluster, empty_cluster):
    """Has the operator until the last test of this file has ended."""
    name = "weights-operator"
    with contextlib.ExitStack() as cleanup:
        if variant.HAS_LWS:
            dns = cleanup.enter_context(cluster_dns.Server(cluster.api))
            threading.Thread(target=dns.serve_forever, daemon=True).start()
            cleanup.callback(dns.shutdown)
            cleanup.enter_context(lws.controller(cluster))
        offer_ephemeral_storage(cluster.api, "10Gi")
        cleanup.callback(offer_ephemeral_storage, cluster.api, None)
        before = installation.cluster_objects()
        installation.create_restricted_namespace(name)
        installation.install(name)
        yield name
        remove_operator(name, installation.cluster_objects() - before)


class Team:
    """A restricted namespace with a source of its own, and the node's view of its pods."""

    def __init__(self, api, name, source):
        self.api, self.name, self.source = api, name, source
        installation.create_restricted_namespace(name)
        script = f"--from-file=vllm={STAND_INS / 'offline_vllm.py'}"
        self.kubectl("create", "configmap", "engine", script)

    def kubectl(self, *words, stdin=""):
        return kubectl("-n", self.name, *words, stdin=stdin)

    def create(self, *objects):
        workloads.create(self.name, *objects)

    def pod_spec(self, claim=""):
        pod = workloads.engine_pod()
        pod["volumes"] = [{"name": "engine", "configMap": {"name": "engine", "defaultMode": 0o555}}]
        if claim:
            pod["securityContext"] |= {} if variant.ASSIGNS_USERS else {"fsGroup": 1000}
            pod["volumes"].append({"name": "dynamod-weights", "persistentVolumeClaim": {"claimName": claim}})
        mounts = [{"name": "engine", "mountPath": "/engine"}]
        pod["containers"][0] |= {"command": ["/engine/vllm", "serve"], "volumeMounts": mounts}
        variables = [{"name": name, "value": value} for name, value in self.source.variables().items()]
        pod["containers"].append(workloads.agent_container(variables))
        return pod

    def graph(self, weights="first", replicas=1, size="", claim=""):
        graph = workloads.graph_of("engines", BASE_MODEL, self.pod_spec(claim), replicas)
        graph["metadata"]["annotations"] = {WEIGHTS: weights} | ({WEIGHTS_SIZE: size} if size else {})
        return graph

    def claim(self, directory):
        """Returns the name of a claim of that directory of the node."""
        anywhere = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}
        shared = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
        volume = {
            "local": {"path": str(directory)},
            "capacity": {"storage": "1Gi"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [anywhere]}},
        }
        claim = {"volumeName": self.name, "resources": {"requests": {"storage": "1Gi"}}}
        for kind, spec in (("PersistentVolume", volume), ("PersistentVolumeClaim", claim)):
            self.create({"apiVersion": "v1", "kind": kind, "metadata": {"name": self.name}, "spec": shared | spec})
        return self.name

    def pods(self):
        path = f"/api/v1/namespaces/{self.name}/pods"
        found = self.api.get(path, labelSelector="dynamod.dev/managed-weights=true")["items"]
        return {pod["metadata"]["name"]: pod for pod in found}

    def model(self, name="first"):
        return self.api.get(f"/apis/nvidia.com/v1alpha1/namespaces/{self.name}/dynamomodels/{name}")

    def weights(self, model="first"):
        return self.model(model).get("status", {}).get("weights", {})

    def digests(self, pod):
        return [line for line in self.kubectl("logs", pod, "--container=main").splitlines() if "sha256:" in line]

    def wait_for_engines(self, count, files=FIRST, model="first"):
        """Waits until all pods are ready workers of that object, checks what their engines found, and returns them."""

        def is_done():
            pods = self.pods().values()
            assert not any(container(pod, "main").get("restartCount") for pod in pods), "an engine has failed"
            return [(references(pod), is_ready(pod)) for pod in pods] == [(model, True)] * count

        eventually(is_done, f"{count} engines of {model}")
        pods = self.pods()
        for name, pod in pods.items():
            eventually(lambda name=name: self.digests(name), "the engine's digest")
            assert self.digests(name) == [digest_of(files)]
            assert [one["restartPolicy"] for one in pod["spec"]["initContainers"] if one["name"] == AGENT] == ["Always"]
        return pods

    def wait_for_failure(self, reason, model="first"):
        """Checks that no engine of that object has started, and returns the message."""

        def is_reported():
            return self.weights(model).get("reason") == reason and any(
                condition(pod, "dynamod.dev/WeightsReady").get("reason") == reason for pod in self.pods().values()
            )

        eventually(is_reported, f"{reason} on the model and on a pod")
        for pod in self.pods().values():
            if references(pod) == model:
                assert "containerID" not in container(pod, "main")
        message = self.weights(model)["message"]
        print(f"{reason}: {message}")
        return message

    def stop_workers(self, graph):
        stopped = json.loads(json.dumps(graph))
        stopped["spec"]["components"][0]["replicas"] = 0
        self.create(stopped)
        eventually(lambda: not self.pods(), "no workers")

    def clean(self):
        kinds = "dynamographdeployments,deployments,statefulsets,dynamomodels,persistentvolumeclaims"
        self.kubectl("delete", kinds, "--all", "--wait=false")
        kubectl("delete", "persistentvolume", self.name, "--wait=false", "--ignore-not-found")


def references(pod):
    return pod["metadata"]["annotations"][WEIGHTS]


def condition(pod, kind):
    return next((one for one in pod["status"].get("conditions", []) if one["type"] == kind), {})


def is_ready(pod):
    return condition(pod, "Ready").get("status") == "True" and "deletionTimestamp" not in pod["metadata"]


def container(pod, name):
    statuses = pod["status"].get("initContainerStatuses", []) + pod["status"].get("containerStatuses", [])
    return next((status for status in statuses if status["name"] == name), {})


def kill(pod, name):
    identity = container(pod, name)["containerID"].partition("://")[2]
    task = Path("/run/containerd/io.containerd.runtime.v2.task/k8s.io", identity)
    os.kill(int((task / "init.pid").read_text()), signal.SIGKILL)


def empty_dir(pod, volume="dynamod-weights"):
    return Path("/var/lib/kubelet/pods", pod["metadata"]["uid"], "volumes/kubernetes.io~empty-dir", volume)


def flip_bit(volume, name):
    """As a failing disk does it: without a new time of modification."""
    [path] = volume.rglob(name)
    before = path.stat()
    path.write_bytes(with_flipped_bit(path.read_bytes()))
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


def remove(volume, name):
    [path] = volume.rglob(name)
    path.unlink()


def in_bucket(name="first", **source):
    return base_model(name, BASE_MODEL, f"s3://models/{name}", **source)


def on_hub(name="first"):
    return base_model(name, BASE_MODEL, f"hf://org/{name}")


@pytest.fixture
def team(cluster, namespace, request):
    name = request.node.name.removeprefix("test_").replace("_", "-").replace("[", "-")[:63].strip("-]")
    with ModelSource(variant.CONTROL_PLANE.address) as source:
        source.publish("first", FIRST)
        source.publish("second", SECOND)
        made = Team(cluster.api, name, source)
        yield made
        print(f"\nthe source has sent {source.sent_bytes} bytes: {source.sent_bytes / SIZE:.4f} times the model")
        for model in get(name, "dynamomodels")["items"]:
            print(model["metadata"]["name"], model.get("status", {}).get("weights"))
        made.clean()


def test_eight_cold_workers_and_a_ninth_without_the_source(team):
    # The first agent must not be done before the last one starts: then the others would only copy from it.
    team.source.pause_at(SIZE // 10)
    team.create(in_bucket(), team.graph(replicas=8, size="64Mi"))
    eventually(
        lambda: sum("running" in container(pod, AGENT).get("state", {}) for pod in team.pods().values()) == 8, "agents"
    )
    team.source.pause_at(None)
    team.wait_for_engines(8)
    assert team.source.sent_bytes <= 1.1 * SIZE
    eventually(lambda: team.weights().get("readyWorkers") == 8, "the count of workers")
    expected = {"reason": "Verified", "digest": digest_of(FIRST), "files": len(FIRST), "sizeBytes": SIZE}
    assert expected.items() <= team.weights().items()

    team.source.is_down = True
    team.create(team.graph(replicas=9, size="64Mi"))
    team.wait_for_engines(9)
    # On a slow machine, the pause above lasts long enough to be reported as a stall.
    failures = team.kubectl("get", "events", "--field-selector=reason=WeightsFailed", "--no-headers").splitlines()
    assert [line for line in failures if "no data of" not in line and "no byte came" not in line] == []


def test_a_moved_main_changes_nothing(team):
    team.create(on_hub(), team.graph())
    team.wait_for_engines(1)
    team.source.publish("first", SECOND)
    team.stop_workers(team.graph())
    team.create(team.graph(replicas=2))
    team.wait_for_engines(2)
    assert (team.weights()["revision"], team.weights()["digest"]) == (commit_of(FIRST), digest_of(FIRST))


def test_a_hub_that_flips_a_bit_or_loses_a_shard(team):
    team.source.publish("first", {name: data for name, data in FIRST.items() if name != SHARD})
    team.source.flipped = SHARD
    team.create(on_hub(), team.graph(replicas=2))
    assert SHARD in team.wait_for_failure("InvalidModel")
    team.source.publish("first", FIRST)
    assert SHARD in team.wait_for_failure("DownloadFailed")
    team.source.lost, team.source.flipped = SHARD, ""
    team.wait_for_failure("SourceNotFound")
    team.source.lost = ""
    team.wait_for_engines(2)


def test_a_bucket_without_checksums_that_flips_a_bit(team):
    team.create(in_bucket(), team.graph())
    team.wait_for_engines(1)
    team.stop_workers(team.graph())
    team.source.flipped = SHARD
    team.source.pause_at(team.source.sent_bytes + SIZE * 11 // 10)  # holds the second attempt before that shard
    team.create(team.graph())
    eventually(lambda: team.weights().get("reason") == "DigestMismatch", "the failure")
    assert not any("containerID" in container(pod, "main") for pod in team.pods().values())
    team.source.flipped = ""
    team.source.pause_at(None)
    team.wait_for_engines(1)


@pytest.mark.parametrize("damage", [flip_bit, remove])
def test_a_peer_with_a_bad_shard(team, damage):
    team.create(in_bucket(), team.graph())
    [holder] = team.wait_for_engines(1).values()
    before = team.source.sent_bytes
    damage(empty_dir(holder), SHARD)
    team.create(team.graph(replicas=2))
    team.wait_for_engines(2)
    assert team.source.sent_bytes - before >= len(FIRST[SHARD])
    if damage is flip_bit:  # A peer that has noticed its loss offers nothing until it has repaired it.
        assert team.source.sent_bytes - before <= SIZE // 10


def test_a_new_pod_repairs_its_claim(team, tmp_path):
    graph = team.graph(claim=team.claim(tmp_path))
    team.create(in_bucket(), graph)
    team.wait_for_engines(1)
    team.stop_workers(graph)
    flip_bit(tmp_path, SHARD)
    remove(tmp_path, OTHER_SHARD)
    before = team.source.sent_bytes
    team.create(graph)
    team.wait_for_engines(1)
    assert team.source.sent_bytes - before <= SIZE // 10


def test_a_restarted_engine_finds_a_changed_shard_repaired(team):
    team.create(in_bucket(), team.graph())
    [(name, pod)] = team.wait_for_engines(1).items()
    team.source.is_down = True
    [path] = empty_dir(pod).rglob(SHARD)
    path.write_bytes(with_flipped_bit(FIRST[SHARD]))
    eventually(lambda: team.weights().get("reason") == "SourceUnavailable", "the failed repair")
    assert not list(empty_dir(pod, "dynamod-hub").glob("models--*"))
    team.source.is_down = False
    eventually(lambda: team.weights().get("reason") == "Verified", "the repair")
    kill(pod, "main")
    eventually(
        lambda: container(team.pods()[name], "main")["restartCount"] and is_ready(team.pods()[name]), "a restart"
    )
    assert team.digests(name) == [digest_of(FIRST)]


def test_a_killed_agent_resumes(team):
    team.source.pause_at(SIZE * 2 // 3)
    team.create(in_bucket(), team.graph())

    def has_progress():
        return any(worker.get("doneBytes", 0) > SIZE * 0.6 for worker in team.weights().get("workers", []))

    eventually(has_progress, "progress in the status")
    eventually(lambda: all("containerID" in container(pod, AGENT) for pod in team.pods().values()), "the agent's ID")
    [pod] = team.pods().values()
    kill(pod, AGENT)
    team.source.pause_at(None)
    [pod] = team.wait_for_engines(1).values()
    assert container(pod, AGENT)["restartCount"] == 1
    assert team.source.sent_bytes <= 1.2 * SIZE


def test_a_size_that_is_too_small_is_named(team):
    team.create(in_bucket(), team.graph(size="20Mi"))
    _, remedy, size = team.wait_for_failure("NoSpace").partition(f"set {WEIGHTS_SIZE} to at least ")
    assert remedy
    assert team.source.sent_bytes < SIZE // 100
    team.create(team.graph(size=size.split()[0]))
    eventually(lambda: len(team.pods()) == 1 and all(map(is_ready, team.pods().values())), "the replacement")
    team.wait_for_engines(1)


def fill(disk):
    with contextlib.suppress(OSError), (disk / "ballast").open("ab", buffering=0) as file:
        while True:
            file.write(bytes(1 << 20))


def test_a_full_disk_is_named(team, tmp_path):
    run("mount", "--types=tmpfs", "--options=size=64m", "tmpfs", tmp_path)  # ends with the suite's mount namespace
    (tmp_path / "ballast").write_bytes(bytes(50 << 20))
    team.source.pause_at(SIZE // 2)
    team.create(in_bucket(), team.graph(claim=team.claim(tmp_path)))
    assert "the disk of volume dynamod-weights has" in team.wait_for_failure("NoSpace")
    assert team.source.sent_bytes < SIZE // 100

    (tmp_path / "ballast").unlink()
    eventually(lambda: team.source.sent_bytes >= SIZE // 2, "half of the download")
    eventually(lambda: team.weights().get("reason") == "Downloading", "the end of the failure")
    fill(tmp_path)
    team.source.pause_at(None)
    team.wait_for_failure("NoSpace")
    (tmp_path / "ballast").unlink()
    team.wait_for_engines(1)


def served_graph(team, weights):
    graph = team.graph(weights, replicas=2)
    graph["metadata"]["annotations"] |= workloads.SMALL_GATEWAY
    del graph["spec"]["components"][0]["podTemplate"]["spec"]["terminationGracePeriodSeconds"]
    return graph


def start_serving(team):
    team.create(in_bucket(), served_graph(team, "first"))
    team.wait_for_engines(2)
    team.kubectl("wait", "--for=condition=Ready", "dgd/engines", TIMEOUT)
    gateway = Gateway(team.api, team.name, "engines-gateway")
    eventually(lambda: gateway.addresses() and gateway.ask(BASE_MODEL) == BASE_ANSWER, "an answer")
    return Traffic(gateway, {BASE_MODEL: BASE_ANSWER})


def test_a_second_object_rolls_the_workers_and_back(team):
    team.create(in_bucket("second"))
    with start_serving(team) as traffic:
        traffic.check()
        for model, files in (("second", SECOND), ("first", FIRST)):
            team.create(served_graph(team, model))
            team.wait_for_engines(2, files, model)
            traffic.check()


def test_an_unfetchable_object_takes_no_worker_away(team):
    with start_serving(team) as traffic:
        serving = {name: container(pod, "main")["containerID"] for name, pod in team.pods().items()}
        team.create(in_bucket("absent"), served_graph(team, "absent"))
        team.wait_for_failure("SourceNotFound", "absent")
        traffic.check()
        assert {name for name, pod in team.pods().items() if is_ready(pod)} == set(serving)
        team.create(served_graph(team, "first"))
        assert {
            name: container(pod, "main")["containerID"] for name, pod in team.wait_for_engines(2).items()
        } == serving
        traffic.check()


def test_a_restore_keeps_the_pin(team):
    team.create(on_hub(), team.graph())
    team.wait_for_engines(1)
    eventually(lambda: digest_of(FIRST) in team.model()["metadata"]["annotations"]["dynamod.dev/pin"], "the record")
    backup = on_hub()
    backup["metadata"]["annotations"] = team.model()["metadata"]["annotations"]
    team.kubectl("delete", "dgd/engines", "dynamomodel/first", TIMEOUT)
    eventually(lambda: not team.pods(), "no workers")

    team.source.publish("first", SECOND)
    team.kubectl("create", "-f", "-", stdin=json.dumps(backup))
    team.create(team.graph())
    team.wait_for_engines(1)
    assert (team.weights()["revision"], team.weights()["digest"]) == (commit_of(FIRST), digest_of(FIRST))


def inject(team, operator_namespace, workload):
    engine = workload["spec"]["template"]["spec"]["containers"][0]
    if variant.IS_IPV6:  # `inject` does not know the cluster, and the kubelet must reach the engine.
        engine["args"] += ["--host", "::"]
    flags = ("--weights=first", "--weights-size=64Mi", f"--operator-account={operator_namespace}/dynamo-operator")
    injected = dynamod("inject", "-f", "-", f"--image={installation.image()}", *flags, stdin=json.dumps(workload))
    team.kubectl("apply", "-f", "-", stdin=injected)


def test_an_injected_deployment(team, namespace):
    deployment = workloads.deployment(team.pod_spec())
    deployment["spec"]["replicas"] = 2
    team.create(in_bucket())
    inject(team, namespace, deployment)
    team.wait_for_engines(2)
    assert team.source.sent_bytes <= 1.1 * SIZE


def stateful_group(team):
    pod = team.pod_spec()
    engine = pod["containers"][0]
    rank = {"fieldRef": {"fieldPath": "metadata.labels['apps.kubernetes.io/pod-index']"}}
    engine["env"] = [{"name": "RANK", "valueFrom": rank}]
    engine["args"] += f"--nnodes {RANKS} --node-rank $(RANK) --master-addr vllm-0.ranks".split()
    for probe in ("startupProbe", "readinessProbe", "livenessProbe"):
        del engine[probe]
    group = workloads.deployment(pod) | {"kind": "StatefulSet"}
    group["spec"] |= {"replicas": RANKS, "serviceName": "ranks", "podManagementPolicy": "Parallel"}
    return group


def check_network_policies(team, operator_namespace):
    """The node enforces none, so they are evaluated for the pods' real labels."""
    values = f"--set=networkPolicy.namespaces={{{team.name}}}"
    rendered = parse_manifests(helm("template", installation.RELEASE, CHART, "-n", operator_namespace, values))
    policies = [item for item in rendered if item["kind"] == "NetworkPolicy"]
    workers = list(team.pods().values())
    for worker in workers:
        own = [
            one for one in policies if network_policy.selects(one["spec"]["podSelector"], worker["metadata"]["labels"])
        ]
        for caller in (pod["metadata"] for pod in installation.operator_pods(operator_namespace) + workers):
            admitted = (network_policy.admits(one, caller["namespace"], caller["labels"], AGENT_PORT) for one in own)
            assert not own or any(admitted), f"{caller['name']} cannot reach {worker['metadata']['name']}"


def test_a_follower_gets_the_weights_too(team, namespace):
    """The group is a graph's LeaderWorkerSet in the variant lws, and else an injected StatefulSet."""
    team.create(in_bucket())
    if variant.HAS_LWS:
        graph = team.graph()
        graph["spec"]["components"][0]["multinode"] = {"nodeCount": RANKS}
        graph["spec"]["components"][0]["podTemplate"]["spec"]["containers"][0]["args"] += [
            "--tensor-parallel-size",
            "2",
        ]
        team.create(graph)
    else:
        inject(team, namespace, stateful_group(team))
    team.wait_for_engines(RANKS)
    assert team.source.sent_bytes <= 1.1 * SIZE
    eventually(lambda: team.weights().get("readyWorkers") == RANKS, "the count of workers")
    check_network_policies(team, namespace)


def test_eight_gigabytes_arrive_within_the_agents_memory_limit(team, tmp_path):
    """This kubelet's emptyDirs are in memory, so the files go to a claim on the disk."""
    large = sharded_model(3, shards=32, shard_bytes=250_000_000)
    team.source.publish("first", large)
    graph = team.graph(claim=team.claim(tmp_path))
    resources = {"limits": {"memory": "1Gi"}, "requests": {"memory": "64Mi"}}
    graph["spec"]["components"][0]["podTemplate"]["spec"]["containers"][0]["resources"] = resources
    team.create(in_bucket(), graph)
    for tenth in range(1, 11):
        eventually(lambda tenth=tenth: team.source.sent_bytes >= size_of(large) * tenth // 10, "a further tenth")
    [pod] = team.wait_for_engines(1, large).values()
    [limit] = [one["resources"]["limits"]["memory"] for one in pod["spec"]["initContainers"] if one["name"] == AGENT]
    print("the agent's memory limit is", limit)
    assert container(pod, AGENT)["restartCount"] == 0
