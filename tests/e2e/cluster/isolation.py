"""Keeps a kubelet and containerd from changing the machine that runs the tests."""

import contextlib
import os
import subprocess
from pathlib import Path

from harness.metadata import NO_METADATA
from harness.namespace import GATEWAY
from variant import API_SERVICE_ADDRESS, CONTROL_PLANE, IS_IPV6

_SCRATCH = "DYNAMOD_CLUSTER_SCRATCH"

# The kubelet requires these values of the whole machine. It is shown files that contain them.
_KUBELET_SYSCTLS = {
    "vm/overcommit_memory": 1,
    "vm/panic_on_oom": 0,
    "kernel/panic": 10,
    "kernel/panic_on_oops": 1,
    "kernel/keys/root_maxkeys": 1_000_000,
    "kernel/keys/root_maxbytes": 25_000_000,
}


def run(command: list[str], scratch: Path) -> int:
    """Runs the command as process 1 of new namespaces and returns its exit status."""
    environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
    environment |= {_SCRATCH: str(scratch), **NO_METADATA}
    unshare = ["unshare", "--net", "--mount", "--pid", "--mount-proc", "--kill-child"]
    before = _container_cgroups()
    try:
        return subprocess.run([*unshare, *command], env=environment, check=False).returncode
    finally:
        # Cgroups outlive the namespaces. The kernel refuses to remove one that is in use.
        for cgroup in sorted(_container_cgroups() - before, reverse=True):
            with contextlib.suppress(OSError):
                cgroup.rmdir()


def is_inside() -> bool:
    """Returns whether this process is the one that `run` started."""
    return _SCRATCH in os.environ and os.getpid() == 1


def scratch_directory() -> Path:
    return Path(os.environ[_SCRATCH])


def prepare() -> None:
    """Sets up the new namespaces: addresses, and private versions of the paths a node writes."""
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    for address in sorted({GATEWAY, CONTROL_PLANE.address, API_SERVICE_ADDRESS}):
        subprocess.run(["ip", "address", "add", address, "dev", "lo"], check=True)
    Path("/proc/sys/net/ipv4/ip_forward").write_text("1")  # Belongs to the network namespace.
    if IS_IPV6:
        Path("/proc/sys/net/ipv6/conf/all/forwarding").write_text("1")
        Path("/proc/sys/net/ipv6/conf/default/accept_dad").write_text("0")

    for directory in ("/run", "/var/lib", "/var/log"):
        subprocess.run(["mount", "--types", "tmpfs", "tmpfs", directory], check=True)
    for name, value in _KUBELET_SYSCTLS.items():
        substitute = Path("/run") / name.replace("/", ".")
        substitute.write_text(f"{value}\n")
        subprocess.run(["mount", "--bind", substitute, f"/proc/sys/{name}"], check=True)
    subprocess.run(["mount", "--make-rshared", "/"], check=True)


def _container_cgroups() -> set[Path]:
    root = Path("/sys/fs/cgroup")
    return {path for pattern in ("k8s.io/**", "*/k8s.io/**") for path in root.glob(pattern)}
