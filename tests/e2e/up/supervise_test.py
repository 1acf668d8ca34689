"""`dynamod agent --supervise` outlasts an agent that cannot start or is killed, and passes SIGTERM on."""

import os
import signal
import subprocess

from harness.agent import wait_for_agent
from harness.metadata import NO_METADATA
from harness.paths import DYNAMOD
from harness.ports import free_port
from harness.process import Process


def test_the_first_process_ends_only_when_it_is_told_to(tmp_path):
    cache, port = tmp_path / "cache", free_port()
    cache.write_text("not a directory")
    flags = ["--engine=mock", "--host=127.0.0.1", f"--port={port}", f"--cache-dir={cache}", "--supervise"]
    supervisor = Process("agent", [DYNAMOD, "agent", *flags], tmp_path / "log", NO_METADATA)
    try:
        supervisor.wait_until(lambda: "exited with status 1" in supervisor.log.read_text(), 120, "failed start")
        cache.unlink()
        wait_for_agent(supervisor, f"http://127.0.0.1:{port}")
        os.kill(int(subprocess.check_output(["ps", "-o", "pid=", "--ppid", str(supervisor.pid)])), signal.SIGKILL)
        supervisor.wait_until(lambda: "killed by signal 9" in supervisor.log.read_text(), 120, "restart")
        wait_for_agent(supervisor, f"http://127.0.0.1:{port}")
    finally:
        status = supervisor.stop(120)
    assert status == 0
    assert "Stopped" in supervisor.log_tail(1)
