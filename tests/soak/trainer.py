"""Publishes checkpoints through the gateway, in the two ways that trainers do."""

import itertools

from calls import ask, publishing_call
from judge import WATCH_DELAY_SECONDS
from manifests import gateways_of
from table import Asked


class Trainer:
    def __init__(self, fleet):
        self._fleet, self._record = fleet, fleet.record
        self._numbers = itertools.count(1)
        self._steps = []
        self.unpublished = []  # the directories of the calls that have failed

    def publish_step(self):
        """Gives each step a name of its own, samples from it at once, and unloads the earlier ones."""
        name = f"checkpoint-{next(self._numbers)}"
        if self.publish(name):
            self.unload_steps()
            self._steps.append(name)

    def unload_steps(self):
        self._steps = [name for name in self._steps if not self.unload(name)]

    def publish(self, name):
        """Returns the new version, or None if the call has failed."""
        version = self._fleet.versions.new()
        self._record.weights.allow(name, version, self._record.now())
        directory = self._fleet.versions.run_directory / version
        if not publishing_call(self._fleet, "load", name, lora_path=str(directory)):
            self.unpublished.append(directory)
            return None
        delay = WATCH_DELAY_SECONDS if gateways_of(self._fleet.shape) > 1 else 0
        self._record.weights.allow_only(name, [version], self._record.now() + delay)
        ask(self._fleet, Asked.PUBLISHED, name)
        return version

    def unload(self, name):
        return publishing_call(self._fleet, "unload", name)
