"""A fleet's life: its start, its steps under traffic, and the removal of everything."""

import json
import os
import random
import re
import time
from contextlib import contextmanager, suppress
from pathlib import Path

from clients import Users
from events import Events
from fleet import Fleet
from harness.base_models import ModelSource
from idling import Night
from judge import FLOOD_ONSET_SECONDS, NO_FILES_OF_CUT_LOADS, is_calm_awaited
from models import Models
from pods import processes
from record import Period
from table import Base, Clients, Engine, Entry
from versions import Versions

# Clients are at work for this long before an event.
LEAD_SECONDS = {
    Clients.PATIENT: 2,
    Clients.LONG: 2,
    Clients.CANCELLING: 4,
    Clients.OVERLOADING: FLOOD_ONSET_SECONDS,
    Clients.WAKING: 0.5,
}
AFTERMATH_SECONDS = 5
_HOLDS = "cache/holds/*/" + "?" * 64
_KINDS = "all,dynamomodels,dynamocomponentdeployments,controllerrevisions,endpointslices,sa,roles,rolebindings,pdb,cm"


class Life:
    def __init__(self, fleet, models, rng):
        self.fleet, self.models, self.rng = fleet, models, rng
        self.events = Events(fleet, models, rng)

    @contextmanager
    def step(self, step):
        """The caller runs the step's event in the block."""
        record = self.fleet.record
        period = Period(step, record.now())
        record.steps.append(period)
        record.note(f"step: {step}")
        night = Night(self, step.event) if step.clients == Clients.WAKING else None
        if night:
            night.begin()
        with Users(self.fleet, self.models, step.clients, self.rng):
            time.sleep(LEAD_SECONDS[step.clients])
            if night:
                night.wait_for_target()
            yield
            if night:
                night.end()
            time.sleep(AFTERMATH_SECONDS)
        self.models.folders.remove_new()
        period.ended = record.now()


@contextmanager
def live(directory, record, seed, token_seconds=0.1, further_on_demand=0):
    rng = random.Random(f"{seed} {record.shape}")
    with (
        ModelSource() as store,
        Fleet(directory, record, Versions(directory, store, record.weights), token_seconds) as fleet,
    ):
        objects = _objects(fleet)
        fleet.create_graph()
        models = Models(fleet, further_on_demand)
        models.check_refusals()
        models.for_each(models.create)
        try:
            yield Life(fleet, models, rng)
            _wait_for_calm(fleet, models, rng)
        finally:
            (directory / "pods.log").write_text(fleet.dynamod("logs", f"--data-dir={fleet.data}").stdout)
        _remove_models(fleet, models)
        _remove_graph(fleet, objects, models.trainer.unpublished)


def run_steps(directory, record, seed, steps):
    with live(directory, record, seed) as life:
        for step in steps:
            with life.step(step):
                life.events.run(step.event)


def _wait_for_calm(fleet, models, rng):
    """Clients go on meanwhile, because a gateway needs requests to see that a worker has recovered."""
    record = fleet.record
    if not record.statuses or record.statuses[-1].attention:
        with Users(fleet, models, Clients.PATIENT, rng):
            fleet.wait("status is calm", lambda: record.statuses and not is_calm_awaited(record))
        models.folders.remove_new()


def _remove_models(fleet, models):
    def slots_are_free():
        time.sleep(1)
        view = json.loads(fleet.dynamod("kubectl", "status", "-o", "json").stdout)
        return not any(worker["kept"] or worker["onDemand"] for worker in view["workers"])

    fleet.record.note("the removal of everything begins")
    models.trainer.unload_steps()
    models.for_each(models.delete)
    fleet.wait("no worker holds an adapter", slots_are_free, 90)
    # Other agents may hold the files for an hour, because vLLM can read them again after an unload.
    if fleet.shape.engine == Engine.SGLANG or (fleet.shape.engine == Engine.VLLM and fleet.shape.has_gateway):
        log = fleet.dynamod("logs", f"--data-dir={fleet.data}").stdout
        cut_loads = len(re.findall(r" agent \|.*Failed to add LoRA.*the connection broke", log))
        if fleet.wait("no cache holds a file", lambda: len(_holds(fleet)) <= cut_loads, 90):
            fleet.record.expect(not _holds(fleet), NO_FILES_OF_CUT_LOADS)
        else:
            fleet.record.note(f"left over: {_holds(fleet)}")
    files = [path for path in _open_files() if "adapter_" in path]
    fleet.record.expect(not files, f"no adapter's file is open: {files}")


def _holds(fleet):
    """The previous release's agents do not end the holds of pods that are gone. `down` does that here."""
    holds = [f"{path.parent.name}/{path.name}" for path in fleet.data.glob(_HOLDS)]
    running = tuple(pod.name for pod in fleet.pods())
    return [hold for hold in holds if fleet.shape.entry != Entry.OLD_AGENTS or hold.startswith(running)]


def _remove_graph(fleet, objects, unpublished):
    record = fleet.record
    fleet.kubectl("delete", "dgd", "fleet", "--timeout=120s")
    fleet.wait("no pod is left", lambda: not fleet.pods())
    if fleet.shape.base == Base.MANAGED:
        fleet.plugin("delete", "weights")
    if not fleet.wait("no object is left", lambda: _objects(fleet) <= objects, 30):
        record.note(f"left over: {sorted(_objects(fleet) - objects)}")
    record.expect(fleet.dynamod("down", f"--data-dir={fleet.data}").returncode == 0, "`down` succeeds")
    # No model has named the files of a failed publishing call, so they stay for the 10 minutes that the manual states.
    unnamed = {path.read_bytes() for directory in unpublished for path in directory.glob("*.safetensors")}
    files = [path for path in fleet.data.rglob("*.safetensors") if path.read_bytes() not in unnamed]
    record.expect(not files, f"no weights are left: {files}")
    if fleet.nats:
        fleet.nats.stop()
    if not fleet.wait("no process is left", lambda: processes().keys() <= {os.getpid(), os.getppid()}, 10):
        record.note(f"left over: {processes()}")


def _objects(fleet):
    return set(fleet.kubectl("get", _KINDS, "--output=name").split())


def _open_files():
    for pid in processes():
        with suppress(OSError):
            yield from [os.readlink(link) for link in Path(f"/proc/{pid}/fd").iterdir()]
