"""`dynamod serve` with --adapters-from and --idle-after, on the stand-in for vLLM.

tests/e2e/gateway has the cases that take longer, and tests/e2e/trainers has the real engine.
"""

import json
import os
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import pytest

from conftest import START_SECONDS, command_line, eventually
from harness.folder_fleet import FolderStore
from serve_test import WEIGHTS, served, vllm_runtime  # noqa: F401 (these two are fixtures)

STOPS = "The engine is idle, so it stops. The next request starts it again."
WAKES = "The engine is starting again."
SETTLE_SECONDS = 10


def engines(instance):
    return [line for line in map(command_line, instance.processes()) if b"plain_vllm.py\0" in line]


def listed(instance):
    with urllib.request.urlopen(f"http://127.0.0.1:{instance.port}/v1/models", timeout=START_SECONDS) as answer:
        return {model["id"] for model in json.load(answer)["data"]}


def wait_until_idle(instance, times):
    eventually(lambda: instance.printed().count(STOPS) == times and not engines(instance), "the engine's end")


@pytest.mark.usefixtures("vllm_runtime")
def test_a_bucket_and_a_directory_are_served_by_name_and_a_restart_keeps_their_versions(served, monkeypatch):  # noqa: F811
    remote, local = served.save("upload", rank=64), served.save("own/team/legal", seed=2)
    served.save("own/cut")
    os.truncate(served.folder / "own/cut" / WEIGHTS, 5000)
    with FolderStore() as store:
        store.put("acme/support", {file.name: file.read_bytes() for file in (served.folder / "upload").iterdir()})
        for name, value in store.variables().items():
            monkeypatch.setenv(name, value)
        served.serve("base", "--adapters-from", "acme/=s3://loras/acme/", "--adapters-from", "my/=own")

        assert "Each adapter NAME in s3://loras/acme/ is served as acme/NAME.\n" in served.printed()
        assert listed(served) == {"base"}
        assert (served.ask("acme/support"), served.ask("my/team/legal")) == (remote, local)
        assert [served.ask(name) for name in ("acme/none", "my/../upload")] == ["404", "404"]
        assert listed(served) == {"base", "acme/support", "my/team/legal"}
        assert len(served.get("dynamomodels")["items"]) == 2
        assert served.ask("my/cut") == "502"
        assert served.stop() == 0

    os.truncate(served.folder / "own/team/legal" / WEIGHTS, 5000)
    served.serve("base", "--adapters-from", "my/=own")
    assert "1 adapter from folders: served again with --adapters-from" in served.printed()
    assert listed(served) == {"base", "my/team/legal"}
    assert "NOT SERVED" not in served.printed()
    assert (served.ask("acme/support"), served.ask("my/team/legal")) == ("404", local)


@pytest.mark.usefixtures("vllm_runtime")
def test_a_link_gives_a_key_only_what_its_models_cover(served):  # noqa: F811
    own, secret = served.save("own/sales/v1"), served.save("own/legal/secret", seed=2)
    (served.folder / "own/sales/latest").symlink_to("v1")
    (served.folder / "own/sales/borrowed").symlink_to("../legal/secret")
    keys = served.folder / "keys.yaml"
    keys.write_text("version: 1\nkeys: [all]\n")
    served.serve("base", "--adapters-from=my/=own", "--api-keys-file=keys.yaml")
    assert [served.ask(f"my/sales/{name}", "all") for name in ("latest", "borrowed")] == [own, secret]

    with keys.open("a") as file:
        file.write("tenants: [{name: sales, keys: [sales], models: [my/sales/*]}]\n")
    eventually(lambda: served.ask("my/none", "sales") == "404", "the new key")
    assert [served.ask(f"my/sales/{name}", "sales") for name in ("latest", "borrowed")] == [own, "502"]
    assert served.ask("my/sales/borrowed", "all") == secret


@pytest.mark.costly
@pytest.mark.usefixtures("vllm_runtime")
def test_a_link_that_moves_to_files_of_the_same_size_and_time_is_followed(served):  # noqa: F811
    first, second = served.save("own/v1"), served.save("own/v2", seed=2)
    for file in served.folder.glob("own/v?/*"):
        os.utime(file, (1, 1))
    link = served.folder / "own/latest"
    link.symlink_to("v1")
    served.serve("base", "--adapters-from=my/=own")
    assert served.ask("my/latest") == first

    link.with_name("next").symlink_to("v2")
    link.with_name("next").replace(link)
    eventually(lambda: served.ask("my/latest") == second, "the new weights")


@pytest.mark.usefixtures("vllm_runtime")
def test_the_engine_ends_and_a_name_in_a_folder_wakes_it_unless_serve_ends(served):  # noqa: F811
    served.before_engine("while [ -e slow ]; do touch waiting; sleep 0.1; done")
    answer = served.save("own/legal")
    words = "base", "--adapters-from=my/=own", "--idle-after=5s"
    served.serve(*words)
    wait_until_idle(served, 1)
    assert served.health() == 200
    assert served.ask("my/legal") == answer

    wait_until_idle(served, 2)
    assert served.printed().partition("Ctrl-C stops everything\n")[2].splitlines() == [STOPS, WAKES, STOPS]
    (served.folder / "slow").touch()
    with ThreadPoolExecutor() as pool:
        held = pool.submit(served.ask, "my/legal")
        eventually((served.folder / "waiting").exists, "the engine's start")
        assert served.stop() == 0
        assert held.result() == "503"
    served.assert_no_pod_runs()

    (served.folder / "slow").unlink()
    served.serve(*words)
    assert served.ask("my/legal") == answer


@pytest.mark.usefixtures("vllm_runtime")
def test_a_version_that_was_first_loaded_just_before_the_engine_ended_can_be_restored(served):  # noqa: F811
    first = served.save("own/legal")
    served.serve("base", "--adapters-from=my/=own", "--idle-after=5s")
    assert served.ask("my/legal") == first
    eventually(lambda: STOPS in served.printed().splitlines()[-1:] and not engines(served), "the engine's end")
    second = served.save("own/legal", seed=2)
    time.sleep(SETTLE_SECONDS)  # The request that wakes the engine then does not load the first version again.
    eventually(lambda: served.ask("my/legal") == second, "the update")
    done = served.dynamod("rollout", "undo", "my/legal", "--data-dir", served.data)
    assert done.returncode == 0, done.stdout + done.stderr
    assert served.ask("my/legal") == first


def test_a_dry_run_describes_both_settings(served):  # noqa: F811
    done = served.run("org/base", "--adapters-from=acme/=s3://loras/acme/", "--idle-after=15m", "--dry-run")
    assert done.stdout.splitlines()[-2:] == [
        "  Each adapter NAME in s3://loras/acme/ is served as acme/NAME.",
        "  The engine stops after 15m without a request.",
    ], done.stdout + done.stderr


def test_the_manifests_for_a_cluster_have_both_settings(served):  # noqa: F811
    folders = "--adapters-from=acme/=s3://loras/acme/", "--adapters-from=my/=/mnt/own"
    done = served.run("org/base", *folders, "--idle-after=15m", "--dry-run", "-o", "json")
    [graph] = json.loads(done.stdout)["items"]
    annotations = graph["metadata"]["annotations"]
    assert json.loads(annotations["dynamod.dev/gateway-args"]) == [folders[0], "--adapters-from=my/=file:///mnt/own"]
    assert annotations["dynamod.dev/idle-after"] == "15m"
    assert "--max-lora-rank=64" in graph["spec"]["components"][0]["podTemplate"]["spec"]["containers"][0]["args"]
    assert "the workers need a volume with the adapters at /mnt/own" in done.stderr


@pytest.mark.parametrize(
    ("words", "advice"),
    [
        (["--idle-after=15m", "--engine-url=127.0.0.1:1"], "only an engine that dynamod starts"),
        (["--idle-after=15"], "such as 15m"),
        (["--idle-after=1s"], "from 5s"),
        (["--adapters-from=s3://loras/acme/"], "write NAME_PREFIX=URI"),
        (["--adapters-from=a/=x", "--adapters-from=a/=y"], "only once"),
    ],
)
def test_what_cannot_work_is_refused_before_the_start(served, words, advice):  # noqa: F811
    done = served.run("org/base", *words)
    assert (done.returncode, advice in done.stderr) == (2, True), done.stderr
    assert not served.data.exists()
