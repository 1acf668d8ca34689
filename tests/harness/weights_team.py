"""A namespace of `dynamod up` whose mock workers start from managed base weights."""

import base64
import hashlib
import json
import os
import subprocess
from pathlib import Path

from .base_models import WEIGHTS, digest_of
from .paths import DYNAMOD
from .up import WAIT_SECONDS

BASE = "org/base"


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

    def wait(self, condition, what):
        self.machine.process.wait_until(condition, WAIT_SECONDS, what)

    def pods(self):
        return self.get("pods")["items"]

    def status(self, model):
        return self.get("dynamomodel", model).get("status", {})

    def wait_for_reason(self, model, reason):
        self.wait(lambda: self.status(model).get("weights", {}).get("reason") == reason, f"{model} is {reason}")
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

        self.wait(is_done, f"{replicas} workers of {model}")
        assert [digest_of(self.hub_files(pod)) for pod in self.pods()] == [digest_of(files)] * replicas
        self.wait(lambda: self.status(model)["weights"].get("readyWorkers") == replicas, "the count of workers")


def outside_pod(link, volumes):
    """A link's target is a path in the pod's own mounts, if the machine lets pods have them."""
    return Path(os.readlink(link).replace("/dynamod/weights/", f"{volumes}/dynamod-weights/", 1))


def is_ready(pod):
    return any(one["type"] == "Ready" and one["status"] == "True" for one in pod["status"].get("conditions", []))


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
