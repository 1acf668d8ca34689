"""The probes that `dynamod inject --gateway` writes, run against an agent and an engine in each state."""

import json
import os
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
import yaml

from harness.paths import DYNAMOD

# The agent's port is fixed, so each run takes a loopback address of its own.
HOST = "127.{}.{}.{}".format(*(os.getpid() | 0xC00000).to_bytes(3, "big"))
PORT = 8123
KINDS = ("startup", "readiness", "liveness")
PROBES = {f"{kind}Probe": {"tcpSocket": {"port": PORT}} for kind in KINDS}
VLLM, SGLANG = (["vllm", "serve", "m", f"--port={PORT}"], ["sglang", "serve", "m", f"--port={PORT}"])
SHELL = ["sh", "-c", " ".join(VLLM)]

DOWN, SILENT = None, 0
READY = {"/engine/ready": 200, "/engine/live": 200}
UNREADY = {"/engine/ready": 503, "/engine/live": 200}
STALLED = {"/engine/ready": 503, "/engine/live": 503}
OLDER = {}
ALL = " ".join(KINDS)


@contextmanager
def server(port, statuses):
    """Answers 401 for other paths, as an agent that requires tokens does."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            if statuses.get(self.path) == SILENT:
                self.rfile.read()
                return
            self.send_response_only(statuses.get(self.path, 401))
            self.end_headers()

    if statuses is DOWN:
        yield
        return
    with ThreadingHTTPServer((HOST, port), Handler) as running:
        threading.Thread(target=running.serve_forever, args=[0.01]).start()
        try:
            yield
        finally:
            running.shutdown()


def inject(container):
    # With a written period, the container's settings do not depend on the rest of the pod.
    pod = {"containers": [{"name": "engine", **container}], "terminationGracePeriodSeconds": 120}
    workload = {"kind": "Deployment", "metadata": {"name": "d"}, "spec": {"template": {"spec": pod}}}
    command = [DYNAMOD, "inject", "--gateway", "--base-model=m", "-f", "-"]
    injected = yaml.safe_load(subprocess.check_output(command, input=json.dumps(workload), text=True))
    return injected["spec"]["template"]["spec"]["containers"][0]


def passing(container, agent, health):
    def passes(kind):
        command = container[f"{kind}Probe"]["exec"]["command"]
        done = subprocess.run(command, env={**os.environ, "DYN_SYSTEM_HOST": HOST}, text=True, capture_output=True)
        assert done.returncode == 0 or done.stderr.startswith("the engine "), done.stderr
        return done.returncode == 0

    kinds = [kind for kind in KINDS if f"{kind}Probe" in container]
    engine = DOWN if health is DOWN else {"/health": health}
    with server(9090, agent), server(PORT, engine), ThreadPoolExecutor() as pool:
        return " ".join(kind for kind, passed in zip(kinds, pool.map(passes, kinds), strict=True) if passed)


STATES = {
    "healthy": (VLLM, READY, 200, ALL),
    "busy": (SGLANG, READY, 503, ALL),
    "agent down": (VLLM, DOWN, 200, ALL),
    "agent hangs": (VLLM, {"/engine/live": SILENT}, 200, ALL),
    "agent down and engine slow": (VLLM, DOWN, SILENT, "readiness liveness"),
    "agent down and address unknown": ([*VLLM, "--config=c"], DOWN, DOWN, "readiness liveness"),
    "older agent": (SHELL, OLDER, 200, ALL),
    "older agent and engine busy": (SGLANG, OLDER, 503, "readiness liveness"),
    "older agent and engine dead": (VLLM, OLDER, 503, ""),
    "stalled": (VLLM, UNREADY, 200, "startup liveness"),
    "stalled for long": (SHELL, STALLED, 200, "startup"),
    "engine gone": (SGLANG, UNREADY, DOWN, ""),
    "restart not yet noticed": (VLLM, READY, DOWN, "readiness liveness"),
}


@pytest.mark.parametrize(("command", "agent", "health", "expected"), STATES.values(), ids=STATES)
def test_a_probe_fails_only_for_a_fault_of_the_engine(command, agent, health, expected):
    assert passing(inject({"command": command, **PROBES}), agent, health) == expected


def test_an_engine_without_probes_is_restarted_after_a_stall_but_not_while_it_starts():
    container = inject({"command": VLLM})
    assert passing(container, UNREADY, DOWN) == "liveness"
    assert passing(container, STALLED, 200) == ""


def test_injecting_again_replaces_only_the_probes_of_an_older_version():
    current = inject({"command": VLLM, **PROBES})
    assert inject(current) == current
    older = {name: {"httpGet": {"path": "/engine/health", "port": 9090}} for name in PROBES}
    assert inject({**current, **older}) == current
