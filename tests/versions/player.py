"""Plays a history on a fleet. Each step does something to the product, and the same to the expectations."""

from collections.abc import Callable, Iterable
from dataclasses import replace
from pathlib import Path

from expectations import HISTORY_LENGTH, RECOVERY, Expectation, Release, State
from observer import Observer
from sources import CONFIG, Source, Version

from fleet import BASE, Fault, Fleet
from harness.folder_fleet import WEIGHTS

_RESTORE_SECONDS = 3600
_ERASE_SECONDS = 70  # An engine may read an adapter's files for a minute after it has unloaded it.
_WAIT_STEP_SECONDS = 5


class Player:
    def __init__(self, fleet: Fleet):
        self.fleet, self.observer = fleet, Observer(fleet)
        self.world, self.models = self.observer.world, self.observer.models
        self.runs = 0  # This numbers the training runs.

    def play(self, step: str) -> None:
        """Does the step, unless its model does not exist, and checks everything."""
        verb, *words = step.split()
        self.fleet.note(f"## {step}")
        self.observer.refresh()
        self.observer.disk_rules.may_lose_disks = False
        model = None
        if action := getattr(self, f"do_{verb}", None):
            action(*words)
            model = self.models.get(words[0]) if verb == "create" else None
        elif model := self.models.get(words[0]):
            is_absent = model.is_deleted or (model.is_parked and verb not in {"unpark", "overwrite"})
            if not is_absent:
                getattr(self, f"on_{verb}")(model, *words[1:])
        if verb not in {"idle", "hush"}:
            self.check(model)

    def check(self, changed: Expectation | None = None) -> None:
        self.observer.refresh()
        for model in self.models.values():
            if not model.is_quiet:
                self.observer.check_answers(model)
            if changed in (None, model):
                self.observer.check_undo(model)
            model.is_quiet |= model.is_deleted

    def do_finish(self, seconds: str) -> None:
        """Calls the quiet models too, and lets time pass for whatever is due."""
        for model in self.models.values():
            model.is_quiet = model.is_deleted
        self.do_wait(seconds)

    # These steps change sources.

    def _prepare_change(self, *models: Expectation) -> None:
        self.observer.refresh()
        for model in models:
            model.note_updates_under_way(self.world.now + 2 * self.fleet.slack)

    def _train(self, model: Expectation, source: Source, kind: str) -> None:
        self.runs += 1
        old, version = source.version, Version(self.runs, self.runs, kind if kind in {"nan", "cut"} else "")
        names = [CONFIG, WEIGHTS]
        others = {one.source.good_version for one in self.models.values()} - model.written - {None}
        if kind == "copy" and others:
            version = min(others)
        elif kind == "config" and old:
            version, names = replace(old, config=self.runs), [CONFIG]
        elif kind == "weights" and old and old.config > old.weights:
            version, names = Version(old.config, old.config), [WEIGHTS]
        self._prepare_change(model)
        self.observer.versions[version.digest] = version
        model.written.add(version)
        source.version, source.changed_at, source.has_only_new_config = version, self.fleet.now(), names == [CONFIG]
        self.fleet.note(f"# write {' and '.join(names)} of {version} ({version.digest[:19]}) to {source}")
        self.fleet.write(source, {name: version.files[name] for name in names})

    def _new_source(self, model: Expectation, kind: str) -> Source:
        parent = "run" if model.way == "published" else "models"
        source = Source(f"{parent}/{model.name}-{self.runs + 1}", model.source.is_in_bucket)
        self._train(model, source, kind)
        return source

    def _remove(self, model: Expectation, source: Source) -> None:
        self._prepare_change(model)
        source.version, source.changed_at, source.has_only_new_config = None, self.fleet.now(), False
        self.fleet.note(f"# remove {source}")
        self.fleet.write(source, {})

    def on_overwrite(self, model: Expectation, kind: str) -> None:
        self._train(model, model.source, kind)

    def on_remove(self, model: Expectation) -> None:
        self._remove(model, model.source)

    def do_outage(self) -> None:
        self._prepare_change(*self.models.values())
        self.fleet.set_outage(True)
        self.world.has_outage = True

    def do_recover(self) -> None:
        if self.world.has_outage:
            self.fleet.set_outage(False)
            self.world.has_outage = False
            self.observer.note_disturbance()

    # These steps are commands for one model.

    def do_create(self, name: str, way: str, placement: str, store: str, kind: str, mode: str = "busy") -> None:
        way = "watched" if way == "argument" and self.fleet.setting.watching == "watched" else way
        parent = {"folder": "folder", "published": "run"}.get(way, "models")
        source = Source(f"{parent}/{name}", store == "bucket")
        may_fail = kind != "good" or not self.world.can_read(source)
        model = Expectation(name, way, {State(source, has_failed=may_fail)}, is_quiet=mode == "quiet")
        self._train(model, source, kind)
        self.models[name] = model
        if way == "published":
            self._publish(model, source)
        elif way in {"argument", "watched"}:
            self.do_restart()
        elif way == "manifest":
            self.fleet.apply(self.fleet.manifest(name, source, placement))
        elif way != "folder":
            self._propose(model, source, lambda: self.fleet.add(name, source, placement, way == "interval"))

    def _succeeds(self, model: Expectation, source: Source, command: Callable[[], bool]) -> Release | None:
        """Runs a command that proposes the source's files. Returns them if it has succeeded."""
        self.fleet.expects_delay = not self.world.can_read(source) or self.fleet.setting.room != "ample"
        has_succeeded, files = command(), source.good_version
        self.observer.note_command(model)
        if has_succeeded and not files:
            raise Fault(f"a command succeeds with bad or missing files: {model.name}, {source.version}")
        if files and not has_succeeded and not self.fleet.expects_delay:
            raise Fault(f"a command refuses good files: {model.name}, {files}")
        self.fleet.expects_delay = False
        return Release(files, source) if has_succeeded and files else None

    def _propose(self, model: Expectation, source: Source, command: Callable[[], bool]) -> None:
        release = self._succeeds(model, source, command)
        model.last_taken = source.version

        def fail(state: State) -> State:
            was_refused = state.stable and state.stable.source is source and source.version and source.version.flaw
            is_retried = not was_refused or not self.world.can_read(source)
            return replace(state, source=source, has_failed=True, is_retried=is_retried)

        def propose(state: State) -> list[State]:
            if not state.stable and state.source is not source:
                state = replace(state, unread=state.source)
            return [state.accept(release) if release else fail(state)]

        model.change(propose)

    def _publish(self, model: Expectation, source: Source) -> None:
        """The trainer deletes each step's files at once. A call that fails leaves everything as it was."""
        release = self._succeeds(model, source, lambda: self.fleet.publish(model.name, source))
        model.change(lambda state: [state.accept(release) if release else state])
        self._remove(model, source)

    def on_set(self, model: Expectation) -> None:
        """Proposes the present files of the model's source."""
        source = model.source
        if model.way == "published":
            self._publish(model, self._new_source(model, "good"))
        elif model.way not in {"folder", "watched"}:
            self._propose(model, source, lambda: self.fleet.set(model.name, source))

    def on_move(self, model: Expectation, kind: str) -> None:
        """Releases new files under a new URI, where the model's way in allows that."""
        if model.way == "published":
            self._publish(model, self._new_source(model, kind))
        elif model.way in {"folder", "watched", "argument"}:
            self.on_overwrite(model, kind)
            self.on_set(model)
        else:
            source = self._new_source(model, kind)
            self._propose(model, source, lambda: self.fleet.set(model.name, source))

    def on_churn(self, model: Expectation) -> None:
        for _ in range(HISTORY_LENGTH + 3):
            self.on_move(model, "good")
            self.check(model)

    def on_canary(self, model: Expectation, where: str) -> None:
        if model.way not in {"manifest", "added", "argument"} or (model.way, where) == ("argument", "new"):
            return
        if any(state.canary or state.has_failed or not state.stable for state in model.states):
            return
        source = model.source if where == "same" else self._new_source(model, "good")
        if any(state.stable and state.stable.version == source.version for state in model.states):
            return
        release = self._succeeds(model, source, lambda: self.fleet.set_canary(model.name, source))
        model.last_taken = source.version
        if release:
            model.change(lambda state: [replace(state, canary=release)])
        else:
            self._run(model, self.fleet.abort, lambda state: [replace(state, optional=source.version)])

    def _run(self, model: Expectation, command: Callable[[str], bool], effect: Callable[[State], Iterable[State]]):
        """Runs a command that must succeed."""
        if not command(self.observer.called(model)):
            raise Fault(f"a command fails: {command.__name__} {model.name}")
        self.observer.note_command(model)
        model.change(effect)

    def on_promote(self, model: Expectation) -> None:
        if all(state.canary and state.canary.version in self.world.stored for state in model.states):
            self._run(model, self.fleet.promote, lambda state: [replace(state.accept(state.canary), canary=None)])

    def on_abort(self, model: Expectation) -> None:
        def abort(state: State) -> list[State]:
            return [replace(state, canary=None, declined=state.declined | {state.canary.version})]

        if all(state.canary for state in model.states):
            model.aborted |= {state.canary.version for state in model.states if state.canary}
            self._run(model, self.fleet.abort, abort)

    def on_undo(self, model: Expectation) -> None:
        def can_serve(state: State, target: Release | None) -> bool:
            """Rule 3 stops a version whose followed source has been deleted, also after an undo."""
            if not target or not target.can_load(self.world):
                return False
            # A full cache refuses a peer's copy, as it does any other files.
            if self.world.lacks_room and not all(target.version in disk for disk in self.fleet.disks().values()):
                return False
            return bool(target.source.version) or not model.is_overdue(state.accept(target), self.world)

        def is_possible(state: State) -> bool:
            return not state.canary and not state.is_gone and all(can_serve(state, one) for one in state.undo_targets())

        def undo(state: State) -> list[State]:
            return [model.undo(state, target, self.world) for target in state.undo_targets() if target]

        self.observer.check_undo(model)
        if all(map(is_possible, model.states)):
            self._run(model, self.fleet.undo, undo)

    def on_delete(self, model: Expectation) -> None:
        """A customer leaves. A folder's model would come back with the next request, so its files go first."""
        has_object = all(state.stable for state in model.states) or model.way not in {"folder", "published"}
        if model.way == "folder":
            if not has_object or self.world.has_outage:
                return
            self._remove(model, model.source)
        if has_object:
            self.observer.note_command(model)
            model.is_deleted, model.is_quiet = True, model.way == "folder"
            self._run(model, self.fleet.unload if model.way == "published" else self.fleet.delete, lambda one: [one])
            # On a cluster, only a running worker can erase a lasting volume.
            may_idle = self.fleet.setting.fleet == "simulation" and self.fleet.setting.idling == "idling"
            self.observer.check_erased(model, _ERASE_SECONDS, self._wake if may_idle else lambda: None)

    def on_miss(self, model: Expectation) -> None:
        """The model is deleted while no worker runs, and the operator restarts before they return.

        It might be a model that a restore will bring back, so its files stay for an hour.
        """
        count = self.fleet.replicas
        self.do_scale("0")
        model.is_deleted = model.is_quiet = True
        self._run(model, self.fleet.delete, lambda one: [one])
        self.do_restart()
        self.do_scale(str(count))
        self.fleet.sleep(_RESTORE_SECONDS)
        self.observer.check_erased(model, _ERASE_SECONDS)

    def on_hush(self, model: Expectation) -> None:
        model.is_quiet = True

    def on_call(self, model: Expectation) -> None:
        model.is_quiet = False

    def on_wake(self, model: Expectation) -> None:
        """A request for the base model wakes the workers, and the model's own follows at once."""
        self._wake()
        self.observer.check_answers(model)
        model.is_quiet = False

    def _wake(self) -> None:
        self.fleet.post("/v1/completions", {"model": BASE, "prompt": "Hi"}, {}, 1)

    def on_park(self, model: Expectation) -> None:
        if model.way in {"argument", "watched"}:
            model.is_parked = True
            self.do_restart()

    def on_unpark(self, model: Expectation) -> None:
        if model.is_parked:
            model.is_parked = False
            self.do_restart()

    # These steps concern the workers.

    def do_wait(self, seconds: str) -> None:
        """The busy models are called meanwhile, which also shows an update that comes too early."""
        end = self.fleet.now() + float(seconds)
        while (left := end - self.fleet.now()) > 0.01:
            self.fleet.sleep(min(left, max(_WAIT_STEP_SECONDS, float(seconds) / 8)))
            self.observer.refresh()
            for model in self.models.values():
                if not model.is_quiet:
                    self.observer.check_answers(model)

    def await_workers(self, count: int, replaced: Iterable[str] = ()) -> None:
        def is_done() -> bool:
            workers = self.fleet.workers()
            has_idled = not workers and self.fleet.setting.idling == "idling"
            return has_idled or (list(workers.values()) == [True] * count and not workers.keys() & replaced)

        self.observer.await_(is_done, RECOVERY, lambda: f"the workers do not settle: {self.fleet.workers()}")
        self.observer.note_disturbance()

    def do_scale(self, count: str) -> None:
        self.fleet.replicas = int(count)
        self.fleet.apply_graph()
        self.await_workers(self.fleet.replicas)

    def do_stop(self) -> None:
        """Scales the workers to zero and back."""
        count = self.fleet.replicas
        self.do_scale("0")
        self.observer.disk_rules.may_lose_disks = True
        self.observer.refresh()
        self.do_scale(str(count))

    def do_update(self) -> None:
        old = list(self.fleet.workers())
        self.fleet.edits += 1
        self.fleet.apply_graph()
        self.await_workers(self.fleet.replicas, old)

    def do_evict(self, is_graceful: bool = True) -> None:
        if workers := list(self.fleet.workers()):
            self.fleet.evict(workers[0], is_graceful)
            self.await_workers(self.fleet.replicas, workers[:1])
            # On one machine, a worker does not wait for one that is still starting.
            is_last = len(workers) == 1 and self.fleet.setting.fleet != "simulation"
            self.observer.disk_rules.may_lose_disks = is_last or not is_graceful

    def do_drain(self) -> None:
        """All workers that have files of their own are evicted at once. Only the simulation can do this."""
        holders = [Path(cache).name for cache, versions in self.fleet.disks().items() if versions]
        for pod in holders:
            self.fleet.evict(pod, True)
        self.await_workers(self.fleet.replicas, holders)

    def do_lose(self) -> None:
        """A node fails."""
        self.do_evict(is_graceful=False)

    def do_idle(self) -> None:
        """The workers may refuse to stop, if only their disks have a version."""
        end = self.fleet.now() + self.fleet.idle_limit
        while self.fleet.workers() and self.fleet.now() < end:
            self.fleet.sleep(0.5)

    def do_kill(self, what: str) -> None:
        self.fleet.kill(what)
        self._note_start(what == "machine")

    def do_restart(self) -> None:
        self.fleet.restart({model.name: model.source for model in self._arguments()})
        self._note_start(self.fleet.setting.fleet != "simulation")

    def _arguments(self) -> list[Expectation]:
        models = [model for model in self.models.values() if model.way in {"argument", "watched"}]
        return [model for model in models if not model.is_parked and not model.is_deleted]

    def _note_start(self, has_started: bool) -> None:
        """A start of `serve` releases the new files of its arguments."""
        self.await_workers(self.fleet.replicas)
        self.observer.disk_rules.may_lose_disks = has_started
        for model in self._arguments() if has_started else []:
            if model.way == "argument" and model.source.version not in {None, model.last_taken}:
                self._take_argument(model)

    def _take_argument(self, model: Expectation) -> None:
        source = model.source
        model.last_taken, files = source.version, source.good_version
        self.observer.note_command(model)
        model.change(lambda state: [state.accept(Release(files, source)) if files else replace(state, has_failed=True)])
