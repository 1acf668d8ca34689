"""Copies adapters into the folder that the gateway serves. No command or object declares them."""

import itertools
import json
import time

from calls import ask, complete
from judge import WATCH_DELAY_SECONDS
from manifests import FOLDER_PREFIX
from record import End
from table import Asked, Entry

NEW_PREFIX = FOLDER_PREFIX + "new-"
NEW_PER_STEP = 4
INTERVAL_SECONDS = 30  # The operator reads each directory this often.
OVERWRITE_SECONDS = 2 * INTERVAL_SECONDS
UNDATED_SETTLE_SECONDS = 60  # The previous release's agents do not say which files are new.
DELETION_SECONDS = 4 * INTERVAL_SECONDS
MISS_MEMORY_SECONDS = 2


class Folders:
    def __init__(self, fleet):
        self._fleet, self._record, self._store = fleet, fleet.record, fleet.versions.store
        self._numbers = itertools.count(1)
        self._new = []
        self._overwrite_seconds = OVERWRITE_SECONDS
        if fleet.shape.entry == Entry.OLD_AGENTS:
            self._overwrite_seconds += UNDATED_SETTLE_SECONDS

    def copy(self, name):
        """Returns the new version. Earlier ones may answer until the operator has had time to notice it."""
        version, now = self._fleet.versions.new(), self._record.now()
        self._record.weights.allow(name, version, now)
        self._record.weights.allow_only(name, [version], now + self._overwrite_seconds)
        self._store.publish(_directory(name), self._store.latest[version])
        return version

    def add(self, name):
        self.copy(name)
        time.sleep(MISS_MEMORY_SECONDS)
        ask(self._fleet, Asked.FOLDER, name)

    def copy_new(self):
        """Returns the name of an adapter that no client has asked for, or None if this step has had enough."""
        if len(self._new) == NEW_PER_STEP:
            return None
        self._new.append(name := f"{NEW_PREFIX}{next(self._numbers)}")
        self.copy(name)
        return name

    def remove_new(self):
        self.remove(*self._new)
        self._new = []

    def remove(self, *names):
        """The user deletes the objects too, instead of waiting for the gateway to do it."""
        for name in names:
            self._unlink(name)
        if objects := self._objects(*names):
            self._fleet.kubectl("delete", "dynamomodel", "--ignore-not-found", "--timeout=120s", *objects)

    def overwrite_and_wait(self, name):
        def answers():
            return self._record.weights.version_in(complete(self._fleet, name).text) == version

        version = self.copy(name)
        if self._fleet.wait("overwritten files answer", answers, self._overwrite_seconds):
            self._record.weights.allow_only(name, [version], self._record.now() + WATCH_DELAY_SECONDS)

    def spoil_for_a_while(self, name):
        good = self._store.latest[_directory(name)]
        self._store.publish(_directory(name), good | {"adapter_model.safetensors": b"cut"})
        time.sleep(self._overwrite_seconds)
        self.overwrite_and_wait(name)

    def delete_and_wait(self, name):
        self._unlink(name)
        self._fleet.wait("a deleted directory is reported", lambda: self._is_gone(name), DELETION_SECONDS)
        time.sleep(WATCH_DELAY_SECONDS)
        reply = complete(self._fleet, name)
        self._record.expect((reply.end, reply.status) == (End.REFUSED, 404), f"a deleted directory gives 404: {reply}")

    def _is_gone(self, name):
        items = json.loads(self._fleet.kubectl("get", "dynamomodels", "--output=json"))["items"]
        models = [one for one in items if one["spec"]["modelName"] == name]
        if self._fleet.shape.entry == Entry.OLD_GATEWAY:
            return not models  # That gateway serves the model until it has deleted the object.
        return all("gone" in one.get("status", {}) for one in models)

    def _unlink(self, name):
        del self._store.latest[_directory(name)]

    def _objects(self, *names):
        if not names:
            return []
        items = json.loads(self._fleet.kubectl("get", "dynamomodels", "--output=json"))["items"]
        return [one["metadata"]["name"] for one in items if one["spec"]["modelName"] in names]


def _directory(name):
    return name.removeprefix(FOLDER_PREFIX)
