"""`dynamod demo` with the mock engine, `dynamod ask`, and the reasons for not running the real engine."""

import json
import re
import shlex
import signal
import socket
import subprocess
import urllib.request

import pytest

from conftest import eventually
from harness.paths import DYNAMOD


@pytest.fixture(autouse=True)
def no_hub(tmp_path, monkeypatch):
    """An empty model cache, and a hub on loopback that refuses connections."""
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        monkeypatch.setenv("HF_ENDPOINT", f"http://127.0.0.1:{closed.getsockname()[1]}")
        monkeypatch.setenv("HF_HUB_CACHE", str(tmp_path / "hub"))
        yield


def digest_of(machine, model):
    endpoints = machine.get("dynamomodel", model)["status"]["endpoints"]
    digests = {endpoint.get("digest") for endpoint in endpoints if endpoint["ready"]}
    return digests.pop() if len(digests) == 1 else None


def test_the_steps_that_the_demo_suggests_work(machine):
    machine.start("--engine=mock", verb="demo")
    eventually(lambda: "Ctrl-C stops everything" in machine.printed(), "next steps")
    pirate, robot = digest_of(machine, "my-lora"), digest_of(machine, "robot")
    assert pirate != robot
    assert f"mock answer from adapter robot with digest {robot}" in machine.printed()

    printed = machine.printed()
    assert "warning" not in printed.lower()
    assert machine.get("events", "--field-selector=type=Warning,involvedObject.kind=DynamoModel")["items"] == []
    ending = printed[printed.index("$ dynamod ask") :].splitlines()
    assert sum(len(line) // 80 + 1 for line in ending) <= 24
    steps = printed.partition("in another terminal:\n")[2].splitlines()
    ask, listing, ui = (shlex.split(step)[1:] for step in steps[:3])
    assert printed.partition("API at ")[2].split()[0] in machine.dynamod(*listing).stdout
    assert ui[0] == "ui"
    assert f"adapter my-custom-lora with digest {pirate}" in machine.dynamod(*ask).stdout
    assert machine.dynamod("top", "--once").returncode == 0
    assert machine.dynamod("set", "my-lora", "s3://my-bucket/loras/my-lora-v2").returncode == 0
    eventually(lambda: digest_of(machine, "my-lora") == robot, "the update")
    eventually(lambda: robot in machine.dynamod(*ask).stdout, "the new version's answer")

    by_object_name = machine.dynamod("ask", "my-lora", "-", "--max-tokens=4", stdin="Who are you?")
    assert by_object_name.stdout == "This is a mock\n"
    assert "cut off" in by_object_name.stderr
    unknown = machine.dynamod("ask", "no-such-model", "Hello")
    assert (unknown.returncode, unknown.stdout) == (1, "")
    assert "The model `no-such-model` does not exist" in unknown.stderr
    assert "no pod serves" in machine.dynamod("ask", "robot", "Hello", "-n", "default").stderr

    [frontend] = machine.pods("-l", "nvidia.com/dynamo-component-type=frontend").values()
    url = f"http://{frontend['status']['podIP']}:8000/v1"
    assert robot in machine.dynamod("ask", "robot", "Hello", "--url", url).stdout
    body = json.dumps({"model": "robot", "prompt": "Hello"}).encode()
    with urllib.request.urlopen(f"{url}/completions", body, timeout=60) as answer:
        assert robot in json.load(answer)["choices"][0]["text"]

    second = machine.dynamod("demo", f"--data-dir={machine.data}")
    assert second.returncode == 1
    assert "already running" in second.stderr
    assert "MOCK" not in second.stdout

    machine.process.signal(signal.SIGINT)
    eventually(lambda: machine.process.exit_code is not None, "the end")
    assert machine.process.exit_code == 0
    machine.assert_no_pod_runs()


def test_without_a_hub_the_demo_says_why_downloads_nothing_and_uses_the_mock(machine):
    done = machine.dynamod("demo", "--exit-when-ready", f"--data-dir={machine.data}", f"--port={machine.port}")
    assert done.returncode == 0, done.stdout + done.stderr
    assert done.stdout.count("The real engine cannot run here") == 1
    assert "vLLM runs" not in done.stdout and "vLLM gets" not in done.stdout
    assert "Downloading" not in done.stdout
    assert done.stdout.count("This is a mock answer") == 3
    assert "Answered by a MOCK engine" in done.stdout
    assert not (machine.folder / "runtimes").exists()


def test_an_engine_that_was_asked_for_is_not_replaced(machine):
    done = machine.dynamod("demo", "--engine=vllm", f"--data-dir={machine.data}")
    assert done.returncode == 1
    assert "MOCK" not in done.stdout
    assert not machine.data.exists()


def test_a_missing_library_is_named_before_any_download(machine, monkeypatch):
    (machine.folder / "libnuma.so.1").write_text("the loader finds this first, and cannot load it")
    monkeypatch.setenv("LD_LIBRARY_PATH", str(machine.folder))
    marker = machine.folder / "runtimes" / "vllm" / "dynamod-runtime.json"
    marker.parent.mkdir(parents=True)
    marker.write_text('{"format": 1, "device": "cpu"}')  # also on a machine with GPUs
    done = machine.dynamod("demo", "--engine=vllm", f"--data-dir={machine.data}")
    assert done.returncode == 1
    assert "needs libnuma.so.1: install the package libnuma1" in done.stderr
    assert "Downloading" not in done.stdout


def test_workers_that_keep_crashing_stop_the_demo_with_their_error(machine):
    program = machine.folder / "python3"
    program.write_text("#!/bin/sh\necho 'ImportError: no such kernel' >&2\nseq 50 >&2\nexit 1\n")
    program.chmod(0o755)
    images = machine.folder / "images.yaml"
    images.write_text("images: [{pattern: 'nvcr.io/*', path: [.]}]")
    done = machine.dynamod(
        "demo", "--engine=mock", f"--image-map={images}", f"--data-dir={machine.data}", f"--port={machine.port}"
    )
    assert done.returncode == 1
    assert re.search("the (engine|frontend) keeps crashing", done.stderr)
    assert "ImportError: no such kernel" in done.stderr
    machine.assert_no_pod_runs()


def test_a_signal_ends_ask_while_it_reads_the_prompt():
    command = [DYNAMOD, "ask", "--url", "http://127.0.0.1:9", "model", "-"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.PIPE) as ask:
        ask.stdin.write(b"x" * 200_000)  # more than a pipe holds, so it is reading by now
        ask.stdin.flush()
        ask.terminate()
        assert (ask.wait(60), ask.stderr.read()) == (-signal.SIGTERM, b"")
