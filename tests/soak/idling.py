"""Lets a fleet's workers go idle before a step, so that the step's clients wake them and its event meets the wake."""

import math
import time

from calls import get
from table import Asked, Event

SHORT, LONG = "5s", "24h"
STAYS_IDLE_SECONDS = 2
# These also happen once before any client arrives, and must not wake the workers.
WHILE_IDLE = Event.KILL_OPERATOR, Event.API_DOWN, Event.RESTART_GATEWAY, Event.RESTART_FRONTEND
# These hit a worker as soon as its processes exist.
WHILE_STARTING = Event.KILL_ENGINE, Event.KILL_AGENT, Event.DISK_FULL, Event.DISK_FAILS, Event.WORKER_FAILS
# These compare the fleet with its workers of before.
WHEN_READY = Event.EDIT_THAT_CANNOT_SERVE, Event.SCALE_UP_UNDER_BACKLOG, Event.WORKER_HANGS


class Night:
    def __init__(self, life, event):
        self._fleet, self._models, self._events, self._event = life.fleet, life.models, life.events, event
        self._record, self._races_the_stop = life.fleet.record, life.rng.random() < 0.5

    def begin(self):
        """Returns when the workers are gone, or in half of the steps as soon as they are told to stop."""
        fleet = self._fleet
        # A published version exists only in the workers' caches, so it would keep them running.
        self._models.trainer.unload_steps()
        self._models.for_each(self._models.delete, [Asked.PUBLISHED])
        self._set_idle_time(SHORT)
        generation = fleet.stored_graph()["metadata"]["generation"]
        if not fleet.wait("the workers are told to stop", lambda: not any(pod.serves for pod in fleet.workers()), 90):
            self._record.note(f"the graph's condition Idle is {fleet.condition('Idle')}")
        if self._event in WHILE_IDLE or not self._races_the_stop:
            fleet.is_idle = True
            fleet.wait_for_pods()
            self._check_rest()
            self._record.expect(fleet.stored_graph()["metadata"]["generation"] == generation, "the spec is unchanged")
        if self._event in WHILE_IDLE:
            self._events.run(self._event)
            self._check_rest()
        fleet.is_idle, fleet.woken_at = False, math.inf
        self._record.note("the clients return")

    def wait_for_target(self):
        """Waits until the workers have what the event needs."""

        def has_processes():
            pods = self._fleet.workers()
            return pods and all(not pod.is_deleted and pod.engine() and pod.dynamod() for pod in pods)

        if self._event in WHILE_STARTING:
            self._fleet.wait("the workers' processes start", has_processes)
        if self._event in WHEN_READY:
            self._fleet.wait_for_pods()

    def end(self):
        self._fleet.wait_for_pods()
        self._set_idle_time(LONG)
        self._models.for_each(lambda model: model.is_in_use or self._models.create(model), [Asked.PUBLISHED])

    def _set_idle_time(self, duration):
        self._fleet.graph["metadata"]["annotations"]["dynamod.dev/idle-after"] = duration
        self._fleet.apply(self._fleet.graph)

    def _check_rest(self):
        fleet, expect = self._fleet, self._record.expect
        for path in ("/health", "/v1/models"):
            expect(get(fleet, path) == 200, f"{path} answers 200 while the workers are idle")
        fleet.status()
        time.sleep(STAYS_IDLE_SECONDS)
        expect(not fleet.workers() and fleet.condition("Idle") == ("True", "Idle"), "the workers stay idle")
        expect(fleet.condition("Ready")[0] == "True", "an idle graph is Ready")
        models = fleet.kubectl("get", "dynamomodels", r"-o=jsonpath={..conditions[?(@.type=='Ready')].status}")
        expect(set(models.split()) == {"True"}, f"idle models are Ready: {models}")
