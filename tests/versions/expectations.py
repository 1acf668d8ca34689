"""What a user may expect of one model. It follows the five rules of versions, and knows nothing of the product's code.

The rules leave some freedom, mostly about the time at which something happens. A model therefore has a set of possible
states. Commands change each state, time adds those that the product may have reached by itself, and each observation
removes those that it contradicts. An observation that no state explains is a fault.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace

from sources import Source, Version

# All times are in seconds.
# The product takes changed files after 10 s, or after 60 s. A store's times have whole seconds.
SETTLE, SETTLE_CONFIG = 9, 59
FOLDER_PERIOD, INTERVAL, WATCH_PERIOD = 30, 20, 2
UPDATE_TIME = 16  # A look and its update have this long, beyond the period.
GONE_LIMIT = 120
RECOVERY = 400  # This covers the longest back-off.
HISTORY_LENGTH = 5

MISSING, ERROR = "404", "an error"
type Outcome = Version | str


@dataclass
class World:
    """The facts that all models share. The player keeps them current."""

    now: float = 0
    stored: frozenset[Version] = frozenset()  # The workers' disks have these.
    # A worker's own cache may have these for another model only, and a model may not use another's copy.
    ambiguous: frozenset[Version] = frozenset()
    has_outage: bool = False
    lacks_room: bool = False
    calm_since: float = 0  # Since then, the workers and the bucket have been in order.

    def surely_has(self, version: Version) -> bool:
        return version in self.stored and version not in self.ambiguous

    def can_read(self, source: Source) -> bool:
        return not (self.has_outage and source.is_in_bucket)


@dataclass(frozen=True)
class Release:
    version: Version
    source: Source

    def __repr__(self) -> str:
        return f"{self.version} from {self.source}"

    def is_only_copy(self) -> bool:
        return self.source.version != self.version

    def can_load(self, world: World) -> bool:
        can_fetch = not self.is_only_copy() and world.can_read(self.source) and not world.lacks_room
        return world.surely_has(self.version) or can_fetch


@dataclass(frozen=True)
class State:
    source: Source  # The model's spec names this one.
    stable: Release | None = None
    canary: Release | None = None
    history: tuple[Version, ...] = ()  # These have served before, the latest one last.
    previous: Release | None = None
    declined: frozenset[Version] = frozenset()  # Only a command brings these back.
    optional: Version | None = None  # These files arrived just before an undo, so following may pass them over.
    has_failed: bool = False  # The last proposal was not accepted.
    is_retried: bool = False  # That proposal may still succeed, with the files that its source has then.
    is_updating: bool = False  # An update has begun by itself and is not accepted yet, so an undo withdraws it.
    is_gone: bool = False
    unread: Source | None = None  # This earlier source never got a digest, so an undo can only go back to its URI.

    def accept(self, release: Release) -> State:
        """Rule 2: every update takes this path."""
        state = replace(self, source=release.source, stable=release, is_gone=False)
        state = replace(state, has_failed=False, is_retried=False, is_updating=False)
        if not self.stable or self.stable.version == release.version:
            return state
        earlier = [one for one in self.history if one not in (release.version, self.stable.version)]
        history = (*earlier, self.stable.version)[-HISTORY_LENGTH:]
        return replace(state, previous=self.stable, history=history, declined=self.declined - {release.version})

    def has_lost_source(self) -> bool:
        """The source of an update that has failed is not that of the serving version."""
        return not self.source.version and (not self.stable or self.stable.source is self.source)

    def named(self) -> list[Release]:
        return [one for one in (self.stable, self.canary, self.previous) if one]

    def undo_targets(self) -> list[Release | None]:
        """After a failed update, an undo may merely withdraw it."""
        if self.has_failed:
            return [self.previous, self.stable]
        return [self.stable if self.is_updating else self.previous]


@dataclass
class Expectation:
    name: str
    way: str  # "manifest", "added", "argument", "watched", "interval", "folder" or "published"
    states: set[State]
    is_quiet: bool = False  # Nobody calls it.
    is_parked: bool = False
    is_deleted: bool = False
    last_taken: Version | None = None  # A start of `serve` releases an argument's files if they are others.
    written: set[Version] = field(default_factory=set)  # Its sources have had these.
    aborted: set[Version] = field(default_factory=set)  # An engine may hold these canaries until it needs their slots.
    # These updates may have read their files before the source changed. Each may be accepted until its time.
    under_way: dict[Release, float] = field(default_factory=dict)

    @property
    def period(self) -> float | None:
        """Returns None unless the model follows its source."""
        return {"folder": FOLDER_PERIOD, "interval": INTERVAL, "watched": WATCH_PERIOD}.get(self.way)

    @property
    def source(self) -> Source:
        return min((state.source for state in self.states), key=lambda source: source.path)

    def change(self, transition: Callable[[State], Iterable[State]]) -> None:
        self.states = {after for before in self.states for after in transition(before)}

    def advance(self, world: World) -> None:
        """Adds the states that the product may have reached by itself."""
        unexplored = [] if self.is_parked or self.is_deleted else list(self.states)
        while unexplored:
            for state in self._successors(unexplored.pop(), world):
                if state not in self.states:
                    self.states.add(state)
                    unexplored.append(state)
        self.under_way = {release: until for release, until in self.under_way.items() if until > world.now}

    def states_for_undo(self, world: World) -> set[State]:
        """Only an undo can tell that an update has begun, so only its check needs those states."""

        def may_update(state: State) -> bool:
            after = {one.stable.version for one in self._successors(state, world) if one.stable}
            return bool(state.stable and after - {state.stable.version})

        return self.states | {replace(state, is_updating=True) for state in self.states if may_update(state)}

    def note_updates_under_way(self, until: float) -> None:
        """Call it before a source changes or fails."""
        if len(releases := {state.stable for state in self.states}) > 1:
            self.under_way |= {one: until for one in releases if one and not one.is_only_copy()}

    def _successors(self, state: State, world: World) -> Iterable[State]:
        source = state.source
        for release in self.under_way:
            if release.source is source and release.version not in {*state.history, *state.declined}:
                yield state.accept(release)
        if not state.stable and state.unread and state.unread.good_version:
            yield replace(state, stable=Release(state.unread.good_version, state.unread))
        if not world.can_read(source) or self.way == "published":
            return
        if self.way in {"folder", "interval"} and state.has_lost_source():
            yield replace(state, is_gone=True)
        if state.is_gone and state.stable and source.version == state.stable.version:
            yield replace(state, is_gone=False)
        if not (files := source.good_version):
            return
        has_old_weights = bool(state.stable) and state.stable.version.weights == files.weights
        # A directory that was gone has no old files to mix with, so its files count as a first version.
        has_settled = state.is_gone or world.now >= self._settled_at(source, has_old_weights)
        is_followed = self.period is not None and has_settled
        is_wanted = files not in state.declined and (is_followed or self._needs_rescue(state, world))
        if not state.stable or state.is_retried or is_wanted:
            yield state.accept(Release(files, source))

    def _settled_at(self, source: Source, has_old_weights: bool = True) -> float:
        wait = SETTLE_CONFIG if source.has_only_new_config and has_old_weights else SETTLE
        return source.changed_at + (0 if self.way == "watched" else wait)

    def _needs_rescue(self, state: State, world: World) -> bool:
        """Rule 2: some models take their source's present files if the accepted ones are lost."""
        is_lost = state.stable and state.stable.is_only_copy() and not world.surely_has(state.stable.version)
        return bool(is_lost) and (self.way == "manifest" or self.period is not None)

    def has_noticed(self, source: Source, world: World, limit: float = 0) -> bool:
        """Rule 3: whether the product must have acted on the last change of a source that it follows."""
        if self.period is None or not world.can_read(source):
            return False
        return world.now > max(self._settled_at(source), world.calm_since) + (limit or self.period + UPDATE_TIME)

    def is_overdue(self, state: State, world: World) -> bool:
        """Whether the product must have left this state by now."""
        source, files = state.source, state.source.good_version
        if self.is_parked or self.is_deleted or self.way == "published":
            return False
        if state.has_lost_source() and self.way != "watched":
            return bool(state.stable) and not state.is_gone and self.has_noticed(source, world, GONE_LIMIT)
        if not files or files in state.declined or files == state.optional or world.lacks_room:
            return False
        if not state.stable and not state.has_failed and not state.is_gone and world.can_read(source):
            return True
        is_behind = state.is_gone or not state.stable or state.stable.version != files
        return is_behind and self.has_noticed(source, world)

    def awaits_rescue(self, state: State, world: World) -> bool:
        files = state.source.good_version
        is_possible = files and files not in state.declined and files != state.optional and not world.lacks_room
        is_lost = self._needs_rescue(state, replace(world, ambiguous=frozenset()))
        return bool(is_possible) and world.can_read(state.source) and is_lost

    def answers(self, state: State, world: World) -> set[Outcome]:
        """Rule 1: returns what a request for the stable version may get."""
        if self.is_parked or self.is_deleted:
            return {MISSING}
        if state.is_gone:
            is_certain = state.stable and not state.source.version and world.can_read(state.source)
            return {MISSING} if is_certain else {MISSING, ERROR}
        if not state.stable:
            return {MISSING, ERROR} if self.way in {"folder", "published"} else {ERROR}
        return {state.stable.version} if state.stable.can_load(world) else {state.stable.version, ERROR}

    def canary_answers(self, state: State, world: World) -> set[Outcome]:
        if not state.canary or self.is_parked or self.is_deleted:
            return self.answers(state, world)
        if state.canary.can_load(world):
            return {state.canary.version}
        # A canary that is not ready counts as missing for a request that insists on it.
        return {state.canary.version, ERROR, MISSING} | self.answers(state, world)

    def undo(self, state: State, target: Release, world: World) -> State:
        """Rule 2: it lasts until the source changes again."""
        assert state.stable
        files = target.source.version
        declined = state.declined | {state.stable.version}
        if files and target.source is state.source and self.period and not self.has_noticed(target.source, world):
            return replace(state.accept(target), declined=declined - {target.version}, optional=files)
        if files and self.period:
            declined |= {files}
        return replace(state.accept(target), declined=declined - {target.version}, optional=files)

    def may_keep(self) -> set[int]:
        """Rule 4: returns the weights that may stay on the disks for good."""
        if self.is_deleted:
            return set()
        versions = [one.version for state in self.states for one in state.named()]
        versions += [one for state in self.states for one in (*state.history, state.source.version) if one]
        versions += self.aborted
        if not all(state.stable for state in self.states):
            versions += self.written  # Files that were refused may be all that the model has.
        return {version.weights for version in versions}
