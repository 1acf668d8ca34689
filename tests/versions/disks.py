"""Rules 4 and 5: which files must be on the workers' disks, and which must not."""

from dataclasses import dataclass, field

from expectations import Expectation, State, World
from histories import Setting
from sources import Version

# These are in seconds, and count while the workers are in order.
SWEEP_LIMIT, COPY_LIMIT = 300, 120
_REFUSED_SWEEP_LIMIT = 900  # for files that have never served

type Disks = dict[str, set[Version]]


@dataclass
class DiskRules:
    setting: Setting
    may_lose_disks: bool = False  # A step has taken disks away, and has given no worker a chance to copy from them.
    _last: Disks = field(default_factory=dict)
    _dead_since: dict[int, float] = field(default_factory=dict)
    _served: set[int] = field(default_factory=set)
    _single_since: dict[Version, float] = field(default_factory=dict)

    def find_loss(self, disks: Disks, models: list[Expectation], world: World) -> str | None:
        """Call it with each scan of the disks. It reports a version that is named, and has vanished since the last."""
        last, self._last = self._last, disks
        may_lose = self.may_lose_disks or self.setting.idling == "idling"
        for version in set().union(*last.values()) - world.stored:
            have_left = all(disk not in disks for disk, versions in last.items() if version in versions)
            for model in models:
                named = [[one for one in state.named() if one.version == version] for state in model.states]
                if model.is_deleted or not all(named):
                    continue
                is_only_copy = all(one.is_only_copy() for releases in named for one in releases)
                serves = all(version in _serving(state) for state in model.states)
                if is_only_copy and serves and not (have_left and may_lose):
                    return f"the only copy of {model.name}'s serving version is lost: {version}"
                if not have_left and self.setting.room == "ample":
                    return f"a version that {model.name} names has been removed, although there is room: {version}"
        return None

    def find_leftover(self, disks: Disks, models: list[Expectation], world: World) -> str | None:
        """Reports weights that should have gone, and an only copy that should have got a second one."""
        on_disk = {version.weights for version in world.stored}
        dead = on_disk - {weights for model in models for weights in model.may_keep()}
        self._dead_since = {weights: self._dead_since.get(weights, world.now) for weights in dead}
        for model in models:
            self._served |= {one.weights for one in set.intersection(*map(_serving, model.states))}
        for weights, since in self._dead_since.items():
            limit = SWEEP_LIMIT if weights in self._served else _REFUSED_SWEEP_LIMIT
            if world.now > max(since, world.calm_since) + limit and self.setting.idling == "awake":
                return f"a version has left the history and is still on the disk: v{weights}"
        single = self._find_single(disks, models) if len(disks) > 1 and self.setting.room == "ample" else set()
        self._single_since = {version: self._single_since.get(version, world.now) for version in single}
        for version, since in self._single_since.items():
            if world.now > max(since, world.calm_since) + COPY_LIMIT:
                return f"the only copy of a serving version is on one of {len(disks)} workers: {version}"
        return None

    @staticmethod
    def _find_single(disks: Disks, models: list[Expectation]) -> set[Version]:
        single = set()
        for model in models:
            stable = {None if state.is_gone else state.stable for state in model.states}
            if len(stable) == 1 and (one := stable.pop()) and one.is_only_copy() and not model.is_deleted:
                single |= {one.version} if sum(one.version in disk for disk in disks.values()) == 1 else set()
        return single


def find_unerased(deleted: Expectation, models: list[Expectation], world: World) -> set[Version]:
    """Returns the copies of a deleted model's files that no other model has had."""
    shared = {version.weights for model in models if not model.is_deleted for version in model.written}
    own = {version.weights for version in deleted.written} - shared
    return {version for version in world.stored if version.weights in own}


def _serving(state: State) -> set[Version]:
    return {one.version for one in (state.stable, state.canary) if one and not state.is_gone}
