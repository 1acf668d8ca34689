"""Deletion on a real API server with Kubernetes' own garbage collector: nothing is stuck, made again, or left."""

import subprocess

import pytest
from conftest import beside_webhooks, shell_environment

from harness.deletion import ORDERS, Deletions
from harness.operator import SYSTEM_NAMESPACE, install
from harness.paths import PROGRAMS


@pytest.fixture(scope="module")
def deletions(cluster, tmp_path_factory):
    with beside_webhooks(cluster, install(cluster), tmp_path_factory.mktemp("deletion")):
        environment = shell_environment(cluster.user("author", "system:masters", SYSTEM_NAMESPACE))

        def kubectl(*words) -> str:
            done = subprocess.run([PROGRAMS / "kubectl", *map(str, words)], env=environment, text=True, capture_output=True)
            assert done.returncode == 0, f"kubectl {' '.join(map(str, words))}\n{done.stderr}"
            return done.stdout

        yield Deletions(kubectl)


@pytest.mark.parametrize("order", ORDERS)
def test_a_graph_and_its_adapter(deletions, order):
    deletions.run(order)


def test_their_namespace(deletions):
    deletions.delete_namespace()
