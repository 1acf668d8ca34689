"""A person who trains adapters, and serves them with `dynamod serve` on the mock engine."""

import json
import os
import re
import shutil
import signal
import subprocess
import urllib.error
import urllib.request
from contextlib import suppress
from pathlib import Path

from conftest import START_SECONDS, Machine, eventually
from harness import tiny_model
from harness.paths import DYNAMOD

BASE = "org/base"
# Two adapters are kept loaded, and the others are loaded on demand.
FEW_SLOTS = ("--", "--max-cpu-loras=4")


class Trainer(Machine):
    def __init__(self, folder, program=DYNAMOD, prefix=()):
        super().__init__(folder)
        self.program, self.prefix, self.seed = program, prefix, 0
        self.cache = self.data / "cache/adapters"

    def train(self, path, rank=4):
        """Overwrites the directory's files in place, as save_pretrained() does. Returns their digest."""
        self.seed += 1
        shutil.rmtree(self.folder / ".draft", ignore_errors=True)
        tiny_model.write_adapter(self.folder / ".draft", self.seed, rank)
        shutil.copytree(self.folder / ".draft", self.folder / path, dirs_exist_ok=True, copy_function=shutil.copyfile)
        return self.digest(path)

    def digest(self, path):
        sums = subprocess.check_output("LC_ALL=C; sha256sum * | sha256sum", shell=True, cwd=self.folder / path)
        return f"sha256:{sums[:64].decode()}"

    def command(self, *words):
        return [*self.prefix, self.program, *map(str, words)]

    def run(self, *words):
        return subprocess.run(
            self.command(*words), cwd=self.folder, env=self.environment(), text=True, capture_output=True, timeout=600
        )

    def do(self, *words):
        """Returns the output of a command that must succeed."""
        done = self.run(*words)
        assert done.returncode == 0, f"{words}\n{done.stdout}{done.stderr}{self.log_tail()}"
        return done.stdout + done.stderr

    def serve_words(self, *words, base=BASE):
        return "serve", f"--data-dir={self.data}", f"--port={self.port}", "--engine=mock", "--detach", base, *words

    def serve(self, *words, base=BASE):
        return self.do(*self.serve_words(*words, base=base))

    def restart(self, *words, base=BASE):
        self.down()
        return self.serve(*words, base=base)

    def down(self):
        self.run("down", "--data-dir", self.data)

    def kill(self):
        """Ends `serve` and its pods as a power cut would, but for the page cache."""

        def none_is_left():
            pids = [pid for pid in self.processes() if pid != os.getpid()]
            for pid in pids:
                with suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            return not pids

        eventually(none_is_left, "the end of its processes")

    def call(self, path, body=None, **headers):
        """Returns the status and the text."""
        data = body and json.dumps(body).encode()
        headers = {"Content-Type": "application/json"} | {key.replace("_", "-"): v for key, v in headers.items()}
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}{path}", data, headers)
        try:
            with urllib.request.urlopen(request, timeout=START_SECONDS) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def weights(self, model, **headers):
        """Returns the digest that answers, or the status of a refusal."""
        status, text = self.call("/v1/completions", {"model": model, "prompt": "Hi"}, **headers)
        return re.search("sha256:[0-9a-f]{64}", text)[0] if status == 200 else status

    def await_weights(self, model, digest, **headers):
        """The gateway learns of a change a moment after the command that has waited for it."""
        eventually(lambda: self.weights(model, **headers) == digest, f"{model} with {digest}")

    def cached(self):
        return {f"sha256:{path.name}" for path in Path(self.cache).iterdir()}

    def spec(self, model):
        return self.get("dynamomodel", model)["spec"]
