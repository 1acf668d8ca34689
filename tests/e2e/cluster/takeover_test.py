"""Installs the chart where Dynamo's operator or `dynamod manifests` was, as the docs say."""

import base64
import re

import pytest

import installation
import workloads
from commands import (
    TIMEOUT,
    CommandError,
    apply,
    dynamod,
    eventually,
    get,
    kubectl,
    parse_manifests,
    run,
)
from harness.paths import PROGRAMS, REPOSITORY

TESTDATA = REPOSITORY / "src" / "controllers" / "graph" / "testdata"
DEMO = "demo"  # The namespace of the objects there.
AS_DYNAMO = ("--server-side", "--field-manager=manager")
GRAPHS = "dynamographdeployments.nvidia.com"
FINALIZERS = ["nvidia.com/finalizer"]


def create_dynamo_definitions(authority):
    """Creates CRDs with Dynamo's names and versions, another schema and another operator's CA."""
    definitions = [item for item in parse_manifests(dynamod("manifests")) if item["kind"] == "CustomResourceDefinition"]
    for definition in definitions:
        for version in definition["spec"]["versions"]:
            schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
            version["schema"] = {"openAPIV3Schema": schema}
        if conversion := definition["spec"].get("conversion"):
            bundle = base64.b64encode(authority.read_bytes()).decode()
            conversion["webhook"]["clientConfig"]["caBundle"] = bundle
    apply("default", *definitions, flags=AS_DYNAMO)
    installation.wait_for_definitions()
    stored = '--patch={"status": {"storedVersions": ["v1alpha1", "v1beta1"]}}'  # As after an upgrade from 1.3.
    kubectl("patch", "crd", GRAPHS, "--subresource=status", "--type=merge", stored)


def documented_migration():
    page = (REPOSITORY / "docs" / "migrating.md").read_text()
    return re.search(r"for kind in .*?\ndone\n", page, re.S)[0]


def create_dynamo_objects():
    """Creates a graph, a model, and the objects that Dynamo's operator 1.5 makes of the graph."""
    kubectl("create", "namespace", DEMO)
    [graph] = parse_manifests((TESTDATA / "lora.yaml").read_text())
    graph["metadata"]["finalizers"] = FINALIZERS
    graph["metadata"]["annotations"] = {
        "nvidia.com/workload-provider": "component",
        "nvidia.com/dynamo-operator-origin-version": "1.5.0",
        "nvidia.com/current-worker-hash-v2": "54838f73",
    }
    model = workloads.model()
    model["metadata"]["finalizers"] = FINALIZERS
    apply(DEMO, graph, model, flags=AS_DYNAMO)
    status = '--patch={"status": {"state": "pending", "observedGeneration": 1}}'
    kubectl("patch", "-n", DEMO, "dgd/lora", "--subresource=status", "--type=merge", status)

    owner = get(DEMO, "dgd/lora")
    graph_owner = owner
    # In the file, each component is followed by the objects that it owns.
    for item in parse_manifests((TESTDATA / "dynamo" / "lora.yaml").read_text()):
        is_component = item["kind"] == "DynamoComponentDeployment"
        item["metadata"]["ownerReferences"] = [reference(graph_owner if is_component else owner)]
        apply(DEMO, item, flags=AS_DYNAMO)
        if is_component:
            owner = get(DEMO, "dcd", item["metadata"]["name"])


def reference(owner):
    return {
        "apiVersion": owner["apiVersion"],
        "kind": owner["kind"],
        "name": owner["metadata"]["name"],
        "uid": owner["metadata"]["uid"],
        "controller": True,
        "blockOwnerDeletion": True,
    }


def uids(namespace, kinds):
    return {item["metadata"]["uid"] for item in get(namespace, kinds)["items"]}


def test_over_dynamo(namespace, cluster):
    create_dynamo_definitions(cluster.authority.certificate)
    create_dynamo_objects()
    eventually(lambda: len(uids(DEMO, "pods")) == 3, "the graph's pods")
    kinds = "dynamomodels,dgd,dcd,deployments,replicasets,services,pods"
    before = uids(DEMO, kinds)

    with pytest.raises(CommandError, match="cannot be imported into the current release"):
        installation.install(namespace)
    installation.install(namespace, *installation.takeover_flags())

    def is_taken_over():
        deployments = get(DEMO, "deployments")["items"]
        return all("dynamod.dev/source" in one["metadata"]["annotations"] for one in deployments)

    eventually(is_taken_over, "the Deployments are dynamod's")
    eventually(lambda: get(DEMO, "dynamomodel", workloads.ADAPTER)["status"].get("conditions"), "a model status")
    in_v1alpha1 = ("dynamographdeployments.v1alpha1.nvidia.com", "lora")
    eventually(lambda: "VllmWorker" in get(DEMO, *in_v1alpha1)["spec"]["services"], "conversion")
    assert uids(DEMO, kinds) == before
    [version] = get("default", "crd", "dynamomodels.nvidia.com")["spec"]["versions"]
    assert "spec" in version["schema"]["openAPIV3Schema"]["properties"]

    run("env", f"PATH={PROGRAMS}", "/bin/sh", "-c", documented_migration())
    installation.uninstall(namespace)
    assert get("default", "crd", GRAPHS)["spec"]["conversion"] == {"strategy": "None"}
    kubectl("delete", "-n", DEMO, "dynamomodels,dynamographdeployments", "--all", TIMEOUT)


def test_over_dynamod_manifests(namespace, empty_cluster):
    manifests = dynamod("manifests", "--namespace", namespace, "--image", installation.image())
    kubectl("apply", "--server-side", "-f", "-", stdin=manifests)
    kubectl("rollout", "status", "-n", namespace, installation.OPERATOR, TIMEOUT)
    workloads.create(namespace, workloads.idle_v1alpha1_graph("graph"))
    eventually(lambda: len(uids(namespace, "deployments")) == 2, "the graph's Deployment")
    before = uids(namespace, "dgd,dcd,deployments,pods")

    installation.install(namespace, *installation.takeover_flags())
    assert uids(namespace, "dgd,dcd,deployments,pods") == before
    installation.upgrade(namespace, "--set=operator.logLevel=debug")
    # Helm returns when the new pod is ready. Until the old one is gone, the API server may call it as it stops.
    eventually(lambda: len(installation.operator_pods(namespace)) == 1, "only the new operator")
    assert get(namespace, "dynamographdeployments.v1alpha1.nvidia.com", "graph")["spec"]["services"]

    installation.uninstall(namespace)
    left = installation.cluster_objects() - empty_cluster
    assert {name.partition(".")[0] for name in left} == {"customresourcedefinition"}
