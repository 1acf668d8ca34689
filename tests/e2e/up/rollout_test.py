"""`kubectl dynamo canary` and `rollout`, as docs/rollouts.md uses them."""

import json
import re
import shlex
import shutil
import uuid
from pathlib import Path

import pytest

from conftest import eventually
from harness.paths import REPOSITORY
from harness.up import lora
from plugin_fleet import BASE


def digest(plugin, name: str, *flags: str) -> str:
    """Of the weights that answer a request. The gateway learns of a model or canary just after the status names it."""
    command = shlex.join(["kubectl", "dynamo", "ask", name, "Hello", *flags])
    eventually(lambda: plugin.shell(command).returncode == 0, "an answer")
    return re.search(r"sha256:[0-9a-f]{12}", plugin.shell(command).stderr)[0]


def history(plugin, name: str) -> list[tuple[str, str]]:
    sources = json.loads(plugin.dynamo("rollout", "history", name, "-o", "json").stdout)["sources"]
    return [(entry["state"], entry["source"]) for entry in sources]


def update(plugin, name: str, uri: str) -> None:
    plugin.kubectl("patch", "dynamomodel", name, "--type=merge", "-p", json.dumps({"spec": {"source": {"uri": uri}}}))


def overwrite(uri: str, example: str) -> None:
    # A plain copy gives the files a new modification time, as a trainer does.
    source, directory = REPOSITORY / "examples/adapters" / example, uri.removeprefix("file://")
    shutil.copytree(source, directory, dirs_exist_ok=True, copy_function=shutil.copyfile)


def spoil(uri: str) -> None:
    """Writes NaN into the weights."""
    with Path(uri.removeprefix("file://"), "adapter_model.safetensors").open("r+b") as weights:
        weights.seek(300_000)
        weights.write(b"\xff" * 8)


def test_a_canary_is_tried_promoted_and_rolled_back(plugin):
    first, second = plugin.adapter("release-1", "pirate"), plugin.adapter("release-2", "robot")
    plugin.add_model("release", first)
    assert "served by 2 of 2 workers" in plugin.dynamo("rollout", "status", "release").stdout
    old = digest(plugin, "release")

    assert "gets 0 % of the requests" in plugin.dynamo("canary", "set", "release", second).stdout
    new = digest(plugin, "release", "--version", "canary")
    assert digest(plugin, "release") == old != new
    assert "gets 100 %" in plugin.dynamo("canary", "set", "release", "--weight", "100").stdout
    eventually(lambda: digest(plugin, "release") == new, "the canary's answer")
    assert history(plugin, "release") == [("Current", first), ("Canary", second)]
    assert "canary abort release" in plugin.dynamo("rollout", "undo", "release", status=1).stderr

    assert "(dry run)" in plugin.dynamo("canary", "promote", "release", "--dry-run").stdout
    assert history(plugin, "release")[-1] == ("Canary", second)
    plugin.dynamo("canary", "promote", "release")
    eventually(lambda: digest(plugin, "release", "--version", "stable") == new, "the promoted version")
    assert history(plugin, "release") == [("Served", first), ("Current", second)]

    plugin.dynamo("rollout", "undo", "release")
    eventually(lambda: digest(plugin, "release") == old, "the first version")


def test_a_canary_that_cannot_be_loaded_is_not_promoted(plugin):
    uri = plugin.adapter("careful-1")
    plugin.add_model("careful", uri)
    plugin.wait_ready("careful")
    old = digest(plugin, "careful")
    failed = plugin.dynamo("canary", "set", "careful", uri + "-typo", "--weight", "100", status=1).stderr
    assert "SourceNotFound" in failed
    assert digest(plugin, "careful") == old
    assert "--force" in plugin.dynamo("canary", "promote", "careful", status=1).stderr
    assert plugin.shell(failed.splitlines()[-1]).returncode == 0
    assert history(plugin, "careful") == [("Current", uri)]


def test_a_canary_keeps_its_weights_while_the_model_is_scaled_to_zero(plugin):
    def scale(replicas):
        patch = {"spec": {"placement": {"policy": "Replicas", "replicas": replicas}}}
        plugin.kubectl("patch", "dynamomodel", "resting", "--type=merge", "-p", json.dumps(patch))
        plugin.dynamo("rollout", "status", "resting")

    plugin.add_model("resting", plugin.adapter("resting-1", "pirate"))
    scale(2)
    second = plugin.adapter("resting-2", "robot")
    plugin.dynamo("canary", "set", "resting", second, "--weight", "100")
    tested = digest(plugin, "resting", "--version", "canary")
    scale(0)
    eventually(lambda: plugin.shell("kubectl dynamo ask resting Hi --version canary").returncode, "a refusal")
    assert plugin.shell("kubectl dynamo ask resting Hi").returncode
    shutil.copytree(REPOSITORY / "examples/adapters/pirate", second.removeprefix("file://"), dirs_exist_ok=True)
    scale(2)
    assert digest(plugin, "resting", "--version", "canary") == tested


def test_undo_skips_failed_updates_and_returns_to_overwritten_files(plugin):
    first = plugin.adapter("undone-1", "pirate")
    plugin.add_model("undone", first)
    plugin.wait_ready("undone")
    old = digest(plugin, "undone")
    assert "no earlier source" in plugin.dynamo("rollout", "undo", "undone", status=1).stderr
    for typo in ("-a", "-b"):
        update(plugin, "undone", first + typo)
        failed = plugin.dynamo("rollout", "status", "undone", status=1).stderr
        assert "SourceNotFound" in failed
    assert history(plugin, "undone") == [("Served", first), ("Incomplete", first + "-a"), ("Pending", first + "-b")]
    assert f"rolled back to revision 1, {first}\n" in plugin.shell(failed.splitlines()[-1]).stdout

    update(plugin, "undone", plugin.adapter("undone-2", "robot"))
    plugin.dynamo("rollout", "status", "undone")
    shutil.copytree(REPOSITORY / "examples/adapters/robot", first.removeprefix("file://"), dirs_exist_ok=True)
    assert f"{first} ({old}) is served" in plugin.dynamo("rollout", "undo", "undone").stdout
    assert digest(plugin, "undone") == old
    assert plugin.kubectl("get", "dynamomodel", "undone", "-o=jsonpath={.spec.source.digest}") == ""


def test_an_undo_that_does_not_wait_returns_to_overwritten_files(plugin):
    first = plugin.adapter("hurried-1", "pirate")
    plugin.add_model("hurried", first)
    plugin.wait_ready("hurried")
    old = digest(plugin, "hurried")
    update(plugin, "hurried", plugin.adapter("hurried-2", "robot"))
    plugin.dynamo("rollout", "status", "hurried")
    shutil.copytree(REPOSITORY / "examples/adapters/robot", first.removeprefix("file://"), dirs_exist_ok=True)
    plugin.dynamo("rollout", "undo", "hurried", "--wait=false")
    plugin.dynamo("rollout", "status", "hurried")
    assert digest(plugin, "hurried") == old


@pytest.mark.parametrize("policy", ["All", "OnDemand"])
def test_one_uri_serves_version_after_version(plugin, policy):
    name = f"reused-{policy.lower()}"
    uri = plugin.adapter(name, "pirate")

    def is_offered():
        listed = json.loads(plugin.dynamo("list", "-o", "json").stdout)["models"]
        return next(model["newerFiles"] for model in listed if model["name"] == name)

    def answers(weights, *flags):
        eventually(lambda: digest(plugin, name, *flags) == weights, f"the answer of {weights}")

    plugin.dynamo("add", name, uri, f"--base={BASE}", f"--placement={policy}")
    first = digest(plugin, name)
    assert "already its stable version" in plugin.dynamo("canary", "set", name, uri, status=1).stderr
    assert "unchanged" in plugin.dynamo("set", name, uri).stdout

    overwrite(uri, "robot")
    assert is_offered()
    second = re.search(r"sha256:\w+", plugin.dynamo("canary", "set", name, uri, "--weight=10").stdout)[0]
    assert plugin.dynamo("canary", "set", name, uri).stdout.endswith(f"({second}) gets 10 % of the requests\n")
    answers(first, "--version=stable")
    plugin.dynamo("canary", "abort", name)
    assert not is_offered()
    plugin.dynamo("canary", "set", name, uri)
    plugin.dynamo("canary", "promote", name)
    answers(second)

    spoil(uri)
    assert "NaN" in plugin.dynamo("set", name, uri, status=1).stderr
    assert not is_offered()
    assert "keeps its version" in plugin.dynamo("rollout", "undo", name).stdout
    assert not is_offered()
    answers(second)
    assert f"({first}) is served" in plugin.dynamo("rollout", "undo", name).stdout
    answers(first)

    overwrite(uri, "robot")
    assert f"({second}) is served" in plugin.dynamo("set", name, uri).stdout
    plugin.dynamo("delete", name)


def test_weights_on_demand_are_checked_at_once_or_called_unchecked(plugin):
    uri = plugin.adapter("diverged", "pirate")
    spoil(uri)
    added = plugin.dynamo("add", "diverged-1", uri, f"--base={BASE}", "--placement=OnDemand", status=1)
    assert "NaN" in added.stderr
    manifest = json.dumps(lora("diverged-2", BASE, uri, placement={"policy": "OnDemand"}))
    assert "NaN" in plugin.dynamo("apply", "-f", "-", stdin=manifest, status=1).stderr

    plugin.add_model("diverged-3", uri, placement={"policy": "OnDemand"})
    assert "not checked yet" in plugin.dynamo("rollout", "status", "diverged-3").stdout
    assert re.search(r"diverged-3 +adapter +Ready, unchecked", plugin.dynamo("list").stdout)
    assert "not checked" in plugin.dynamo("why", "diverged-3").stdout

    plugin.add_model("diverged-4", uri + "-typo", placement={"policy": "OnDemand"})
    plugin.dynamo("rollout", "status", "diverged-4", status=1)
    assert "NaN" in plugin.dynamo("set", "diverged-4", uri, status=1).stderr
    assert "(sha256:" in plugin.dynamo("set", "diverged-4", plugin.adapter("converged", "robot")).stdout
    plugin.kubectl("delete", "dynamomodels", *(f"diverged-{number}" for number in range(1, 5)))


@pytest.mark.parametrize("policy", ["All", "Replicas", "OnDemand"])
def test_set_waits_for_the_update_of_a_model_whose_source_is_gone(plugin, policy):
    name = f"gone-{policy.lower()}"
    uri = plugin.adapter(name, "pirate")
    plugin.dynamo("add", name, uri, f"--base={BASE}", f"--placement={policy}", "--interval=1h")
    first = digest(plugin, name)

    def remove(source: str) -> None:
        shutil.rmtree(source.removeprefix("file://"))
        # This look is overdue, so the absence needs no confirmation.
        plugin.kubectl("annotate", "--overwrite", "dynamomodel", name, f"dynamod.dev/look={uuid.uuid4()}")
        eventually(lambda: "gone" in plugin.get("dynamomodel", name)["status"], "the absence of the source")

    remove(uri)
    assert "SourceGone" in plugin.dynamo("set", name, uri, status=1).stderr
    overwrite(uri, "pirate")
    assert f"({first}) is served" in plugin.dynamo("set", name, uri).stdout

    remove(uri)
    overwrite(uri, "robot")
    assert first not in plugin.dynamo("set", name, uri).stdout
    assert digest(plugin, name) != first

    remove(uri)
    spoil(diverged := plugin.adapter(f"{name}-diverged", "pirate"))
    assert "NaN" in plugin.dynamo("set", name, diverged, status=1).stderr
    assert "gone" in plugin.get("dynamomodel", name)["status"]
    assert f"({first}) is served" in plugin.dynamo("set", name, plugin.adapter(f"{name}-moved", "pirate")).stdout
    assert digest(plugin, name) == first
    plugin.dynamo("delete", name)


def test_undo_ignores_a_change_of_the_interval_and_never_suggests_itself(plugin):
    first, second = plugin.adapter("tuned-1", "pirate"), plugin.adapter("tuned-2", "robot")
    plugin.add_model("tuned", first)
    plugin.wait_ready("tuned")
    for change in ({"uri": first + "-typo"}, {"uri": second}, {"interval": "1h"}):
        plugin.kubectl("patch", "dynamomodel", "tuned", "--type=merge", "-p", json.dumps({"spec": {"source": change}}))
        plugin.dynamo("rollout", "status", "tuned", status=int("typo" in change.get("uri", "")))
    assert history(plugin, "tuned") == [("Served", first), ("Incomplete", first + "-typo"), ("Current", second)]
    assert f"revision 1, {first}\n" in plugin.dynamo("rollout", "undo", "tuned").stdout
    failed = plugin.dynamo("rollout", "undo", "tuned", "--to-revision=2", status=1).stderr
    assert "rollout history tuned" in failed
    assert "rollout undo" not in failed


def test_an_undo_of_a_suspended_model_takes_effect_when_it_is_resumed(plugin):
    def suspend(value):
        plugin.kubectl("patch", "dynamomodel", "paused", "--type=merge", "-p", json.dumps({"spec": {"suspend": value}}))

    plugin.add_model("paused", plugin.adapter("paused-1", "pirate"))
    plugin.wait_ready("paused")
    old = digest(plugin, "paused")
    update(plugin, "paused", plugin.adapter("paused-2", "robot"))
    plugin.dynamo("rollout", "status", "paused")
    suspend(True)
    failed = plugin.dynamo("rollout", "undo", "paused", status=1).stderr
    assert "spec.suspend" in failed
    assert "another revision" not in failed
    suspend(False)
    eventually(lambda: digest(plugin, "paused") == old, "the first version")


def test_wrong_usage_needs_no_change(plugin):
    plugin.add_model("steady", plugin.adapter("steady"))
    plugin.dynamo("canary", "set", "steady", status=2)
    plugin.dynamo("canary", "set", "steady", "--weight", "101", status=2)
    assert "spec.canary.source.uri" in plugin.dynamo("canary", "set", "steady", "ftp://loras/v2", status=1).stderr
    assert "invalid" in plugin.dynamo("canary", "set", "steady", "ftp://loras/v2", "--dry-run", status=1).stderr
    assert "has no canary" in plugin.dynamo("canary", "abort", "steady").stdout
    assert json.loads(plugin.kubectl("get", "dynamomodel", "steady", "-o", "json"))["metadata"]["generation"] == 1
