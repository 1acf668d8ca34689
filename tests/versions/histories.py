"""Draws a history from a seed: a setting, and a list of steps. Nothing here depends on what the product does.

A step is a line of words. player.py has a method for each first word, and skips a step that is impossible when its
turn comes. Any part of a history is therefore a history too, which is what shortening a failure relies on.
"""

import random
from dataclasses import dataclass
from typing import Self

MODELS_MAX = 4
PLACEMENTS = ("All", "Replicas", "OnDemand")
# `serve` and `up` run real processes.
FLEETS = ("simulation", "serve", "up")


@dataclass(frozen=True)
class Setting:
    fleet: str
    caches: str = "shared"  # With "own", each worker has a cache that ends with its pod.
    room: str = "ample"  # A "small" cache can hold all serving versions and canaries, and a "full" one cannot.
    idling: str = "awake"  # With "idling", workers stop when no requests come.
    watching: str = "unwatched"  # "watched" is `serve --watch`.


@dataclass(frozen=True)
class History:
    seed: int  # The simulation also draws its timing from it.
    setting: Setting
    steps: tuple[str, ...]

    def __str__(self) -> str:
        return "\n".join([" ".join([str(self.seed), *vars(self.setting).values()]), *self.steps])

    @classmethod
    def parse(cls, text: str) -> Self:
        """Reads what str() has written. A semicolon may stand for a line break."""
        head, *steps = filter(None, map(str.strip, text.replace(";", "\n").splitlines()))
        seed, *setting = head.split()
        return cls(int(seed), Setting(*setting), tuple(steps))


# Random steps seldom or never combine like this. The source has lost both the serving and the previous version.
_ONLY_COPIES = "create m1 added OnDemand bucket good; overwrite m1 good; set m1; hush m1; overwrite m1 good; wait 25"
_GONE = "create m1 interval OnDemand bucket good; remove m1; wait 130"
_LOST_CANARY = "overwrite m1 good; canary m1 same; overwrite m1 good; stop; wait 130; restart; wait 130"
FIXED = [
    History.parse(f"{seed} simulation {caches} ample awake unwatched; {steps}")
    for seed, (caches, steps) in enumerate(
        [
            ("own", f"scale 1; {_ONLY_COPIES}; evict; call m1; undo m1"),
            ("own", f"scale 1; {_ONLY_COPIES}; update; call m1; undo m1"),
            ("own", f"scale 4; {_ONLY_COPIES}; drain; call m1; undo m1"),
            ("own", f"{_ONLY_COPIES}; restart; drain; call m1; undo m1"),
            ("shared", "create m1 added All bucket good; miss m1"),
            ("shared", f"{_ONLY_COPIES}; create m2 added All bucket good; miss m2; wait 130; call m1; undo m1"),
            ("shared", f"{_GONE}; set m1; overwrite m1 good; set m1; remove m1; wait 130; move m1 nan; move m1 good"),
            ("shared", "create m1 manifest OnDemand bucket cut; move m1 nan; move m1 good"),
            ("own", f"create m1 added All bucket good; {_LOST_CANARY}"),
            ("own", f"create m1 manifest OnDemand bucket good; {_LOST_CANARY}"),
        ],
        start=1001,
    )
]


def draw(fleet: str, seed: int, length: int, waits: bool = True) -> History:
    """Without `waits`, no step waits for a period of the product to pass."""
    chance = random.Random(f"{fleet} {seed}")
    setting = Setting(
        fleet,
        caches="shared" if fleet == "serve" else chance.choice(["shared", "own"]),
        room=chance.choice(["ample"] * 4 + ["small", "full"]) if waits else "ample",
        idling=chance.choice(["awake", "awake", "idling"]) if waits else "awake",
        watching=chance.choice(["unwatched", "unwatched", "watched"]) if fleet == "serve" else "unwatched",
    )
    drawing = _Drawing(chance, setting, waits)
    steps: list[str] = []
    while len(steps) < length:
        steps += drawing.next_steps()
    # The last step leaves time for an update that is due, or for the sweep of a long history.
    needs_sweep = fleet == "simulation" and any(step.startswith("churn") for step in steps)
    return History(seed, setting, (*steps, "recover", f"finish {360 if needs_sweep else 80 if waits else 0}"))


class _Drawing:
    def __init__(self, chance: random.Random, setting: Setting, waits: bool):
        self.chance, self.setting, self.waits = chance, setting, waits
        self.ways: dict[str, str] = {}  # by the names of the models that exist
        self.created = 0

    def next_steps(self) -> list[str]:
        if len(self.ways) < 2 or (len(self.ways) < MODELS_MAX and self.chance.random() < 0.15):
            return [self.create()]
        name = self.chance.choice(list(self.ways))
        kind = self.chance.choices([self.release, self.change_source, self.disturb], [5, 4, 4])[0]
        steps = kind(name).replace("NAME", name).split("; ")
        if steps[-1].startswith("delete"):
            del self.ways[name]
        return [step for step in steps if self.waits or not step.startswith(("wait", "outage", "recover"))]

    def pick(self, *choices: str) -> str:
        return self.chance.choice(choices)

    def flaw(self) -> str:
        return self.pick("good", "good", "good", "good", "nan", "cut")

    def wait(self) -> str:
        if self.setting.fleet != "simulation":
            return f"wait {self.pick('2', '12', '60')}"
        return f"wait {self.chance.choices([2, 8, 25, 60, 130, 700, 4000], [6, 6, 6, 12, 8, 3, 0.3])[0]}"

    def create(self) -> str:
        ways = ["manifest", "added", "interval", "folder", "published"]
        way = self.pick(*ways, *["argument"] * 3 * (self.setting.fleet == "serve"))
        self.created += 1
        name = f"m{self.created}"
        self.ways[name] = way
        is_local = way == "argument" or (self.setting.fleet != "simulation" and self.chance.random() < 0.5)
        flaw = self.flaw() if self.waits and way != "argument" else "good"
        mode = self.pick("busy", "busy", "busy", "quiet")
        return f"create {name} {way} {self.pick(*PLACEMENTS)} {'directory' if is_local else 'bucket'} {flaw} {mode}"

    def release(self, name: str) -> str:
        ending = self.pick("promote NAME", "abort NAME", f"{self.disturb(name)}; promote NAME", "call NAME")
        choices = [
            f"overwrite NAME {self.flaw()}; set NAME",
            f"overwrite NAME good; set NAME; undo NAME; {self.disturb(name)}",
            f"move NAME {self.flaw()}",
            f"move NAME good; {self.disturb(name)}; undo NAME",
            "undo NAME",
            "undo NAME",
            self.pick("set NAME", "churn NAME" if self.waits else "set NAME", "delete NAME", "delete NAME"),
        ]
        if self.ways[name] in {"manifest", "added", "argument"}:
            choices += [f"overwrite NAME {self.flaw()}; canary NAME same; {ending}", f"canary NAME new; {ending}"]
        if self.ways[name] in {"folder", "interval"}:
            choices[:2] = [f"overwrite NAME good; wait 60; undo NAME; {self.wait()}"] * 2
        return self.pick(*choices)

    def change_source(self, name: str) -> str:
        return self.pick(
            f"overwrite NAME {self.flaw()}; {self.wait()}",
            f"overwrite NAME {self.flaw()}; {self.disturb(name)}",
            f"overwrite NAME good; {self.disturb(name)}",
            f"overwrite NAME config; wait {self.pick('6', '25', '45')}; overwrite NAME weights; {self.wait()}",
            f"overwrite NAME {self.pick('config', 'copy', 'copy')}; {self.pick('set NAME', self.wait())}",
            f"remove NAME; {self.pick(self.wait(), self.disturb(name))}",
            f"outage; {self.pick(self.wait(), self.disturb(name), self.release(name).split('; ')[0])}; recover",
            f"hush NAME; {self.wait()}; overwrite NAME {self.flaw()}; {self.wait()}; call NAME",
        )

    def disturb(self, name: str) -> str:
        choices = ["kill agent", "restart"]
        if self.setting.fleet == "serve":
            choices += ["restart", "kill machine"]
            choices += ["park NAME; unpark NAME", "park NAME; overwrite NAME good; unpark NAME"] * (
                self.ways[name] == "argument"
            )
        else:
            choices += [f"scale {self.pick('1', '2', '3')}", "scale 3; evict", "update", "stop", "evict"]
        if self.setting.fleet == "up":
            choices += ["kill machine"]
        if self.setting.fleet == "simulation":
            choices += ["kill worker", "kill gateway", "lose"]
        if self.setting.idling == "idling":
            change = self.pick("overwrite NAME good", "overwrite NAME nan", "remove NAME")
            choices += ["idle", f"hush NAME; idle; {change}; {self.wait()}; {self.pick('wake', 'call')} NAME"] * 2
        return self.pick(*choices)
