"""A graph that needs another project's CRD says what is missing, and starts when that is installed."""

import json
import subprocess

import yaml

from conftest import shell_environment, wait_for
from harness.extensions import DEFINITIONS, INFERENCE_POOL
from harness.kubelet import Kubelet
from harness.operator import ACCOUNT, Operator
from harness.paths import REPOSITORY

_NAMESPACE = "pickers"
_GRAPHS = f"/apis/nvidia.com/v1beta1/namespaces/{_NAMESPACE}/dynamographdeployments"
_DEPLOYMENTS = f"/apis/apps/v1/namespaces/{_NAMESPACE}/deployments"
_POOL = f"/apis/inference.networking.k8s.io/v1/namespaces/{_NAMESPACE}/inferencepools/picked-pool"
_POOL_CRD = f"{DEFINITIONS}/inferencepools.inference.networking.k8s.io"
_ROLE = f"/apis/rbac.authorization.k8s.io/v1/clusterroles/{ACCOUNT}"


def test_a_picker_waits_for_the_permissions_and_the_crd(cluster, without_webhooks, tmp_path):
    api = cluster.api
    Kubelet(api, _NAMESPACE).prepare()
    if api.find(_POOL_CRD):
        api.delete(_POOL_CRD)
        wait_for(lambda: not api.find(_POOL_CRD), "the CRD is deleted")
    rules = api.get(_ROLE)["rules"]
    older = [rule for rule in rules if not rule["apiGroups"][0].startswith(("inference.", "leaderworkerset."))]
    api.patch(_ROLE, {"rules": older})
    graph = yaml.safe_load((REPOSITORY / "src/controllers/graph/testdata/picker.yaml").read_text())

    def status() -> str:
        return json.dumps(api.get(f"{_GRAPHS}/picked").get("status"))

    def selected(labels: dict[str, str]) -> list[str]:
        selector = ",".join(f"{key}={value}" for key, value in labels.items())
        pods = api.get(f"/api/v1/namespaces/{_NAMESPACE}/pods", labelSelector=selector)["items"]
        return [pod["metadata"]["labels"]["nvidia.com/selector"] for pod in pods]

    with Operator(tmp_path, without_webhooks) as operator:
        try:
            operator.wait_ready()
            api.create(_GRAPHS, graph)
            workers = graph["spec"]["components"][1:]
            api.create(_GRAPHS, graph | {"metadata": {"name": "plain"}, "spec": {"components": workers}})
            wait_for(lambda: api.find(f"{_DEPLOYMENTS}/plain-worker"), "another graph works with the older RBAC")
            wait_for(lambda: "apply the current `dynamod manifests`" in status(), "RBAC is named", explain=status)
        finally:
            api.patch(_ROLE, {"rules": rules})
        wait_for(lambda: "install the Gateway API Inference Extension" in status(), "the CRD is named", explain=status)
        INFERENCE_POOL.install(api)
        wait_for(lambda: api.find(_POOL), "the pool exists", explain=status)

        pool = api.get(_POOL)["spec"]
        wait_for(lambda: selected(pool["selector"]["matchLabels"]) == ["picked-worker"], "the pool has the worker")
        service_path = f"/api/v1/namespaces/{_NAMESPACE}/services/{pool['endpointPickerRef']['name']}"
        wait_for(lambda: api.find(service_path), "the picker's Service exists")
        service = api.get(service_path)["spec"]
        assert [port["port"] for port in service["ports"]] == [pool["endpointPickerRef"]["port"]["number"]]
        wait_for(lambda: selected(service["selector"]) == ["picked-epp"], "the Service has the picker")

        account = api.get(f"{_DEPLOYMENTS}/picked-epp")["spec"]["template"]["spec"]["serviceAccountName"]
        environment = shell_environment(cluster.service_account(_NAMESPACE, account))

        def picker_may(*words: str) -> bool:
            return subprocess.run(["kubectl", *words, "--cache-dir", tmp_path], env=environment).returncode == 0

        wait_for(lambda: picker_may("get", "inferencepools,pods,dynamoworkermetadatas"), "the picker reads its pool")
        assert not picker_may("delete", "inferencepool", "picked-pool")
        api.delete(_GRAPHS)
        wait_for(lambda: not api.get(_DEPLOYMENTS)["items"], "the Deployments are deleted", 300)
