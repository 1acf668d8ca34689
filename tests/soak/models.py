"""A fleet's models, and the commands that change them. A command that succeeds is taken at its word."""

import time
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import dataclass, field

import weights
from calls import base_name, complete
from folders import Folders
from harness.up import lora
from judge import WATCH_DELAY_SECONDS
from manifests import BASE, FOLDER_PREFIX
from record import End
from table import REFUSED, Asked
from trainer import Trainer
from versions import uri_of

PLACEMENTS = {
    Asked.ALL: {"policy": "All"},
    Asked.REPLICAS: {"policy": "Replicas", "replicas": 2},
    Asked.ON_DEMAND: {"policy": "OnDemand"},
    Asked.CANARY: {"policy": "All"},
}


@dataclass
class Model:
    asked: Asked
    name: str
    stable: str = ""
    canary: str = ""
    source: str = ""
    is_in_use: bool = False
    open_requests: set = field(default_factory=set)


class Models:
    def __init__(self, fleet, further_on_demand=0):
        self._fleet, self._record = fleet, fleet.record
        self.trainer = Trainer(fleet)
        self.folders = Folders(fleet)
        self.base = Model(Asked.BASE, base_name(fleet.shape), is_in_use=True)
        self._allow(self.base, weights.BASE)
        self.adapters = [Model(asked, _name_of(asked)) for asked in fleet.shape.asked if asked != Asked.BASE]
        self.adapters += [Model(Asked.ON_DEMAND, f"rare-{number}") for number in range(further_on_demand)]

    def choose(self, rng):
        return rng.choice([model for model in (self.base, *self.adapters) if model.is_in_use])

    def for_each(self, change, kinds=tuple(Asked)):
        """Changes the adapters of these kinds side by side."""
        with ThreadPoolExecutor(len(Asked)) as pool:
            list(pool.map(change, [model for model in self.adapters if model.asked in kinds]))

    def create(self, model):
        if model.asked == Asked.PUBLISHED:
            model.is_in_use = self._fleet.wait("a first publication", lambda: self.trainer.publish(model.name))
            return
        if model.asked == Asked.FOLDER:
            self.folders.add(model.name)
            model.is_in_use = True
            return
        self._renew(model)
        self._run(model, "add", model.name, model.source, f"--base={BASE}", *_flags(model.asked))
        if model.asked == Asked.CANARY:
            self._set_canary(model)
        time.sleep(WATCH_DELAY_SECONDS)
        model.is_in_use = True

    def delete(self, model):
        """Its clients stop first."""
        was_in_use = self._stop_clients(model)
        if model.asked == Asked.PUBLISHED:
            self._fleet.wait("an unload", lambda: not was_in_use or self.trainer.unload(model.name))
        elif model.asked == Asked.FOLDER:
            self.folders.remove(model.name)
        else:
            self._fleet.plugin("delete", model.name)
        model.canary = ""
        time.sleep(WATCH_DELAY_SECONDS)
        reply = complete(self._fleet, model.name)
        self._record.expect(reply.end != End.ANSWERED, f"{model.name} answers no more after its deletion")

    def delete_directory(self, model):
        """Only the files of a folder's adapter are deleted. They then return."""
        self._stop_clients(model)
        self.folders.delete_and_wait(model.name)
        self.create(model)

    def update(self, model):
        if model.asked == Asked.PUBLISHED:
            self.trainer.publish(model.name)
        elif model.asked == Asked.FOLDER:
            self.folders.copy(model.name)
        elif model.asked == Asked.CANARY:
            model.stable, model.source, model.canary = model.canary, uri_of(model.canary), ""
            self._run(model, "canary", "promote", model.name)
            self._set_canary(model)
        else:
            self._renew(model)
            self._run(model, "set", model.name, model.source)

    def update_and_undo(self, model):
        if model.asked == Asked.CANARY:
            model.canary = ""
            self._run(model, "canary", "abort", model.name)
            time.sleep(2 * WATCH_DELAY_SECONDS)
            self._set_canary(model)
        elif model.asked == Asked.PUBLISHED:
            model.stable = self.trainer.publish(model.name)
            if model.stable and self.trainer.publish(model.name):
                self._undo(model)
        elif model.asked != Asked.FOLDER:
            before = model.stable, model.source
            self.update(model)
            model.stable, model.source = before
            self._undo(model)

    def begin_update(self, model):
        self._renew(model)
        self._fleet.plugin("set", model.name, model.source, "--wait=false")

    def finish_update(self, model):
        self._fleet.kubectl("wait", "--for=condition=Ready", "--timeout=120s", f"dynamomodel/{model.name}")
        self._run(model, "rollout", "status", model.name)

    def fail_update(self, model):
        self._fleet.plugin("set", model.name, uri_of("missing"), should_succeed=False)
        self._undo(model)

    def overwrite(self, model):
        store, source = self._fleet.versions.store, model.source
        self._renew(model)
        model.source = source
        store.publish(source.rpartition("/")[2], store.latest[model.stable])
        self._run(model, "set", model.name, source)

    def move(self, model):
        for asked in (Asked.ON_DEMAND, Asked.ALL, Asked.REPLICAS, model.asked):
            self._run(model, "set", model.name, *_flags(asked))

    def check_refusals(self):
        for (*values, asked), (condition, *reasons) in REFUSED.items():
            if set(values) <= set(self._fleet.shape):
                self._check_refusal(asked, condition, reasons)

    def _check_refusal(self, asked, condition, reasons):
        def is_refused():
            conditions = self._fleet.get("dynamomodel", "refused").get("status", {}).get("conditions", [])
            return any(
                (one["type"], one["status"]) == (condition, "False") and one["reason"] in reasons for one in conditions
            )

        spec = {"placement": PLACEMENTS[asked]}
        if asked == Asked.CANARY:
            spec["canary"] = {"source": {"uri": uri_of(self._fleet.versions.new())}, "weight": 50}
        self._fleet.apply(lora("refused", BASE, uri_of(self._fleet.versions.new()), **spec))
        self._fleet.wait(f"{asked} is refused with {reasons}", is_refused, 30)
        self._fleet.plugin("delete", "refused")

    def _stop_clients(self, model):
        """Returns whether the model had any."""
        was_in_use, model.is_in_use = model.is_in_use, False
        time.sleep(0.1)
        wait(model.open_requests.copy())
        return was_in_use

    def _undo(self, model):
        self._allow(model, model.stable)
        self._run(model, "rollout", "undo", model.name)

    def _renew(self, model):
        model.stable = self._allow(model, self._fleet.versions.new())
        model.source = uri_of(model.stable)

    def _set_canary(self, model):
        def answers():
            reply = complete(self._fleet, model.name, headers={"x-dynamod-version": "canary"})
            return self._record.weights.version_in(reply.text) == model.canary

        model.canary = self._allow(model, self._fleet.versions.new())
        self._run(model, "canary", "set", model.name, uri_of(model.canary), "--weight=50")
        self._fleet.wait("the canary answers", answers, 30)

    def _allow(self, model, version):
        self._record.weights.allow(model.name, version, self._record.now())
        return version

    def _run(self, model, *words):
        if self._fleet.plugin(*words):
            versions = [model.stable, model.canary]
            self._record.weights.allow_only(model.name, versions, self._record.now() + WATCH_DELAY_SECONDS)


def _name_of(asked):
    return FOLDER_PREFIX + asked if asked == Asked.FOLDER else str(asked)


def _flags(asked):
    return [f"--{name.replace('policy', 'placement')}={value}" for name, value in PLACEMENTS[asked].items()]
