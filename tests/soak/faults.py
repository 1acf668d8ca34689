"""Injects one fault at a time, and waits until all pods are ready again."""

import os
import signal
import time
from collections import Counter
from contextlib import suppress
from pathlib import Path

from fleet import GATEWAYS

PAUSE_SECONDS = 5
OUTAGE_SECONDS = 4
TYPE_LABEL = "nvidia.com/dynamo-component-type"


class Faults:
    def __init__(self, fleet, rng):
        self._fleet, self._rng = fleet, rng
        self._spared = []
        self._round = []
        self.counts = Counter()

    def spare_one_of_each(self):
        """Returns the IDs of processes that live to the end, so that a leak in them adds up."""
        worker, gateway = self._choose("worker"), self._choose("gateway")
        self._spared = [pod["metadata"]["name"] for pod in (worker, gateway)]
        self._round = []
        return {"up": self._fleet.process.pid, "agent": _pid_of(worker), "gateway": _pid_of(gateway)}

    def step(self):
        time.sleep(PAUSE_SECONDS)
        if not self._round:
            self._round = [self.kill_worker, self.freeze_worker, self.delete_worker, self.kill_gateway, self.stop_store]
            self._round += [] if self._spared else [self.kill_operator]
            self._rng.shuffle(self._round)
        fault = self._round.pop()
        self._fleet.log("fault", fault.__name__)
        fault()
        self._wait_for_pods()
        self._fleet.gateways = self._fleet.addresses("gateway")
        self.counts[fault.__name__] += 1

    def kill_worker(self):
        self._kill(self._choose("worker"))

    def freeze_worker(self):
        pid = _pid_of(self._choose("worker"))
        os.kill(pid, signal.SIGSTOP)
        try:
            time.sleep(OUTAGE_SECONDS)
        finally:
            with suppress(ProcessLookupError):  # its liveness probe may have ended it
                os.kill(pid, signal.SIGCONT)

    def delete_worker(self):
        self._delete(self._choose("worker"))

    def kill_gateway(self):
        pod = self._choose("gateway")
        self._fleet.gateways = [address for address in self._fleet.gateways if address != pod["status"]["podIP"]]
        self._kill(pod)

    def stop_store(self):
        self._fleet.store.is_down = True
        time.sleep(OUTAGE_SECONDS)
        self._fleet.store.is_down = False

    def kill_operator(self):
        """With it go the API server and the node."""
        fleet = self._fleet
        with fleet.api_lock:
            fleet.process.kill()
            time.sleep(OUTAGE_SECONDS)
            fleet.start(fleet.image_map)

    def _kill(self, pod):
        os.kill(_pid_of(pod), signal.SIGKILL)
        if _container(pod)["restartCount"] > 0:  # further restarts would back off for minutes
            self._delete(pod)
            return
        name = pod["metadata"]["name"]
        self._fleet.wait(f"restart of {name}", lambda: _container(self._fleet.get("pod", name))["restartCount"] > 0)

    def _delete(self, pod):
        self._fleet.kubectl("delete", "pod", pod["metadata"]["name"], "--wait=false")

    def _choose(self, component_type):
        pods = self._fleet.get("pods", f"--selector={TYPE_LABEL}={component_type}")["items"]
        return self._rng.choice([pod for pod in pods if pod["metadata"]["name"] not in self._spared])

    def _wait_for_pods(self):
        def are_ready():
            pods = self._fleet.get("pods", f"--selector={TYPE_LABEL}")["items"]
            return len(pods) == self._fleet.workers + GATEWAYS and all(
                _container(pod).get("ready") and "deletionTimestamp" not in pod["metadata"] for pod in pods
            )

        self._fleet.wait("ready pods", are_ready)


def _container(pod):
    return pod["status"].get("containerStatuses", [{}])[0]


def _pid_of(pod):
    """Of the agent or gateway in this pod."""
    variable = f"HOSTNAME={pod['metadata']['name']}".encode()
    for proc in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            is_program = (proc / "cmdline").read_bytes().split(b"\0")[1:2] in ([b"agent"], [b"gateway"])
            if is_program and variable in (proc / "environ").read_bytes().split(b"\0"):
                return int(proc.name)
    raise AssertionError(f"pod {pod['metadata']['name']} has no process")
