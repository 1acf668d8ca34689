"""Managed base weights with the real operator and mock workers. Each test has a namespace and a source of its own."""

import base64
import hashlib
import json
import os
import subprocess
from pathlib import Path

import pytest

from conftest import EXAMPLES, START_SECONDS, Machine, eventually
from harness.base_models import (
    WEIGHTS,
    ModelSource,
    base_model,
    digest_of,
    sharded_model,
    size_of,
    with_flipped_bit,
    write_files,
)
from harness.paths import DYNAMOD
from harness.up import lora

BASE = "org/base"
FIRST, SECOND = (sharded_model(seed, shards=12, shard_bytes=20_000) for seed in (1, 2))
SHARD = min(name for name in FIRST if name.endswith(".safetensors"))
TIMEOUT = f"--timeout={START_SECONDS}s"


@pytest.fixture(scope="module")
def machine(tmp_path_factory):
    made = Machine(tmp_path_factory.mktemp("weights"))
    try:
        made.start(made.write_image_map(pattern="dynamod*", entrypoint=[str(DYNAMOD)]))
        yield made
    finally:
        made.clean()


class Team:
    def __init__(self, machine, name, source):
        self.machine, self.name, self.source = machine, name, source

    def kubectl(self, *words, stdin=""):
        return self.machine.kubectl("-n", self.name, *words, stdin=stdin)

    def get(self, *words):
        return self.machine.get("-n", self.name, *words)

    def apply(self, *objects):
        self.kubectl("apply", "-f", "-", stdin="\n".join(map(json.dumps, objects)))

    def graph(self, weights, replicas=1):
        probe = {"httpGet": {"path": "/health", "port": 9090}, "periodSeconds": 1, "failureThreshold": 600}
        main = {
            "name": "main",
            "image": "dynamod",
            "command": [str(DYNAMOD)],
            "args": ["agent", "--engine=mock", f"--base-model={BASE}", "--cache-dir=adapters"],
            "env": [{"name": name, "value": value} for name, value in self.source.variables().items()],
            "readinessProbe": probe,
        }
        pod = {"terminationGracePeriodSeconds": 1, "containers": [main]}
        worker = {"name": "Worker", "type": "worker", "replicas": replicas, "modelRef": {"name": BASE}}
        return {
            "apiVersion": "nvidia.com/v1beta1",
            "kind": "DynamoGraphDeployment",
            "metadata": {"name": "fleet", "annotations": {WEIGHTS: weights}},
            "spec": {"components": [worker | {"podTemplate": {"spec": pod}}]},
        }

    def pods(self):
        return self.get("pods")["items"]

    def status(self, model):
        return self.get("dynamomodel", model).get("status", {})

    def wait_for_reason(self, model, reason):
        eventually(lambda: self.status(model).get("weights", {}).get("reason") == reason, f"{model} is {reason}")
        return self.status(model)["weights"]

    def hub_files(self, pod):
        """Returns what an engine in that pod would find."""
        [hub] = self.machine.data.glob(f"**/*{pod['metadata']['uid']}*/**/dynamod-hub")
        repository = hub / f"models--{BASE.replace('/', '--')}"
        if not repository.exists():
            return {}
        snapshot = repository / "snapshots" / (repository / "refs" / "main").read_text()
        return {link.name: outside_pod(link, hub.parent).read_bytes() for link in snapshot.iterdir()}

    def wait_for_workers(self, model, files, replicas=1):
        """Waits until all pods are ready workers of that object, and checks their files."""

        def is_done():
            states = [(pod["metadata"]["annotations"][WEIGHTS], is_ready(pod)) for pod in self.pods()]
            return states == [(model, True)] * replicas

        eventually(is_done, f"{replicas} workers of {model}")
        assert [digest_of(self.hub_files(pod)) for pod in self.pods()] == [digest_of(files)] * replicas
        eventually(lambda: self.status(model)["weights"].get("readyWorkers") == replicas, "the count of workers")


def outside_pod(link, volumes):
    """A link's target is a path in the pod's own mounts, if the machine lets pods have them."""
    return Path(os.readlink(link).replace("/dynamod/weights/", f"{volumes}/dynamod-weights/", 1))


def is_ready(pod):
    return any(one["type"] == "Ready" and one["status"] == "True" for one in pod["status"].get("conditions", []))


@pytest.fixture
def team(machine, request):
    name = "team-" + hashlib.sha256(request.node.name.encode()).hexdigest()[:8]
    machine.kubectl("create", "namespace", name)
    printed = len(machine.printed())
    with ModelSource() as source:
        source.publish("first", FIRST)
        source.publish("second", SECOND)
        made = Team(machine, name, source)
        yield made
        print(machine.printed()[printed:])  # pytest shows it for a failed test
        machine.kubectl("delete", "namespace", name, "--wait=false")


def in_bucket(name):
    return base_model(name, BASE, f"s3://models/{name}")


def test_a_model_in_a_bucket_is_pinned_and_read_once(team):
    team.source.publish("first", FIRST | {"pytorch_model.bin": b"a pickle", "README.md": b"# First"})
    team.apply(in_bucket("first"), team.graph("first", replicas=2))
    team.wait_for_workers("first", FIRST, replicas=2)
    pinned = team.wait_for_reason("first", "Verified")
    assert (pinned["digest"], pinned["files"], pinned["sizeBytes"]) == (digest_of(FIRST), len(FIRST), size_of(FIRST))
    assert pinned["revision"]
    assert team.source.sent_bytes <= 1.1 * size_of(FIRST)
    record = json.loads(team.get("dynamomodel", "first")["metadata"]["annotations"]["dynamod.dev/pin"])
    assert (record["revision"], record["digest"]) == (pinned["revision"], pinned["digest"])
    team.kubectl("wait", "--for=condition=Ready", "dynamomodel/first", TIMEOUT)

    team.source.publish("first", SECOND)
    team.apply(team.graph("first", replicas=3))
    team.wait_for_workers("first", FIRST, replicas=3)


def test_a_model_in_a_directory(team, tmp_path):
    directory = write_files(tmp_path / "model", FIRST)
    team.apply(base_model("local", BASE, f"file://{directory}"), team.graph("local", replicas=2))
    team.wait_for_workers("local", FIRST, replicas=2)
    assert team.wait_for_reason("local", "Verified")["digest"] == digest_of(FIRST)

    (directory / SHARD).write_bytes(with_flipped_bit(FIRST[SHARD]))
    team.wait_for_workers("local", FIRST, replicas=2)


def test_a_source_can_be_corrected_only_until_it_is_pinned(team):
    team.apply(base_model("first", BASE, "s3://models/typo"), team.graph("first"))
    assert "revision" not in team.wait_for_reason("first", "SourceNotFound")
    team.apply(in_bucket("first"))
    team.wait_for_workers("first", FIRST)
    revision = team.status("first")["weights"]["revision"]
    for spec in (
        {"source": {"uri": "s3://models/second"}},
        {"source": {"include": ["*.txt"]}},
        {"source": {"digest": digest_of(SECOND)}},
        {"modelName": "org/other"},
    ):
        patch = ("--type=merge", "--patch", json.dumps({"spec": spec}))
        done = team.machine.execute("kubectl", "-n", team.name, "patch", "dynamomodel", "first", *patch)
        assert done.returncode != 0, spec
        assert f"the model is pinned to revision {revision}" in done.stderr
    patch = json.dumps({"spec": {"source": {"digest": digest_of(FIRST)}}})
    team.kubectl("patch", "dynamomodel", "first", "--type=merge", "--patch", patch)


def test_adapters_are_checked_against_the_verified_config(team):
    adapter = {path.name: path.read_bytes() for path in (EXAMPLES / "adapters" / "hello").glob("adapter_*")}
    team.source.publish("hello", adapter)
    wide = sharded_model(3, shards=2, shard_bytes=100, hidden_size=96)
    team.source.publish("wide", wide)
    team.apply(in_bucket("wide"), in_bucket("first"), lora("hello", BASE, "s3://models/hello"), team.graph("wide"))
    team.wait_for_workers("wide", wide)
    eventually(lambda: "InvalidAdapter" in json.dumps(team.status("hello")), "the refusal")
    assert "takes 64 values and gives 128, in the base model 96 and 128" in json.dumps(team.status("hello"))
    assert not team.status("hello").get("readyEndpoints")

    team.apply(team.graph("first"))
    team.wait_for_workers("first", FIRST)
    eventually(lambda: team.status("hello").get("readyEndpoints") == 1, "the load")


def sign(files, directory):
    """Returns a new public key, and a signature in the format of `model_signing sign key`."""

    def openssl(*words, stdin=b""):
        return subprocess.run(["openssl", *words], input=stdin, capture_output=True, check=True).stdout

    key = directory / "signer.key"
    openssl("ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", key)
    public = openssl("pkey", "-in", key, "-pubout")
    hashes = {name: hashlib.sha256(data) for name, data in sorted(files.items())}
    root = hashlib.sha256(b"".join(one.digest() for one in hashes.values())).hexdigest()
    resources = [{"algorithm": "sha256", "name": name, "digest": one.hexdigest()} for name, one in hashes.items()]
    statement = {
        "_type": "https://in-toto.io/Statement/v1",
        "subject": [{"name": "model", "digest": {"sha256": root}}],
        "predicateType": "https://model_signing/signature/v1.0",
        "predicate": {"resources": resources, "serialization": {"method": "files", "hash_type": "sha256"}},
    }
    kind, payload = b"application/vnd.in-toto+json", json.dumps(statement).encode()
    signed = b"DSSEv1 %d %s %d %s" % (len(kind), kind, len(payload), payload)
    signature = openssl("dgst", "-sha256", "-sign", key, stdin=signed)
    bundle = {
        "mediaType": "application/vnd.dev.sigstore.bundle.v0.3+json",
        "verificationMaterial": {"publicKey": {"hint": hashlib.sha256(public).hexdigest()}},
        "dsseEnvelope": {
            "payload": base64.b64encode(payload).decode(),
            "payloadType": kind.decode(),
            "signatures": [{"sig": base64.b64encode(signature).decode()}],
        },
    }
    return public.decode(), json.dumps(bundle).encode()


def test_only_the_signed_files_reach_a_worker(team, tmp_path):
    key, signature = sign(FIRST, tmp_path)
    signed = FIRST | {"model.sig": signature}
    team.source.publish("signed", signed)
    team.source.publish("changed", signed | {SHARD: with_flipped_bit(FIRST[SHARD])})
    models = [
        base_model(name, BASE, f"s3://models/{name}", verify={"publicKey": key}) for name in ("signed", "changed")
    ]
    team.apply(*models, team.graph("changed"))
    assert SHARD in team.wait_for_reason("changed", "DownloadFailed")["message"]
    [pod] = team.pods()
    assert not is_ready(pod)
    assert team.hub_files(pod) == {}

    team.apply(team.graph("signed"))
    team.wait_for_workers("signed", FIRST)


def test_a_second_object_rolls_the_workers_and_frees_the_first(team):
    team.apply(in_bucket("first"), in_bucket("second"), team.graph("first"))
    team.wait_for_workers("first", FIRST)
    assert "weights" not in team.status("second")
    team.apply(team.graph("second"))
    team.wait_for_workers("second", SECOND)
    team.kubectl("delete", "dynamomodel", "first", TIMEOUT)


def test_deletion_waits_for_the_workload(team):
    team.apply(in_bucket("first"), team.graph("first"))
    team.wait_for_workers("first", FIRST)
    team.kubectl("delete", "dynamomodel", "first", "--wait=false")
    eventually(lambda: "WeightsInUse" in team.kubectl("get", "events"), "the event")
    team.apply(team.graph("first", replicas=0))
    eventually(lambda: not team.pods(), "no pods")
    team.apply(team.graph("first"))
    team.wait_for_workers("first", FIRST)

    team.kubectl("delete", "dynamographdeployment", "fleet", TIMEOUT)
    eventually(lambda: not team.get("dynamomodels")["items"], "the end of the model")
