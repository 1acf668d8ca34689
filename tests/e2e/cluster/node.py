"""A real node for the control plane of the end-to-end tests: containerd, kubelet and scheduler.

There is no kube-proxy, and cluster DNS only in the variant lws, so pods reach each other by address.
"""

import json
import os
import subprocess
import sys
from pathlib import Path
from urllib.parse import urlsplit

import cluster_dns
import container_runtime
import images
from harness.cluster import Cluster
from harness.namespace import GATEWAY
from harness.paths import PROGRAMS
from harness.process import Process
from variant import ANY_ADDRESS, API_SERVICE_ADDRESS, HAS_LWS, POD_NETWORK

_NAME = GATEWAY  # The API server resolves a node's name to reach its kubelet.
_SOCKET = Path("/run/containerd/containerd.sock")
_START_SECONDS = 300


class Node:
    """Must be used inside `isolation.run`, whose end also ends the containers."""

    def __init__(self, cluster: Cluster, directory: Path) -> None:
        self._cluster = cluster
        self._directory = directory
        self._processes: list[Process] = []

    def start(self) -> None:
        self._start_containerd()
        for archive in (
            images.write_pause(self._directory / "pause.tar"),
            images.write_python(self._directory / "python.tar"),
            images.DYNAMOD_ARCHIVE,
        ):
            self.ctr("images", "import", str(archive))
        forwarder = Path(__file__).with_name("api_service.py")
        api_port = urlsplit(self._cluster.url).port
        self._start("api-service", sys.executable, forwarder, API_SERVICE_ADDRESS, str(api_port))
        self._start(
            "kube-scheduler",
            PROGRAMS / "kube-scheduler",
            f"--kubeconfig={self._cluster.user('system:kube-scheduler')}",
            "--leader-elect=false",
            "--secure-port=0",
        )
        self._start_kubelet()

    def stop(self) -> None:
        for process in reversed(self._processes):
            process.kill()

    def ctr(self, *arguments: str) -> None:
        command = [str(container_runtime.program("ctr")), "--namespace=k8s.io", *arguments]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)

    def _start_containerd(self) -> None:
        network = {
            "cniVersion": "1.0.0",
            "name": "pods",
            "plugins": [
                {
                    "type": "ptp",
                    "ipam": {
                        "type": "host-local",
                        "subnet": POD_NETWORK,
                        "routes": [{"dst": f"{ANY_ADDRESS}/0"}],
                    },
                }
            ],
        }
        (self._directory / "pods.conflist").write_text(json.dumps(network))
        config = self._directory / "containerd.toml"
        config.write_text(f"""\
version = 2
root = "{self._directory}/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt"]

[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{images.PAUSE}"
# Root may lack CAP_SYS_RESOURCE and AppArmor's tools where the tests run in a sandbox.
restrict_oom_score_adj = true
disable_apparmor = true
cni.bin_dir = "{container_runtime.ROOT}/usr/lib/cni"
cni.conf_dir = "{self._directory}"
""")
        containerd = container_runtime.program("containerd")
        process = self._start("containerd", containerd, f"--config={config}")
        process.wait_until(_SOCKET.exists, _START_SECONDS, "socket")

    def _start_kubelet(self) -> None:
        settings = {
            "apiVersion": "kubelet.config.k8s.io/v1beta1",
            "kind": "KubeletConfiguration",
            "containerRuntimeEndpoint": f"unix://{_SOCKET}",
            # Only this network namespace can reach the address.
            "address": GATEWAY,
            "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
            "authorization": {"mode": "AlwaysAllow"},
            # The kubelet manages no part of the machine, and accepts it as it is.
            "protectKernelDefaults": True,
            "cgroupsPerQOS": False,
            "enforceNodeAllocatable": [],
            "makeIPTablesUtilChains": False,
            "oomScoreAdj": 0,
            "volumePluginDir": "/var/lib/kubelet/volume-plugins",
            "resolvConf": "",
            "failSwapOn": False,
            "failCgroupV1": False,
            "localStorageCapacityIsolation": False,
            "evictionHard": {"memory.available": "1Mi"},
            "imageGCHighThresholdPercent": 100,
            **(cluster_dns.KUBELET_SETTINGS if HAS_LWS else {}),
        }
        config = self._directory / "kubelet.yaml"
        config.write_text(json.dumps(settings))
        process = self._start(
            "kubelet",
            PROGRAMS / "kubelet",
            f"--config={config}",
            f"--kubeconfig={self._cluster.user(f'system:node:{_NAME}', 'system:nodes')}",
            f"--hostname-override={_NAME}",
            f"--node-ip={GATEWAY}",
        )
        process.wait_until(self._is_ready, _START_SECONDS, "ready Node")
        # The controller that removes the not-ready taint is off in this control plane.
        self._cluster.api.patch(f"/api/v1/nodes/{_NAME}", {"spec": {"taints": None}})

    def _is_ready(self) -> bool:
        node = self._cluster.api.find(f"/api/v1/nodes/{_NAME}") or {"status": {}}
        conditions = node["status"].get("conditions", [])
        return any(one["type"] == "Ready" and one["status"] == "True" for one in conditions)

    def _start(self, name: str, *command: str | Path) -> Process:
        directories = [container_runtime.program(tool).parent for tool in ("containerd", "runc")]
        path = os.pathsep.join([*map(str, directories), os.environ["PATH"]])
        process = Process(name, list(command), self._directory / f"{name}.log", {"PATH": path})
        self._processes.append(process)
        return process
