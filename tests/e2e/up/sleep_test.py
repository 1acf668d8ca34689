"""`dynamod serve --idle-after` on a GPU, where the engine sleeps. Scripts stand in for nvidia-smi and vLLM."""

import os
import signal
import urllib.error
import urllib.request

import pytest

from conftest import START_SECONDS, command_line, eventually
from serve_test import served, vllm_runtime  # noqa: F401 (these two are fixtures)

pytestmark = pytest.mark.usefixtures("vllm_runtime", "gpu")

SLEEPS = "The engine is idle, so it goes to sleep. The next request wakes it."
WAKES = "The engine is waking."


@pytest.fixture
def gpu(tmp_path, monkeypatch):
    program = tmp_path / "bin/nvidia-smi"
    program.parent.mkdir()
    program.write_text("#!/bin/sh\necho '0, GPU-0, 580.95.05, 23034, NVIDIA L4, 8.9, [N/A], 23000'\n")
    program.chmod(0o755)
    monkeypatch.setenv("PATH", f"{program.parent}:{os.environ['PATH']}")
    monkeypatch.setenv("CC", "true")
    monkeypatch.delenv("CUDA_VISIBLE_DEVICES", raising=False)


def engines(instance):
    return [pid for pid in instance.processes() if b"plain_vllm.py\0" in command_line(pid)]


def wait_for_sleep(instance, times):
    log = instance.folder / "sleep-log"
    eventually(lambda: log.exists() and log.read_text().split().count("sleep") >= times, "the engine's sleep")


def plugin(instance, *words):
    done = instance.dynamod(*words)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_the_same_engine_answers_after_its_sleep_with_what_has_changed_meanwhile(served):  # noqa: F811
    kept, old = served.save("kept"), served.save("own/legal", seed=2)
    served.save("gone", seed=3)
    served.serve("base", "kept", "gone", "--adapters-from=my/=own", "--idle-after=5s")
    assert "The engine sleeps after 5s without a request." in served.printed()
    assert served.ask("my/legal") == old
    [engine] = engines(served)
    wait_for_sleep(served, 1)

    eventually(lambda: plugin(served, "list").count(" Idle") == 4, "the base model and three idle adapters")
    assert "Nothing needs attention" in plugin(served, "kubectl", "status")
    assert served.health() == 200
    for path in ("sleep", "wake_up", "collective_rpc"):
        with pytest.raises(urllib.error.HTTPError, match="404"):
            urllib.request.urlopen(f"http://127.0.0.1:{served.port}/{path}", b"{}", START_SECONDS)
    plugin(served, "delete", "gone")
    new = served.save("own/legal", seed=4)
    assert (served.folder / "sleep-log").read_text() == "sleep\n"

    assert [served.ask(name) for name in ("my/legal", "kept", "gone")] == [new, kept, "404"]
    [pod] = served.pods("-l", "nvidia.com/dynamo-component-type=worker").values()
    with urllib.request.urlopen(f"http://{pod['status']['podIP']}:28001/v1/models", timeout=START_SECONDS) as answer:
        assert b"gone" not in answer.read()
    wait_for_sleep(served, 2)
    assert engines(served) == [engine]
    eventually(lambda: served.printed().count(SLEEPS) == 2, "the second line about the sleep")
    assert served.printed().partition("Ctrl-C stops everything\n")[2].splitlines() == [SLEEPS, WAKES, SLEEPS]
    assert served.stop() == 0
    served.assert_no_pod_runs()


def test_an_engine_that_does_not_wake_is_restarted_and_the_request_is_answered(served):  # noqa: F811
    answer = served.save("kept")
    (served.folder / "no-wake_up").touch()
    served.serve("base", "kept", "--idle-after=5s")
    first = engines(served)
    wait_for_sleep(served, 1)

    assert served.ask("kept") == answer
    assert "The engine did not wake, so it is restarted: CUDA Error: out of memory" in served.printed()
    assert len(engines(served)) == 1
    assert engines(served) != first
    eventually(lambda: not engines(served), "the end of the restarted engine")
    assert "this time it stops instead of sleeping" in served.printed()


@pytest.mark.costly
@pytest.mark.parametrize("fault", ["it cannot sleep", "it dies in its sleep", "its pod is deleted", "the user forbids it"])
def test_an_idle_engine_that_does_not_sleep_is_stopped(served, fault):  # noqa: F811
    answer = served.save("kept")
    if fault == "it cannot sleep":
        (served.folder / "no-sleep").touch()
    flags = ["--", "--no-enable-sleep-mode"] if fault == "the user forbids it" else []
    served.serve("base", "kept", "--idle-after=5s", *flags)
    if fault == "it dies in its sleep":
        wait_for_sleep(served, 1)
        os.kill(engines(served)[0], signal.SIGKILL)
    if fault == "its pod is deleted":
        wait_for_sleep(served, 1)
        served.kubectl("delete", "pod", "--wait=false", "-l", "nvidia.com/dynamo-component-type=worker")

    eventually(lambda: not served.pods("-l", "nvidia.com/dynamo-component-type=worker"), "the pod's end")
    assert engines(served) == []
    assert served.ask("kept") == answer


@pytest.mark.costly
def test_a_higher_rank_replaces_a_sleeping_engine_with_one_that_sleeps_too(served):  # noqa: F811
    small = served.save("own/small")
    served.serve("base", "--adapters-from=my/=own", "--idle-after=5s")
    first = engines(served)
    wait_for_sleep(served, 1)

    large = served.save("own/large", rank=24)
    assert served.ask("my/large") == large
    [second] = engines(served)
    assert [second] != first
    wait_for_sleep(served, 2)
    assert (served.ask("my/large"), served.ask("my/small"), engines(served)) == (large, small, [second])
