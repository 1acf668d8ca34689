"""Edits models one at a time, and waits for each edit to show in the status and in the answers."""

import itertools
import json
import time
from collections import Counter
from dataclasses import dataclass

from clients import ask
from harness.copying_fleet import BASE
from harness.mock_fleet import chat

POLICIES = ["All", "Replicas", "Replicas", *["OnDemand"] * 12]
PAUSE_SECONDS = 1


@dataclass
class Model:
    name: str
    policy: str
    prefix: str = ""
    digest: str = ""


def placement(policy):
    return {"policy": policy, "replicas": 2 if policy == "Replicas" else None}


def source(prefix):
    return {"uri": f"s3://b/{prefix}"}


class Editor:
    def __init__(self, fleet, weights, rng):
        self._fleet, self._weights, self._rng = fleet, weights, rng
        self._numbers = itertools.count()
        self.counts = Counter()
        fleet.store.others["missing"] = {}
        self._models = [self._create(policy) for policy in POLICIES]

    def step(self):
        time.sleep(PAUSE_SECONDS)
        edits = self.update, self.roll_back, self.fail_update, self.overwrite, self.canary, self.move, self.replace
        edit, policy = self._rng.choice(edits), self._rng.choice(sorted(set(POLICIES)))
        model = self._rng.choice([model for model in self._models if model.policy == policy])
        self._fleet.log("edit", edit.__name__, model)
        edit(model)
        self.counts[edit.__name__] += 1

    def update(self, model):
        self._set_source(model, *self._upload(model))

    def roll_back(self, model):
        before = model.prefix, model.digest
        self.update(model)
        self._set_source(model, *before)

    def fail_update(self, model):
        self._fleet.patch(model.name, source=source("missing"))
        self._fleet.wait(f"failed update of {model}", lambda: "SourceNotFound" in self._fleet.status(model.name))
        self._set_source(model, model.prefix, model.digest)

    def overwrite(self, model):
        def reconcile():
            request = f"dynamod.dev/reconcile=request-{next(self._numbers)}"
            self._fleet.kubectl("annotate", "--overwrite", "dynamomodel", model.name, request)

        def is_read():
            if "FetchFailed" in self._fleet.status(model.name):  # a request that has failed must be repeated
                reconcile()
            return self._is_served(model.name, model.digest)

        _, model.digest = self._upload(model, model.prefix)
        reconcile()
        self._fleet.wait(f"new files of {model}", is_read)
        self._settle(model)

    def canary(self, model):
        prefix, digest = self._upload(model)
        self._fleet.patch(model.name, canary={"source": source(prefix), "weight": 50})
        self._fleet.wait(f"canary of {model}", lambda: self._is_served(model.name, digest, "canary"))
        self._set_source(model, *self._rng.choice([(prefix, digest), (model.prefix, model.digest)]))

    def move(self, model):
        """Swaps two policies, which keeps the number of kept copies."""
        other = self._rng.choice([other for other in self._models if other.policy != model.policy])
        model.policy, other.policy = other.policy, model.policy
        for one in (model, other):
            self._fleet.patch(one.name, placement=placement(one.policy))
            self._settle(one)

    def replace(self, model):
        self._weights.served = tuple(name for name in self._weights.served if name != model.name)
        self._fleet.kubectl("delete", "dynamomodel", model.name, "--wait=false")
        listing = "get", "dynamomodel", model.name, "--ignore-not-found"
        self._fleet.wait(f"deletion of {model}", lambda: not self._fleet.kubectl(*listing))
        self._models[self._models.index(model)] = self._create(model.policy, self._rng.choice([model.name, None]))

    def _create(self, policy, name=None):
        model = Model(name or f"m{next(self._numbers)}", policy)
        model.prefix, model.digest = self._upload(model)
        spec = {"modelName": model.name, "baseModelName": BASE, "modelType": "lora"}
        spec |= {"source": source(model.prefix), "placement": placement(policy)}
        head = {"apiVersion": "nvidia.com/v1alpha1", "kind": "DynamoModel", "metadata": {"name": model.name}}
        self._fleet.kubectl("create", "-f", "-", stdin=json.dumps(head | {"spec": spec}))
        self._settle(model)
        self._weights.served += (model.name,)
        return model

    def _upload(self, model, prefix=None):
        prefix = prefix or f"v{next(self._numbers)}"
        files, digest = self._fleet.store.new_version()
        self._weights.allow(model.name, digest)
        self._fleet.store.others[prefix] = files
        return prefix, digest

    def _set_source(self, model, prefix, digest):
        model.prefix, model.digest = prefix, digest
        self._weights.allow(model.name, digest)
        self._fleet.patch(model.name, source=source(prefix), canary=None)
        self._settle(model)

    def _settle(self, model):
        def is_settled():
            found = self._fleet.get("dynamomodel", model.name)
            status = found.get("status", {})
            return (
                status.get("observedGeneration") == found["metadata"]["generation"]
                and any((one["type"], one["status"]) == ("Ready", "True") for one in status["conditions"])
                and all(endpoint.get("digest") == model.digest for endpoint in status.get("endpoints", []))
                and "canary" not in status
                and self._is_served(model.name, model.digest)
                and self._has_no_canary(model)
            )

        self._fleet.wait(f"rollout of {model}", is_settled)
        self._weights.allow_only(model.name, model.digest)

    def _is_served(self, name, digest, version="stable"):
        return all(ask(gateway, chat(name), version) == digest for gateway in self._fleet.gateways)

    def _has_no_canary(self, model):
        answers = (ask(gateway, chat(model.name), "canary") for gateway in self._fleet.gateways)
        return all(answer == model.digest or answer.startswith("4") for answer in answers)
