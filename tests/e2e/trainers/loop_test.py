"""The loop of docs/retraining.md on real vLLM. Each answer is compared with PEFT's for the weights that should serve."""

import json
import os
import shutil
import subprocess
import time
import urllib.error
import urllib.request
from contextlib import suppress

import pytest

from harness import tiny_model
from harness.metadata import NO_METADATA
from harness.paths import DYNAMOD
from harness.ports import free_port
from harness.up import WAIT_SECONDS
from trainers_test import trainer

ENGINE_FLAGS = "--dtype=float32 --max-model-len=512 --enforce-eager --num-gpu-blocks-override=256"


class Terminal:
    def __init__(self, folder):
        self.folder, self.port = folder, free_port()
        homes = {f"XDG_{kind}_HOME": str(folder / kind.lower()) for kind in ("CACHE", "DATA", "STATE")}
        self.environment = os.environ | NO_METADATA | homes | {"HOME": str(folder)}
        self.environment.pop("KUBECONFIG", None)

    def dynamod(self, line, check=True):
        done = subprocess.run(
            [DYNAMOD, *line.split()],
            cwd=self.folder,
            env=self.environment,
            text=True,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            timeout=1800,
        )
        print(f"$ dynamod {line}\n{done.stdout}")
        assert done.returncode == 0 or not check
        return done.stdout

    def serve(self):
        return self.dynamod(f"serve support=./output --port={self.port} --detach -- {ENGINE_FLAGS}")

    def train(self, seed):
        with trainer("peft_run.py", self.folder / "model", self.folder / "output", seed) as run:
            printed = run.stdout.read()
        assert run.returncode == 0
        return json.loads(printed.splitlines()[-1])

    def expect_soon(self, own, version="stable", model="support"):
        """The gateway learns of a change a moment after the command that has waited for it."""
        limit = time.monotonic() + WAIT_SECONDS
        while time.monotonic() < limit:
            with suppress(AssertionError, urllib.error.HTTPError):
                return self.expect(own, version, model)
        return self.expect(own, version, model)

    def expect(self, own, version="stable", model="support"):
        """Returns the headers of the answer."""
        body = {"model": model, "prompt": own["prompt"], "max_tokens": len(own["tokens"]), "temperature": 0}
        body |= {"logprobs": 0, "ignore_eos": True, "return_tokens_as_token_ids": True}
        headers = {"Content-Type": "application/json", "x-dynamod-version": version}
        url = f"http://127.0.0.1:{self.port}/v1/completions"
        with urllib.request.urlopen(
            urllib.request.Request(url, json.dumps(body).encode(), headers), timeout=600
        ) as reply:
            answer = json.load(reply)["choices"][0]["logprobs"]
        assert answer["tokens"] == [f"token_id:{token}" for token in own["tokens"]]
        assert answer["token_logprobs"] == pytest.approx(own["logprobs"], abs=0.002)
        return reply.headers


@pytest.fixture
def terminal(tmp_path):
    tiny_model.write_model(tmp_path / "model")
    made = Terminal(tmp_path)
    yield made
    made.dynamod("down", check=False)


def test_train_serve_retrain_canary_promote_restart_undo(terminal):
    first = terminal.train(seed=1)
    assert "WARNING" not in terminal.serve()
    terminal.expect(first)

    second = terminal.train(seed=2)
    assert second["logprobs"] != pytest.approx(first["logprobs"], abs=0.02)
    assert "newer files on disk" in terminal.dynamod("list")
    terminal.expect(first)

    terminal.dynamod("canary set support ./output --weight 10")
    terminal.expect(first)
    terminal.expect_soon(second, "canary")

    terminal.dynamod("canary promote support")
    terminal.expect_soon(second)

    terminal.dynamod("down")
    terminal.serve()
    terminal.expect(second)

    terminal.dynamod("rollout undo support")
    terminal.expect_soon(first)

    terminal.dynamod("down")
    assert "support: stays at an earlier version" in terminal.serve()
    terminal.expect(first)


def test_a_folder_follows_retraining_and_keeps_a_rollback_through_a_restart(terminal):
    name, adapter = "acme/support", terminal.folder / "loras/support"
    serve = f"serve ./model --adapters-from acme/=./loras --port={terminal.port} --detach -- {ENGINE_FLAGS}"

    def release(seed):
        own = terminal.train(seed)
        shutil.copytree(terminal.folder / "output", adapter, dirs_exist_ok=True)
        return own

    first = release(seed=1)
    terminal.dynamod(serve)
    terminal.expect(first, model=name)

    second = release(seed=2)
    assert second["logprobs"] != pytest.approx(first["logprobs"], abs=0.02)
    terminal.expect_soon(second, model=name)

    terminal.dynamod(f"rollout undo {name}")
    terminal.expect_soon(first, model=name)

    terminal.dynamod("down")
    terminal.dynamod(serve)
    terminal.expect(first, model=name)

    terminal.expect_soon(release(seed=3), model=name)
