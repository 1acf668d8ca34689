"""retraining_walk.py DIRECTORY SEED: random releases, restarts, kills and full disks, compared with a model.

It runs in a mount namespace, in which the data directory of `serve` gets a small file system of its own.
"""

import random
import subprocess
import sys
import time
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from trainer import FEW_SLOTS, Trainer

STEPS = 30
ARGUMENTS = ("kept", "idle", "rare", *FEW_SLOTS)  # `rare` is loaded on demand.


@dataclass
class Versions:
    name: str
    on_disk: str
    serving: str
    seen: str  # A command or a start has last taken these files.
    previous: str = ""
    canary: str = ""

    def release(self, digest):
        if digest != self.serving:
            self.previous, self.serving = self.serving, digest


class Walk:
    def __init__(self, user, seed):
        self.user, self.random = user, random.Random(seed)
        digests = {name: user.train(name) for name in ARGUMENTS[:3]}
        self.models = [Versions(name, *[digests[name]] * 3) for name in ("kept", "rare")]
        user.serve(*ARGUMENTS)

    def check(self):
        for model in self.models:
            self.user.await_weights(model.name, model.serving)
            if model.canary:
                self.user.await_weights(model.name, model.canary, x_dynamod_version="canary")
            assert model.previous in {"", *self.user.cached()}, model

    def choose(self, model):
        """Returns the words of a command that is possible now, and what it does to the model."""
        name = model.name
        if model.canary:
            return self.random.choice(
                [
                    (("canary", "promote", name), lambda: (model.release(model.canary), setattr(model, "canary", ""))),
                    (("canary", "abort", name), lambda: setattr(model, "canary", "")),
                ]
            )
        if model.previous and self.random.random() < 0.3:
            return ("rollout", "undo", name), lambda: model.release(model.previous)
        model.seen = model.on_disk = self.user.train(name)
        return self.random.choice(
            [
                (("set", name, name), lambda: model.release(model.on_disk)),
                (("canary", "set", name, name), lambda: setattr(model, "canary", model.on_disk)),
            ]
        )

    def start(self):
        self.user.serve(*ARGUMENTS)
        for model in self.models:
            if model.on_disk != model.seen:
                model.seen = model.on_disk
                model.release(model.on_disk)

    def command(self, model):
        words, effect = self.choose(model)
        self.user.do(*words)
        effect()

    def retrain(self, model):
        model.on_disk = self.user.train(model.name)

    def restart(self, _):
        self.user.down()
        self.start()

    def kill(self, _):
        self.user.kill()
        self.start()

    def kill_during_an_update(self, model):
        """The new files serve afterwards in any case: through the stored update, or because they are new."""
        if model.canary:
            return
        model.on_disk = self.user.train(model.name)
        words = self.user.command("set", model.name, model.name)
        with subprocess.Popen(words, cwd=self.user.folder, env=self.user.environment()) as command:
            time.sleep(self.random.uniform(0, 0.3))
            self.user.kill()
            command.kill()
        self.start()

    def kill_during_a_start(self, _):
        self.user.down()
        with subprocess.Popen(self.user.command(*self.user.serve_words(*ARGUMENTS)), cwd=self.user.folder):
            time.sleep(self.random.uniform(0, 1))
            self.user.kill()
        self.start()

    def fill_the_disk(self, model):
        filler = self.user.data.parent / "filler"
        with suppress(OSError), filler.open("wb", buffering=0) as file:
            while True:
                file.write(bytes(4096))
        model.on_disk = self.user.train(model.name)
        assert self.user.run("set", model.name, model.name, "--timeout=3s").returncode != 0
        self.check()
        self.user.kill()
        self.user.run(*self.user.serve_words("--ready-timeout=5s", *ARGUMENTS))  # It may have no room to start.
        self.user.kill()
        filler.unlink()
        self.start()

    def run(self):
        steps = [*[self.command] * 6, self.retrain, self.retrain, self.restart, self.kill]
        steps += [self.kill_during_an_update, self.kill_during_a_start, self.fill_the_disk]
        plan = (steps * STEPS)[:STEPS]
        self.random.shuffle(plan)
        for step in plan:
            self.check()
            model = self.random.choice(self.models)
            print(step.__name__, model, flush=True)
            step(model)
        for model in self.models:
            if model.canary:
                self.user.do("canary", "abort", model.name)
            if model.previous:
                self.user.do("rollout", "undo", model.name)
                self.user.await_weights(model.name, model.previous)


def main(folder, seed):
    small = folder / "small"
    small.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64m", "small", small], check=True)
    user = Trainer(small)
    user.folder = folder
    try:
        Walk(user, seed).run()
    except BaseException:
        print(user.log_tail())
        raise
    finally:
        user.down()


if __name__ == "__main__":
    main(Path(sys.argv[1]), int(sys.argv[2]))
