"""The servers that the suites judge: Kubernetes' own, ours, and `dynamod up`. Each suite gets a fresh one.

All take the bearer token `admin-token`. The first two have Kubernetes' controllers beside them when a suite asks for it;
`dynamod up` has its own, and a node.
"""

from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from harness.cluster import Cluster, ClusterOptions
from harness.dynamod_server import DynamodServer
from harness.paths import DYNAMOD, REPOSITORY
from harness.process import Process

CONFORMANCE = REPOSITORY / "tests" / "apiserver" / "conformance"
TOKEN = "admin-token"
NAMES = ("dynamod", "kubernetes", "up")
_SERVICES = "10.0.0.0/16"  # kubectl's own tests name addresses of it


@dataclass(frozen=True)
class Server:
    name: str
    url: str
    kubeconfig: Path  # of an administrator
    folder: Path  # logs and files of this run
    process: Process | None  # of `dynamod apiserver`


class OneMachine:
    """`dynamod up` without manifests, in this network namespace."""

    def __init__(self, folder: Path):
        self.url = "https://127.0.0.1:6443"
        self._data = folder / "data"
        self.kubeconfig = self._data / "kubeconfig"
        self._log = folder / "up.txt"
        self._data.mkdir(mode=0o700, parents=True)
        token = self._data / "admin.token"  # found there, it is not made
        token.touch(mode=0o600)
        token.write_text(TOKEN)

    def __enter__(self) -> "OneMachine":
        self._process = Process("dynamod up", [DYNAMOD, "up", f"--data-dir={self._data}"], self._log)
        self._process.wait_until(lambda: "export KUBECONFIG" in self._log.read_text(), 120, "API server")
        return self

    def __exit__(self, *_) -> None:
        self._process.stop(120)


@contextmanager
def started(name: str, folder: Path, controllers: bool):
    """A server with nothing in it but what it makes itself; stopped at the end, its folder stays."""
    tokens = folder / "tokens.csv"
    folder.mkdir(parents=True)
    tokens.touch(mode=0o600)
    tokens.write_text(f"{TOKEN},admin,admin,system:masters\n")
    cluster = folder / "server"
    if name == "kubernetes":
        running = Cluster(cluster, ClusterOptions(controllers=controllers, token_file=tokens, services=_SERVICES,
                                                  accounts=False))
    elif name == "up":
        running = OneMachine(cluster)
    else:
        running = DynamodServer(cluster, tokens, controllers=controllers, services=_SERVICES)
    with running:
        process = running.processes["dynamod"] if name == "dynamod" else None
        yield Server(name, running.url, running.kubeconfig, folder, process)
