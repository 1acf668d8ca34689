"""Training again into the same directory, and restarting `dynamod serve`. tests/e2e/trainers has the real engine."""

import base64
import json
import os
import shutil
import socket
import struct
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest

from conftest import EXAMPLES, eventually
from harness import tiny_model
from harness.paths import DYNAMOD
from harness.ports import free_port
from harness.up import lora
from stored_state import FIXTURES
from trainer import BASE, FEW_SLOTS, Trainer

WEIGHTS = "adapter_model.safetensors"
CANARY = {"x_dynamod_version": "canary"}
RELEASES = ["3e5fac71", "8eefb9a6"]
OWN_MOUNTS = ("unshare", "--user", "--map-root-user", "--mount")


@pytest.fixture
def user(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setenv("HF_ENDPOINT", f"http://127.0.0.1:{free_port()}")
    made = Trainer(tmp_path)
    yield made
    made.down()


def revisions(user, model):
    sources = json.loads(user.do("rollout", "history", model, "-o", "json"))["sources"]
    return [one.get("digest") for one in sources]


def test_a_reused_directory_has_canaries_and_a_way_back_across_restarts(user):
    first = user.train("output")
    user.serve("support=output")
    assert "newer files" not in user.do("list")
    second = user.train("output")
    assert "newer files" in user.do("list")
    user.do("canary", "set", "support", "output")

    assert "support: has a canary at 0 %" in user.restart("support=output")
    assert user.weights("support") == first
    user.await_weights("support", second, **CANARY)
    user.do("canary", "promote", "support")
    user.restart("support=output")
    assert user.weights("support") == second
    assert revisions(user, "support") == [first, second]

    user.do("rollout", "undo", "support")
    os.utime(user.folder / "output" / WEIGHTS)  # The content is the same.
    assert "support: stays at an earlier version" in user.restart("support=output")
    assert user.weights("support") == first

    third = user.train("output")
    assert "support gets new files" in user.restart("support=output")
    assert user.weights("support") == third
    assert "unchanged" in user.do("set", "support", "output")
    user.do("rollout", "undo", "support")
    user.await_weights("support", first)


def test_commands_read_and_erase_files_while_the_workers_are_idle(user):
    def wait_until_idle():
        workers = "--selector=nvidia.com/dynamo-component-type=worker"
        eventually(lambda: not user.get("pods", workers)["items"], "the end of the workers")

    first = user.train("output")
    user.serve("support=output", "--idle-after=5s")
    second = user.train("output")
    wait_until_idle()
    user.do("set", "support", "output")

    third = user.train("output")
    wait_until_idle()
    user.do("canary", "set", "support", "output")

    added = user.train("other")
    wait_until_idle()
    user.do("add", "added", "other")

    user.train("output"), user.train("other")
    wait_until_idle()
    assert [user.weights("support"), user.weights("support", **CANARY), user.weights("added")] == [second, third, added]
    assert revisions(user, "support") == [first, second, third]

    wait_until_idle()
    user.do("delete", "support")
    assert user.cached() == {added}


def test_an_adapter_on_demand_gets_its_digest_when_it_is_first_loaded(user):
    digests = {name: user.train(f"all/{name}") for name in ("a", "b", "called", "uncalled", "untouched")}
    user.serve("all", *FEW_SLOTS)
    assert user.cached() == {digests["a"], digests["b"]}
    assert user.weights("called") == digests["called"]
    newer = {name: user.train(f"all/{name}") for name in ("called", "uncalled")}
    assert user.weights("uncalled") == newer["uncalled"]
    assert user.weights("called") == digests["called"]
    eventually(lambda: user.do("list").count("newer files on disk") == 1, "the note on the called adapter")

    user.do("set", "called", "all/called")
    user.await_weights("called", newer["called"])
    user.do("rollout", "undo", "called")
    latest = user.train("all/uncalled")
    user.restart("all", *FEW_SLOTS)
    assert (user.weights("called"), user.weights("uncalled")) == (digests["called"], latest)
    user.do("rollout", "undo", "uncalled")
    user.await_weights("uncalled", newer["uncalled"])
    assert digests["untouched"] not in user.cached()


def test_kubectl_edits_a_model_of_the_command_line_like_any_other(user):
    first, other = user.train("output"), user.train("other")
    user.serve("support=output")
    second = user.train("output")
    user.kubectl("annotate", "--overwrite", "dynamomodel/support", "dynamod.dev/reconcile=1")
    user.await_weights("support", second)
    user.do("rollout", "undo", "support")
    user.await_weights("support", first)
    assert user.spec("support")["source"] == {"uri": f"file://{user.folder}/output"}

    user.patch("support", source={"uri": f"file://{user.folder}/other"})
    user.await_weights("support", other)
    user.patch("support", source={"uri": f"file://{user.folder}/output", "digest": first})
    user.await_weights("support", first)
    user.train("output")
    assert "support: has the digest that you gave" in user.restart("support=output")
    assert user.weights("support") == first
    assert "dynamod.dev/reconcile" not in user.run("serve", BASE, "output", "--dry-run", "-o", "yaml").stdout


def test_an_adapter_that_leaves_the_command_line_is_kept_until_it_is_deleted(user):
    good, other = user.train("output"), user.train("other")
    user.serve("support=output")
    bad = user.train("output")
    user.do("set", "support", "output")
    user.do("rollout", "undo", "support")

    assert "support is no longer served" in user.restart("other")
    assert user.weights("support") == 404
    assert "Kept" in user.do("list")
    assert "Nothing needs attention" in user.do("status")
    assert "support is served again" in user.restart("support=output")
    assert (user.weights("support"), user.weights("other")) == (good, 404)
    assert user.cached() == {good, bad, other}

    user.do("delete", "other")
    assert user.cached() == {good, bad}
    user.restart("other")
    assert user.weights("other") == other
    user.do("add", "support", "output")
    user.restart("other")
    assert user.weights("support") == bad


def test_the_command_line_applies_only_where_it_has_changed(user):
    digests = {name: user.train(name) for name in ("stays", "leaves", "moves", "deleted", "lost", "other")}
    large = user.train("large", rank=65)
    user.serve("stays", "leaves", "moves", "deleted", "lost")
    user.do("add", "added", "other")
    assert "rank" in user.run("add", "large", "large").stderr
    user.do("delete", "deleted")
    shutil.rmtree(user.folder / "lost")

    # A mistyped path removes nothing.
    user.restart("stays", "levaes", "moves", "deleted", "lost")
    assert user.weights("leaves") == digests["leaves"]

    printed = user.restart("stays", "moves=other", "deleted", "lost")
    for line in ("added: added from", "deleted: stays deleted", "lost: its directory has no", "leaves is no longer"):
        assert line in printed
    assert "NOT SERVED" not in printed
    served = {name: user.weights(name) for name in ("stays", "leaves", "moves", "deleted", "lost", "added", "large")}
    assert served == {
        **{name: digests[name] for name in ("stays", "lost")},
        **dict.fromkeys(("moves", "added"), digests["other"]),
        **dict.fromkeys(("leaves", "deleted"), 404),
        "large": large,
    }

    assert "--fresh forgets 6 adapters" in user.restart("deleted", "--fresh")
    assert (user.weights("deleted"), user.weights("added")) == (digests["deleted"], 404)
    assert user.cached() == {digests["deleted"]}
    retrained = user.train("deleted")
    user.do("set", "deleted", "deleted")
    user.restart("deleted", "--fresh")
    assert user.cached() == {retrained}
    user.do("delete", "deleted")
    user.down()
    assert not user.cached()


@pytest.mark.parametrize("flags", [(), ("--watch",)])
def test_a_restart_during_training_or_with_a_mistyped_path_deletes_nothing(user, flags):
    first, other = user.train("output"), user.train("all/other")
    user.serve("support=output", "all", *flags)
    shutil.rmtree(user.folder / "output")
    for file in (user.folder / "all/other").iterdir():
        file.unlink()
    user.train("all/new")
    user.train("output/checkpoint-500")
    if flags:
        log = user.data / "dynamod.log"
        eventually(lambda: "support: its files are gone, and its last" in log.read_text(), "the missing files")
    user.restart("support=output", "all", *flags)
    assert (user.weights("support"), user.weights("other")) == (first, other)
    assert "support: stays until a start finds adapters" in user.restart("ouptut", "all", *flags)
    second = user.train("output")
    user.restart("support=output", "all", *flags)
    assert user.weights("support") == second
    user.do("rollout", "undo", "support")
    user.await_weights("support", first)


def test_a_canary_needs_a_stable_version_with_other_files(user):
    for name in ("a", "b", "never"):
        user.train(f"all/{name}")
    user.serve("all", *FEW_SLOTS)
    user.train("all/never")
    for name, cause in (("never", "was never loaded"), ("a", "already its stable version")):
        assert cause in user.run("canary", "set", name, f"all/{name}").stderr
        assert "canary" not in user.spec(name)


@pytest.mark.parametrize("directory", ["output", "next"])
def test_a_canary_goes_on_serving_when_its_new_files_are_refused(user, directory):
    user.train("output")
    user.serve("support=output")
    canary = user.train(directory)
    user.do("canary", "set", "support", directory, "--weight=100")
    user.train(directory)
    weights = user.folder / directory / WEIGHTS
    weights.write_bytes(weights.read_bytes()[:-4] + struct.pack("<f", float("nan")))  # The header is sound.
    refused = user.run("canary", "set", "support", directory)
    assert refused.returncode == 1 and "keeps its canary, because the new files are refused" in refused.stderr
    assert user.weights("support") == canary

    corrected = user.train(directory)
    user.do("canary", "set", "support", directory)
    user.await_weights("support", corrected, **CANARY)


def test_base_directories_of_one_name_are_told_apart(user):
    digests = {name: user.train(name) for name in ("a", "b")}
    for run in ("run1", "run2"):
        tiny_model.write_model(user.folder / run / "merged")
    user.serve("a", base="run1/merged")
    user.do("add", "added", "b")
    for _ in range(2):
        assert f"{user.folder}/run1/merged: 2 adapters" in user.restart("b", base="run2/merged")
    assert (user.weights("a"), user.weights("added")) == (404, 404)
    (user.folder / "run1").rename(user.folder / "moved")
    user.restart("a", base="moved/merged")
    assert [user.weights(name) for name in ("a", "added", "b")] == [digests["a"], digests["b"], 404]


def test_fewer_host_slots_leave_room_for_every_adapter(user):
    digests = {name: user.train(f"all/{name}") for name in "abcdef"}
    user.serve("all")
    assert "loads 4 adapters on demand" in user.restart("all", *FEW_SLOTS)
    assert {name: user.weights(name) for name in digests} == digests


def test_an_added_adapter_on_demand_has_its_digest_before_its_first_request(user):
    for name in ("a", "b", "never"):
        user.train(f"all/{name}")
    first = user.train("rare")
    user.serve("all", *FEW_SLOTS)
    user.do("add", "rare", "rare", "--placement=OnDemand")
    user.train("rare")
    user.await_weights("rare", first)

    (user.folder / "all/never/adapter_config.json").unlink()
    printed = user.restart("all", *FEW_SLOTS)
    assert "NOT SERVED: never: " in printed
    assert "adapters:   a, b, rare\n" in printed


def test_bad_new_files_leave_the_served_version_at_a_restart(user):
    good = user.train("output")
    user.serve("output")
    user.train("output")
    os.truncate(user.folder / "output" / WEIGHTS, 5000)
    assert user.run("set", "output", "output").returncode == 1
    assert "NOT UPDATED: output: " in user.restart("output")
    assert (user.weights("output"), user.call("/health")[0]) == (good, 200)
    better = user.train("output")
    user.restart("output")
    assert user.weights("output") == better
    assert "Nothing needs attention" in user.do("status")


def test_another_base_model_and_a_failed_start_delete_nothing(user):
    first, published = user.train("output"), user.train("run/step")
    user.serve("output", "--publish-from=run")
    body = {"lora_name": "policy", "lora_path": str(user.folder / "run/step")}
    assert user.call("/v1/load_lora_adapter", body)[0] == 200
    second = user.train("output")
    user.do("set", "output", "output")
    shutil.rmtree(user.folder / "run/step")

    assert f"Kept for a start with {BASE}: 2 adapters" in user.restart("output", "--fresh", base="org/other")
    assert revisions(user, "output") == [second]
    user.down()
    assert user.run(*user.serve_words("missing", "--fresh")).returncode == 1
    assert "served again with --publish-from" in user.serve("output")
    assert user.weights("policy") == 404
    user.restart("output", "--publish-from=run")
    assert user.weights("policy") == published
    user.do("rollout", "undo", "output")
    user.await_weights("output", first)


def test_a_remembered_adapter_that_no_longer_loads_holds_nothing_up(user):
    good, applied, lost = user.train("good"), user.train("applied"), user.train("gone")
    user.serve("good")
    for name in ("applied", "gone"):
        user.apply(lora(name, BASE, f"file://{user.folder}/{name}"))
        user.do("rollout", "status", name)
    user.train("applied")
    shutil.rmtree(user.folder / "gone")
    with socket.create_server(("127.0.0.1", 0)) as silent:
        user.do("add", "hangs", f"http://127.0.0.1:{silent.getsockname()[1]}/a.tar", "--wait=false")
        user.down()
        shutil.rmtree(user.cache / lost.removeprefix("sha256:"))
        printed = user.serve("good")
        assert user.weights("applied") == applied
        assert "NOT SERVED: gone: " in printed
        assert "NOT SERVED: hangs: " in printed
        assert (user.weights("good"), user.call("/health")[0]) == (good, 200)


def test_a_full_cache_gives_up_the_previous_version_and_never_the_serving_one(user, monkeypatch):
    user.train("output")
    size = (user.folder / "output" / WEIGHTS).stat().st_size
    monkeypatch.setenv("DYNAMOD_CACHE_SIZE", str(int(2.5 * size)))
    user.serve("output")
    second = user.train("output")
    user.do("set", "output", "output")
    third = user.train("output")
    user.restart("output")
    assert (user.weights("output"), user.cached()) == (third, {second, third})

    user.train("output")
    monkeypatch.setenv("DYNAMOD_CACHE_SIZE", str(int(1.5 * size)))
    assert "NOT UPDATED: output: " in user.restart("output")
    assert user.weights("output") == third


@pytest.mark.parametrize("base", [BASE, "org/other"])
def test_a_start_keeps_a_version_that_the_last_run_accepted_and_did_not_name(user, monkeypatch, base):
    user.train("output")
    size = (user.folder / "output" / WEIGHTS).stat().st_size
    monkeypatch.setenv("DYNAMOD_CACHE_SIZE", str(int(2.5 * size)))
    user.serve("output")
    records, earlier = user.data / "cache/reads-1", user.folder / "earlier-records"
    user.down()
    shutil.copytree(records, earlier)
    user.serve("output")
    second = user.train("output")
    user.do("set", "output", "output")
    user.down()
    shutil.copytree(earlier, records, dirs_exist_ok=True)

    third = user.train("output")
    user.serve("output", base=base)
    assert user.cached() == {second, third}


def test_copies_that_their_directories_have_make_room(user, monkeypatch):
    digests = {f"n{number}": user.train(f"all/n{number}") for number in range(12)}
    monkeypatch.setenv("DYNAMOD_CACHE_SIZE", str(int(7.5 * (user.folder / "all/n0" / WEIGHTS).stat().st_size)))
    user.serve("all", *FEW_SLOTS)
    assert user.weights("n2") == digests["n2"]
    user.train("all/n2")
    eventually(lambda: "newer files" in user.do("list"), "the note of the first load")
    for name in [*digests, *digests]:
        user.await_weights(name, digests[name])
    assert len(user.cached()) <= 7


def test_a_lost_version_fails_until_the_user_sets_another(user):
    user.train("output"), user.train("added")
    user.serve("output")
    user.do("add", "added", "added")
    user.down()
    shutil.rmtree(user.cache.parent)
    second = user.train("added")
    assert "NOT SERVED: added: " in user.serve("output")
    assert user.weights("output") == user.digest("output")
    assert user.weights("added") in {502, 503}
    user.do("set", "added", "added")
    user.await_weights("added", second)


def test_an_undo_says_that_the_previous_version_is_lost(user):
    user.train("output")
    user.serve("output")
    models = {policy.lower(): policy for policy in ("All", "Replicas", "OnDemand")}
    for name, policy in models.items():
        user.train(name)
        user.do("add", name, name, f"--placement={policy}")
        user.train(name)
        user.do("set", name, name)
    user.down()
    shutil.rmtree(user.cache.parent)
    user.serve("output")
    for name in models:
        assert "no worker has that version's files" in user.run("rollout", "undo", name).stderr
        user.await_weights(name, user.digest(name))


def test_the_base_model_comes_from_the_adapters_config(user):
    shutil.copytree(EXAMPLES / "adapters/pirate", user.folder / "output")
    assert "base model: HuggingFaceTB/SmolLM2-135M-Instruct" in user.serve(base="./output")
    digest = user.digest("output")
    assert user.weights("output") == digest
    shutil.rmtree(user.folder / "output")
    user.restart(base="./output")
    assert user.weights("output") == digest


@pytest.fixture(params=RELEASES)
def expected(request, user, tmp_path):
    """Gives the user what a release has left. make-serve-fixture records it."""
    with tarfile.open(FIXTURES / f"{request.param}-serve.tar.xz") as archive:
        archive.extraction_filter = lambda member, _: member
        archive.extractall(tmp_path)
    # The stored URIs name /mnt.
    user.prefix = (*OWN_MOUNTS, "sh", "-c", f'mount --bind {tmp_path}/mnt /mnt && exec "$@"', "sh")
    return json.loads((tmp_path / "expected.json").read_text())


def test_what_a_release_left_is_remembered(user, expected):
    user.serve(*expected["arguments"])
    if followed := expected["serving"].get("my/legal"):  # Its files were just unpacked, and must settle first.
        user.await_weights("my/legal", followed)
    assert {name: user.weights(name) for name in expected["serving"]} == expected["serving"]
    assert not {"digest"} & {*user.spec("promoted")["source"], *user.spec("tried")["canary"]["source"]}
    assert not (user.data / "serve/cache").exists()
    user.await_weights("tried", expected["canary"], **CANARY)
    user.do("rollout", "undo", "promoted")
    user.await_weights("promoted", expected["previous"])
    user.down()
    user.serve(*expected["arguments"])
    assert user.weights("promoted") == expected["previous"]
    user.do("canary", "promote", "tried")
    user.await_weights("tried", expected["canary"])


@pytest.mark.parametrize("expected", RELEASES[1:], indirect=True)
def test_what_a_release_has_parked_survives_a_full_cache_and_is_served_again(user, expected):
    user.serve(*expected["arguments"])
    user.down()
    before = user.cached()
    user.do("cache", "gc", f"--cache-dir={user.cache.parent}", "--cache-size=1")
    assert user.cached() < before

    user.serve("--publish-from=/mnt/run", *expected["arguments"])
    assert user.weights("policy") == expected["published"]
    assert user.weights("promoted") == expected["serving"]["promoted"]
    assert user.get("secret", "settings")["data"] == {"colour": base64.b64encode(b"green").decode()}

    shutil.copytree(user.folder / "mnt/merged", user.folder / "other/merged")
    assert "Kept for a start with /mnt/merged: 1 adapter" in user.restart(base="other/merged")
    # The adapter's directory is empty, so only the data directory knows its base model.
    user.restart(base="/mnt/output")
    first, second = expected["otherBase"]
    assert user.weights("output") == second
    user.do("rollout", "undo", "output")
    user.await_weights("output", first)


@pytest.mark.costly
@pytest.mark.parametrize("seed", range(1, 1 + int(os.environ.get("DYNAMOD_E2E_WALKS", "1"))))
def test_a_random_week_never_loses_the_serving_or_the_previous_version(tmp_path, seed):
    script = Path(__file__).with_name("retraining_walk.py")
    environment = os.environ | {"DYNAMOD_BINARY": str(DYNAMOD)}
    subprocess.run([*OWN_MOUNTS, sys.executable, script, tmp_path, str(seed)], env=environment, check=True)
