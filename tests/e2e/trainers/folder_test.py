"""Real vLLM under `dynamod serve` answers from a real S3 server's folder as PEFT does, also after it was idle."""

import json
import os
import time
from contextlib import suppress
from datetime import datetime
from pathlib import Path

from harness import canary, real_s3
from harness.up import Up
from loop_test import ENGINE_FLAGS, terminal  # noqa: F401 (terminal is a fixture)

NAME = "acme/support"


def engine_processes(directory):
    """Returns the processes of vLLM that run in the directory, with the wall time at which each has started."""
    booted = time.time() - time.clock_gettime(time.CLOCK_BOOTTIME)
    found = {}
    for entry in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            words = (entry / "cmdline").read_bytes().split(b"\0")
            is_vllm = words[0].startswith(b"VLLM::") or any(word.endswith(b"/vllm") for word in words[:2])
            if is_vllm and (entry / "cwd").readlink() == directory:
                ticks = int((entry / "stat").read_text().rpartition(")")[2].split()[19])
                found[int(entry.name)] = booted + ticks / os.sysconf("SC_CLK_TCK")
    return found


def wake_report(instance, sent, started, answered):
    """Divides the time of the request that has woken the engine, by the times of the engine's log lines."""
    [pod] = instance.get("pods", "--selector=nvidia.com/dynamo-component-type=worker")["items"]
    lines = instance.kubectl("logs", pod["metadata"]["name"], "--container=main", "--timestamps").splitlines()

    def logged(text):
        return next(datetime.fromisoformat(line.split()[0]).timestamp() for line in lines if text in line)

    ready, loaded = logged("Application startup complete"), logged("Loaded new LoRA adapter")
    parts = {
        "until the engine's process starts": started - sent,
        "the engine's own start": ready - started,
        "until the adapter is loaded": loaded - ready,
        "the answer": answered - loaded,
        "in all": answered - sent,
    }
    return json.dumps({name: round(seconds, 2) for name, seconds in parts.items()})


def test_an_adapter_that_is_copied_to_s3_answers_before_and_after_the_engine_was_idle(terminal):  # noqa: F811
    own, instance = terminal.train(seed=1), Up(terminal.folder)
    with real_s3.running_s3(terminal.folder) as credentials:
        terminal.environment |= credentials
        flags = f"--adapters-from acme/=s3://loras/acme/ --idle-after 20s --data-dir={instance.data}"
        try:
            terminal.dynamod(f"serve ./model {flags} --port={terminal.port} --detach -- {ENGINE_FLAGS}")
            real_s3.upload(credentials, terminal.folder / "output", "loras", NAME)
            terminal.expect(own, model=NAME)
            first = engine_processes(terminal.folder)
            assert first

            canary.wait_for(lambda: not engine_processes(terminal.folder), "the engine's end")
            sent = time.time()
            headers = terminal.expect(own, model=NAME)
            answered = time.time()
            second = engine_processes(terminal.folder)
            assert second
            assert second.keys().isdisjoint(first)
            print(wake_report(instance, sent, min(second.values()), answered), headers["Server-Timing"])
            print(
                f"the next answer: {terminal.expect(own, model=NAME)['Server-Timing']}; load {os.getloadavg()[0]:.1f}"
            )
        finally:
            terminal.dynamod(f"down --data-dir={instance.data}", check=False)
