"""Runs one fleet for a long time under random events, and checks that its memory and descriptors stay flat."""

import json
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from growth import Usage, compare_usage
from life import live
from table import Base, Clients, Engine, Entry, Event, Roles, Router, Shape, SoakEvent, Step

SHAPE = Shape(Engine.VLLM, Entry.TWO_WITH_KEYS, Base.OWN_DOWNLOAD, Router.NONE, Roles.AGGREGATED)
TOKEN_SECONDS = 0.01
RARE_MODELS = 24  # With these, the fleet has more copies than slots.
WARM_UP_SHARE = 1 / 3  # Any process may be killed in its first half, and caches and histories fill in the second.
SAMPLE_SECONDS = 2
WATCH_HISTORY_BYTES = 32 << 20  # This is StoreLimits::history_bytes_max.
FILLER_BYTES = 32 << 10

EDITS = Event.UPDATE, Event.UNDO, Event.PUBLISH, Event.UNLOAD, SoakEvent.OVERWRITE, SoakEvent.MOVE
# An edit runs beside each of these.
FAULTS = Event.KILL_ENGINE, Event.KILL_AGENT, SoakEvent.FREEZE_AGENT, SoakEvent.DELETE_WORKER, SoakEvent.KILL_GATEWAY
OUTAGES = Event.STORE_DOWN, SoakEvent.FAILED_UPDATE, SoakEvent.BROKEN_MODEL


def soak(directory, record, seed, seconds):
    with live(directory, record, seed, TOKEN_SECONDS, RARE_MODELS) as life, ThreadPoolExecutor() as pool:
        _run_events(life, pool, seconds * WARM_UP_SHARE / 2, Event.KILL_OPERATOR)
        pids = _spare_one_of_each(life)
        # A history that was read from the disk is in another thread's malloc arena, so this follows the last restart.
        _fill_watch_history(life.fleet)
        _run_events(life, pool, seconds * WARM_UP_SHARE / 2)
        stopped = threading.Event()
        sampling = pool.submit(_sample, pids, stopped)
        try:
            _run_events(life, pool, seconds * (1 - WARM_UP_SHARE))
        finally:
            stopped.set()
        for name, samples in sampling.result().items():
            for is_flat, text in compare_usage(name, samples):
                record.note(text)
                record.expect(is_flat, f"nothing grows; {text}")


def _run_events(life, pool, seconds, *further):
    end, events, left = time.monotonic() + seconds, [*FAULTS, *OUTAGES, *further], []
    while time.monotonic() < end:
        left = left or life.rng.sample(events, len(events))
        event = left.pop()
        with life.step(Step(event, life.rng.choice([Clients.PATIENT, Clients.CANCELLING]))):
            edit = pool.submit(life.events.run, life.rng.choice(EDITS)) if event in FAULTS else None
            life.events.run(event)
            if edit:
                edit.result()


def _spare_one_of_each(life):
    """Returns the IDs of processes that live to the end, so that a leak in them adds up."""
    worker, gateway = life.fleet.workers()[0], life.fleet.pods("gateway")[0]
    life.events.spared = [worker.name, gateway.name]
    return {"up": life.fleet.process.pid, "agent": worker.dynamod(), "gateway": gateway.dynamod()}


def _fill_watch_history(fleet):
    """The API server's memory grows until this history has reached its limit."""
    fleet.kubectl("create", "configmap", "filler")
    head = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "filler"}}
    texts = (str(number).ljust(FILLER_BYTES) for number in range(WATCH_HISTORY_BYTES // FILLER_BYTES))
    documents = "\n".join(json.dumps(head | {"data": {"text": text}}) for text in texts)
    fleet.kubectl("replace", "--validate=false", "-f", "-", stdin=documents)
    fleet.kubectl("delete", "configmap", "filler")


def _sample(pids, stopped):
    usage = {name: [] for name in pids}
    while not stopped.wait(SAMPLE_SECONDS):
        for name, pid in pids.items():
            usage[name].append(Usage.of(Path(f"/proc/{pid}")))
    return usage
