"""A Node of the real control plane that runs pods: `dynamod node`, with Kubernetes' own scheduler in front of it."""

import json
import os
import subprocess
from pathlib import Path

from .cluster import Cluster
from .namespace import NODE_NETWORK
from .paths import DYNAMOD, PROGRAMS, REPOSITORY
from .process import Process

GPUS = 8


class Machine:
    """Started by `with Machine(cluster, folder) as machine`; namespaces that were made by it go with it."""

    def __init__(self, cluster: Cluster, folder: Path, image_map: Path = REPOSITORY / "examples/mock/images.yaml"):
        self._image_map = image_map
        self._cluster = cluster
        self._folder = folder
        self._spaces: list[str] = []
        self._processes: list[Process] = []

    def __enter__(self) -> "Machine":
        scheduler = [PROGRAMS / "kube-scheduler", "--kubeconfig", self._cluster.user("system:kube-scheduler"),
                     "--leader-elect=false", "--bind-address=127.0.0.1"]
        node = [DYNAMOD, "node", "--kubeconfig", self._cluster.kubeconfig, "--data-dir", self._folder / "node",
                "--node-name=machine", f"--pod-network={NODE_NETWORK}", f"--gpus={GPUS}",
                "--image-map", self._image_map]
        environment = {"PATH": f"{DYNAMOD.parent}:{os.environ['PATH']}"}  # the mock engine is our agent
        self._processes = [Process("scheduler", scheduler, self._folder / "scheduler.log"),
                           Process("node", node, self._folder / "node.log", environment)]
        self._processes[1].wait_until(self._is_ready, 60, "ready Node")
        # The controller that takes this taint away is off: it would take the other tests' pods from their Node too.
        self._cluster.api.patch("/api/v1/nodes/machine", {"spec": {"taints": None}})
        return self

    def __exit__(self, *_) -> None:
        if self._spaces:
            self.kubectl("default", "delete", "namespace", *self._spaces, "--timeout=300s")
        for process in self._processes:
            process.stop()
        # A node leaves its pods running, and the next one would give their addresses to others.
        subprocess.run([DYNAMOD, "down", "--data-dir", self._folder], check=True, stdout=subprocess.DEVNULL)
        self._cluster.api.delete("/api/v1/nodes/machine")

    def _is_ready(self) -> bool:
        node = self._cluster.api.find("/api/v1/nodes/machine") or {"status": {}}
        return any(found["type"] == "Ready" and found["status"] == "True" for found in node["status"].get("conditions", []))

    def make_namespace(self, name: str) -> str:
        self.kubectl("default", "create", "namespace", name)
        self._spaces.append(name)
        return name

    def environment(self, space: str) -> dict[str, str]:
        config = self._cluster.user(f"author-{space}", "system:masters", space)
        return {**os.environ, "PATH": f"{PROGRAMS}:{os.environ['PATH']}", "KUBECONFIG": str(config)}

    def kubectl(self, space: str, *words) -> str:
        done = subprocess.run([PROGRAMS / "kubectl", "--kubeconfig", self._cluster.kubeconfig, "--namespace", space,
                               *map(str, words)], text=True, stdin=subprocess.DEVNULL, capture_output=True)
        assert done.returncode == 0, f"kubectl {' '.join(map(str, words))}\n{done.stdout}{done.stderr}{self.log_tail()}"
        return done.stdout

    def get(self, space: str, *words) -> dict:
        return json.loads(self.kubectl(space, "get", *words, "--output=json"))

    def log_tail(self) -> str:
        return "\n".join(f"{process.name}: {process.log_tail()}" for process in self._processes)
