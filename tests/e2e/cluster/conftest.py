"""One cluster with a real node and an S3 store for the whole run."""

import contextlib
import os
from collections.abc import Iterator
from pathlib import Path

import pytest

import installation
import variant
from commands import TIMEOUT, CommandError, Object, get, kubectl
from harness.cluster import Cluster
from harness.metadata import NO_METADATA
from harness.paths import REPOSITORY
from node import Node

collect_ignore = [] if variant.HAS_LWS else ["multinode_test.py"]
collect_ignore += [] if variant.HAS_PREVIOUS_RELEASE else ["upgrade_test.py"]


@pytest.fixture(scope="session", autouse=True)
def _home(tmp_path_factory: pytest.TempPathFactory) -> None:
    """Keeps kubectl, Helm and dynamod away from the user's configuration and clusters."""
    home = tmp_path_factory.mktemp("home")
    for name in ("HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME"):
        os.environ[name] = str(home)
    os.environ["KUBECONFIG"] = str(home / "no-cluster")


@pytest.fixture(scope="session")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    with Cluster(tmp_path_factory.mktemp("cluster") / "control-plane", variant.CONTROL_PLANE) as started:
        os.environ["KUBECONFIG"] = str(started.kubeconfig)
        if variant.ASSIGNS_USERS:
            kubectl("apply", "-f", str(Path(__file__).with_name("assigned_users.yaml")))
        yield started
        for process in started.processes.values():
            process.kill()  # A graceful stop waits for open watches.


@pytest.fixture(scope="session")
def node(cluster: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    started = Node(cluster, tmp_path_factory.mktemp("node"))
    started.start()
    yield started
    started.stop()


@pytest.fixture(scope="session")
def store_env(node: Node) -> list[Object]:
    """Starts the S3 store and returns the environment that leads an agent to it."""
    kubectl("apply", "-f", str(REPOSITORY / "examples" / "mock" / "store.yaml"))
    kubectl("rollout", "status", "deployment/store", TIMEOUT)
    [pod] = get("default", "pods", "--selector=app=store")["items"]
    variables = {
        "AWS_ENDPOINT_URL": variant.url(pod["status"]["podIP"], 9000),
        "AWS_ACCESS_KEY_ID": "test",
        "AWS_SECRET_ACCESS_KEY": "test",
        "AWS_REGION": "us-east-1",
        **NO_METADATA,
    }
    return [{"name": name, "value": value} for name, value in variables.items()]


@pytest.fixture(scope="session")
def empty_cluster(node: Node) -> set[str]:
    """The cluster-scoped objects before any installation."""
    return installation.cluster_objects()


@pytest.fixture
def namespace(request: pytest.FixtureRequest, empty_cluster: set[str]) -> Iterator[str]:
    """A restricted namespace for the operator, in a cluster without dynamod."""
    name = request.node.name.removeprefix("test_").replace("_", "-")[:63].strip("-")
    installation.create_restricted_namespace(name)
    yield name
    # Does not depend on the operator or on `dynamod uninstall`, so that one failure stays one.
    kubectl("delete", "deployments", "--all", "-n", name)
    left = installation.cluster_objects() - empty_cluster
    definitions = {item for item in left if item.startswith("customresourcedefinition")}
    if left - definitions:
        kubectl("delete", *(left - definitions))
    for definition in definitions:
        kind = definition.partition("/")[2]
        for item in get("default", kind, "--all-namespaces")["items"]:
            place = ("-n", item["metadata"]["namespace"], kind, item["metadata"]["name"])
            with contextlib.suppress(CommandError):  # The garbage collector may be faster.
                kubectl("patch", *place, "--type=merge", '--patch={"metadata":{"finalizers":[]}}')
    if definitions:
        kubectl("delete", *definitions, TIMEOUT)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item):  # type: ignore[no-untyped-def]
    """Adds the state of the cluster to the report of a failed test."""
    report = (yield).get_result()
    namespace = getattr(item, "funcargs", {}).get("namespace")
    if not (report.failed and namespace):
        return
    for command in (
        ("get", "pods", "--all-namespaces"),
        ("get", "events", "--all-namespaces", "--field-selector=type=Warning,reason!=MissingClusterDNS"),
        ("get", "dynamomodels,dynamographdeployments", "--all-namespaces"),
        ("logs", "-n", namespace, "--selector=app.kubernetes.io/name", "--tail=20"),
    ):
        with contextlib.suppress(CommandError):
            report.sections.append((f"kubectl {' '.join(command)}", kubectl(*command)))
