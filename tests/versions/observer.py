"""Compares a fleet with the expectations: which digest answers, what an undo would give, and what is on the disks."""

import threading
from collections import Counter
from collections.abc import Callable
from dataclasses import replace

from disks import DiskRules, find_unerased
from expectations import ERROR, MISSING, RECOVERY, Expectation, Outcome, State, World
from sources import Version

from fleet import Fault, Fleet

# Histories run in threads, and must each stop their own processes after a signal.
INTERRUPTED = threading.Event()

_UNREAD = "files without a digest"
_POLL_SECONDS = 0.25
_AFTERMATH_SECONDS = 60  # Requests may fail for this long after a worker has died, even if some succeed in between.


class Observer:
    def __init__(self, fleet: Fleet):
        self.fleet = fleet
        self.world = World(lacks_room=fleet.setting.room == "full")
        self.models: dict[str, Expectation] = {}
        self.versions: dict[str, Version] = {}  # by digest
        self.disk_rules = DiskRules(fleet.setting)
        self._disturbed_until = 0.0
        self._failing: set[str] = set()  # These models have failed, so they may be backing off.
        self._stale: dict[str, set[Outcome]] = {}  # The gateway may not have heard of the last command yet.

    def refresh(self) -> None:
        """Reads the time and the disks, and brings the expectations up to them. Call it before any change."""
        if INTERRUPTED.is_set():
            raise KeyboardInterrupt
        disks, models = self.fleet.disks(), list(self.models.values())
        before = replace(self.world, now=self.fleet.now())
        self.world.now, self.world.stored = before.now, frozenset().union(*disks.values())
        if self.fleet.setting.caches == "own":
            owners = Counter(version for model in models for version in model.written)
            self.world.ambiguous = frozenset(version for version, count in owners.items() if count > 1)
        for model in models:
            model.advance(before)
        if loss := self.disk_rules.find_loss(disks, models, self.world):
            raise Fault(loss)
        for model in models:
            model.advance(self.world)
        if leftover := self.disk_rules.find_leftover(disks, models, self.world):
            raise Fault(leftover)

    def note_disturbance(self) -> None:
        self.world.calm_since = self.fleet.now()
        self._disturbed_until = self.fleet.now() + _AFTERMATH_SECONDS

    def note_command(self, model: Expectation) -> None:
        """Call it after the command, and before its effect is applied to the model."""
        self.refresh()
        stale = self._stale.setdefault(model.name, {MISSING})
        for state in model.states:
            stale |= model.answers(state, self.world) | model.canary_answers(state, self.world)

    def await_(self, is_done: Callable[[], object], limit: float, describe: Callable[[], str]) -> None:
        deadline = self.fleet.now() + limit + self.fleet.slack
        while not is_done():
            if self.fleet.now() > deadline:
                raise Fault(describe())
            self.fleet.sleep(_POLL_SECONDS)

    def check_erased(self, model: Expectation, limit: float, keep_awake: Callable[[], None] = lambda: None) -> None:
        def unerased() -> set[Version]:
            keep_awake()
            self.refresh()
            return find_unerased(model, list(self.models.values()), self.world)

        self.await_(lambda: not unerased(), limit, lambda: f"a deleted model's weights stay on the disk: {unerased()}")

    def check_answers(self, model: Expectation) -> None:
        self._check(model, "stable", model.answers)
        if any(state.canary for state in model.states):
            self._check(model, "canary", model.canary_answers)
        self._stale[model.name] = set()

    def _check(self, model: Expectation, version: str, answers: Callable[[State, World], set[Outcome]]) -> None:
        """Asks until all requests get what they must. Meanwhile, each answer must at least be possible."""
        began = self.fleet.now()
        while True:
            self.refresh()
            sent = replace(self.world)
            outcomes = {self.versions.get(one, one) for one in self.fleet.ask(self.called(model), version)}
            self.refresh()
            allowed = {state: answers(state, sent) | answers(state, self.world) for state in model.states}
            due = {state: allowed[state] for state in allowed if not self._is_late(model, state, sent)}
            expected = f"{model.name} ({version}) gets {_text(outcomes)} in place of {_text(*due.values())}"
            possible = set().union(*allowed.values(), self._stale.get(model.name, ()), [ERROR, MISSING])
            if not outcomes <= possible:
                raise Fault(f"the wrong weights answer: {expected}")
            if explaining := {state for state in due if outcomes <= due[state]}:
                # An error says nothing about the version while the workers or the gateway recover.
                if ERROR not in outcomes or began >= self._disturbed_until:
                    model.states = explaining
                (self._failing.add if outcomes & {ERROR, MISSING} else self._failing.discard)(model.name)
                return
            has_failed = bool(outcomes & {ERROR, MISSING})
            patience = RECOVERY if self._may_be_late(model, has_failed, began) else 0
            if self.fleet.now() > began + patience + self.fleet.slack:
                raise Fault(f"{'requests fail' if has_failed else 'outdated weights answer'}: {expected}")
            self.fleet.sleep(max(_POLL_SECONDS, (self.fleet.now() - began) / 10))

    def called(self, model: Expectation) -> str:
        if model.way != "folder":
            return model.name
        return f"{'bucket' if model.source.is_in_bucket else 'directory'}/{model.name}"

    def _is_late(self, model: Expectation, state: State, world: World) -> bool:
        is_active = not model.is_parked and not model.is_deleted and not state.is_gone
        return model.is_overdue(state, world) or (is_active and model.awaits_rescue(state, world))

    def _may_be_late(self, model: Expectation, has_failed: bool, began: float) -> bool:
        """Engines hold replaced versions for a while, so updates can wait for room in a small cache."""
        if self.fleet.setting.room != "ample":
            return True
        is_rescued = any(model.awaits_rescue(state, self.world) for state in model.states)
        is_new = model.name not in self._stale or MISSING in self._stale[model.name]
        return has_failed and (began < self._disturbed_until or model.name in self._failing or is_rescued or is_new)

    def check_undo(self, model: Expectation) -> None:
        if model.is_parked or model.is_deleted or any(state.canary or state.is_gone for state in model.states):
            return
        target: Version | str | None = None

        def targets(state: State) -> set[Version | str | None]:
            unread = {_UNREAD} if state.unread and not state.previous else set()
            return {one and one.version for one in state.undo_targets()} | unread

        def is_explained() -> bool:
            nonlocal target
            digest = self.fleet.undo_target(self.called(model))
            target = None if digest is None else self.versions.get(digest, digest or _UNREAD)
            self.refresh()
            explaining = {state for state in model.states_for_undo(self.world) if target in targets(state)}
            model.states = explaining or model.states
            return bool(explaining)

        def describe() -> str:
            expected = _text(*map(targets, model.states))
            return f"undo would give the wrong version: {model.name} would get {target} in place of {expected}"

        self.await_(is_explained, 0, describe)


def _text(*sets: set) -> str:
    return " or ".join(sorted(map(str, set().union(*sets)))) or "nothing"
