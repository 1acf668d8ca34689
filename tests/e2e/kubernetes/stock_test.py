"""Dynamo's stock manifests in both versions: a real API server takes them, and all that the operator makes of them."""

import json
import re
import subprocess
from collections.abc import Iterator

import pytest

from conftest import beside_webhooks, shell_environment, wait_for
from harness.kubelet import Kubelet
from harness.operator import install
from harness.paths import REPOSITORY

_MANIFESTS = REPOSITORY / "src" / "controllers" / "graph" / "testdata" / "stock"
_NAMESPACE = "demo"  # of the committed objects
_SOURCE = "dynamod.dev/source"  # a hash of what the user wrote, and here of the server's defaults too
_SUFFIX = re.compile("d0d0[0-9a-f]{4}")  # Its last digits come from that hash.


@pytest.mark.parametrize("version", ["v1beta1", "v1alpha1"])
@pytest.mark.costly
def test_stock_manifests_become_the_committed_objects(version, cluster, tmp_path):
    environment = shell_environment(cluster.user("author", "system:masters", _NAMESPACE))

    def kubectl(*words: str) -> str:
        return subprocess.run(["kubectl", *words], env=environment, text=True, stdout=subprocess.PIPE, check=True).stdout

    def files(name: str) -> list[str]:
        return [f"--filename={path}" for path in sorted(_MANIFESTS.glob(f"*/{name}.yaml"))]

    def differences() -> list[str]:
        live = json.loads(kubectl("get", "--ignore-not-found", "--output=json", *files("objects")) or '{"items": []}')
        found = {key(item): item for item in live["items"]}
        return [text for name, item in wanted.items() for text in missing(item, found.get(name), name)]

    Kubelet(cluster.api, _NAMESPACE).prepare()
    with beside_webhooks(cluster, install(cluster), tmp_path):
        printed = kubectl("create", "--dry-run=client", "--output=json", *files("objects"))
        wanted = {key(item): item for item in documents(printed)}
        kubectl("apply", *files(version))
        wait_for(lambda: not differences(), f"all {len(wanted)} objects", 300, explain=lambda: differences()[:5])
        kubectl("delete", "dynamographdeployments", "--all", "--timeout=300s")
        rest = "dynamocomponentdeployments,deployments,services,roles,rolebindings"
        wait_for(lambda: not kubectl("get", rest, "--output=name"), "nothing left", 300)


def documents(text: str) -> Iterator[dict]:
    """What kubectl prints for several objects: one JSON document after the other."""
    while text := text.lstrip():
        document, end = json.JSONDecoder().raw_decode(text)
        yield document
        text = text[end:]


def key(item: dict) -> str:
    return f"{item['kind']} {item['metadata']['name']}"


def missing(wanted, live, path: str) -> list[str]:
    """What is wanted and not there, or otherwise; the server may have added fields, and leaves out empty ones."""
    if isinstance(wanted, dict) and isinstance(live, dict):
        return [text for name, value in wanted.items() if name != _SOURCE
                for text in missing(value, live.get(name), f"{path}.{name}")]
    if isinstance(wanted, list) and isinstance(live, list) and len(wanted) == len(live):
        return [text for i, value in enumerate(wanted) for text in missing(value, live[i], f"{path}[{i}]")]
    if all(_SUFFIX.fullmatch(str(value)) for value in (wanted, live)):
        return []
    return [] if wanted == live or (live is None and not wanted) else [f"{path}: {live} instead of {wanted}"]
