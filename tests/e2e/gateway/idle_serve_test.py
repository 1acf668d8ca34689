"""Checkpoints and trainers work while `dynamod serve --idle-after` stops and starts its mock engine."""

import http.client
import shutil

from harness.folder_fleet import outcome
from harness.metadata import NO_METADATA
from harness.mock_fleet import CHAT, chat, post
from harness.publishing_fleet import LOAD, save
from harness.up import WAIT_SECONDS, Up

FLAGS = "org/base", "watched", "--watch", "--publish-from=run", "--idle-after=5s", "--engine=mock"


def call(instance, body, path=CHAT):
    return post(http.client.HTTPConnection("127.0.0.1", instance.port, timeout=WAIT_SECONDS), body, path)


def serve(instance):
    instance.start(*FLAGS, verb="serve")
    instance.wait_printed("Ctrl-C stops everything")


def wait_until_idle(instance):
    def is_idle():
        return instance.get("pods", "--selector=nvidia.com/dynamo-component-type=worker")["items"] == []

    instance.process.wait_until(is_idle, WAIT_SECONDS, "the engine's end")


def test_a_checkpoint_and_a_trainer_wake_the_engine_and_both_outlast_an_end_while_idle(tmp_path, monkeypatch):
    for name, value in (NO_METADATA | {"XDG_STATE_HOME": str(tmp_path / "state")}).items():
        monkeypatch.setenv(name, value)
    save(tmp_path / "watched/support", 1)
    digests = {"policy": save(tmp_path / "run/step", 2)}
    instance = Up(tmp_path)

    def served():
        return {name: outcome(call(instance, chat(name))) for name in digests}

    try:
        serve(instance)
        wait_until_idle(instance)
        digests["support"] = save(tmp_path / "watched/support", 3)
        instance.wait_printed("support: served")

        wait_until_idle(instance)
        answer = call(instance, {"lora_name": "policy", "lora_path": str(tmp_path / "run/step")}, LOAD)
        assert answer.status == 200, answer.body
        shutil.rmtree(tmp_path / "run/step")

        wait_until_idle(instance)
        assert served() == digests

        wait_until_idle(instance)
        assert instance.stop() == 0
        assert "warning" not in instance.printed()
        serve(instance)
        assert served() == digests
    finally:
        instance.stop()
