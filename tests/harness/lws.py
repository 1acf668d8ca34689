"""The real LeaderWorkerSet controller, built from its Go module and run as a process beside the API server."""

import base64
import json
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

import yaml

from . import programs
from .cluster import Cluster
from .extensions import LEADER_WORKER_SET
from .kube import ApiError, Kube
from .paths import CACHE
from .ports import free_port
from .process import Process

API_VERSION = "leaderworkerset.x-k8s.io/v1"
NAME_LABEL = "leaderworkerset.sigs.k8s.io/name"


def sets_path(namespace: str) -> str:
    return f"/apis/{API_VERSION}/namespaces/{namespace}/leaderworkersets"


def ensure() -> Path:
    """Returns the controller's program. The first call needs the network and about 5 CPU-minutes."""
    source = LEADER_WORKER_SET.source()
    program = CACHE / source.name / "lws"
    with programs.locked(program.parent / ".lock"):
        if not program.exists():
            programs.build_module(source, "./cmd", program, options=("-gcflags=all=-N -l -dwarf=false",))
    return program


@contextmanager
def controller(cluster: Cluster) -> Iterator[Process]:
    """Installs the CRDs and the webhooks, and runs the controller. The CRDs stay afterwards."""
    LEADER_WORKER_SET.install(cluster.api, "*")
    port = free_port()
    command = [ensure(), "--kubeconfig", cluster.user("lws", "system:masters"), "--config", _configure(cluster, port)]
    with ExitStack() as cleanup:
        process = Process("lws", command, cluster.folder / "log" / "lws.log")
        cleanup.callback(process.stop)
        for configuration in _webhook_configurations(cluster, port):
            path = f"/apis/{configuration['apiVersion']}/{configuration['kind'].lower()}s"
            cluster.api.create(path, configuration)
            cleanup.callback(cluster.api.delete, f"{path}/lws")
        process.wait_until(lambda: _sets_defaults(cluster.api), 120, "answer from its webhook")
        yield process


def _configure(cluster: Cluster, port: int) -> Path:
    directory = cluster.folder / "lws"
    directory.mkdir(exist_ok=True)
    for file in cluster.authority.server("lws-webhook", ["IP:127.0.0.1"]):
        file.rename(directory / f"tls{file.suffix}")
    settings = {
        "apiVersion": "config.lws.x-k8s.io/v1alpha1",
        "kind": "Configuration",
        "internalCertManagement": {"enable": False},
        "leaderElection": {"leaderElect": False},
        "webhook": {"host": "127.0.0.1", "port": port, "certDir": str(directory)},
        "metrics": {"bindAddress": "0"},
        "health": {"healthProbeBindAddress": "0"},
    }
    path = directory / "config.json"
    path.write_text(json.dumps(settings))
    return path


def _webhook_configurations(cluster: Cluster, port: int) -> Iterator[dict[str, Any]]:
    bundle = base64.b64encode(cluster.authority.certificate.read_bytes()).decode()
    for configuration in yaml.safe_load_all((LEADER_WORKER_SET.source() / "config/webhook/manifests.yaml").read_text()):
        configuration["metadata"]["name"] = "lws"
        for webhook in configuration["webhooks"]:
            path = webhook["clientConfig"]["service"]["path"]
            webhook["clientConfig"] = {"url": f"https://127.0.0.1:{port}{path}", "caBundle": bundle}
            if webhook["rules"][0]["resources"] == ["pods"]:
                webhook["objectSelector"] = {"matchExpressions": [{"key": NAME_LABEL, "operator": "Exists"}]}
        yield configuration


def _sets_defaults(api: Kube) -> bool:
    probe = {
        "apiVersion": API_VERSION,
        "kind": "LeaderWorkerSet",
        "metadata": {"name": "probe"},
        "spec": {"leaderWorkerTemplate": {"workerTemplate": {"spec": {"containers": [{"name": "main"}]}}}},
    }
    try:
        return "networkConfig" in api.call("POST", sets_path("default"), probe, query={"dryRun": "All"})["spec"]
    except ApiError:
        return False
