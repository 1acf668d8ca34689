"""The installations with fewer permissions: for one namespace, and for models without graphs."""

import json

import installation
import variant
import workloads
from commands import TIMEOUT, apply, dynamod, eventually, get, helm, kubectl
from workloads import ADAPTER, ADAPTER_ANSWER, BASE_MODEL, ask


def test_models_only_with_an_injected_deployment(namespace, store_env, empty_cluster):
    installation.install(namespace, "--set=operator.controllers={model}")
    model_definition = "customresourcedefinition.apiextensions.k8s.io/dynamomodels.nvidia.com"
    assert set(kubectl("get", "crd", "--output=name").split()) - empty_cluster == {model_definition}

    pod = workloads.engine_pod()
    if variant.IS_IPV6:  # `inject` does not know the cluster, and the kubelet must reach the engine.
        pod["containers"][0]["args"] += ["--host", "::"]
    deployment = workloads.deployment(pod)
    inject = ("inject", "-f", "-", "--base-model", BASE_MODEL, "--image", installation.image())
    inject += (f"--operator-account={namespace}/dynamo-operator",)
    injected = dynamod(*inject, stdin=json.dumps(deployment))
    variables = [f"{variable['name']}={variable['value']}" for variable in store_env]
    set_env = ("set", "env", "--local", "-f", "-", "--containers=dynamod-agent", "--output=json", *variables)
    installation.create_restricted_namespace("plain")
    kubectl("apply", "-n", "plain", "-f", "-", stdin=kubectl(*set_env, stdin=injected))
    apply("plain", workloads.model())
    workloads.wait_for_adapter("plain", endpoints=1)
    assert ask("plain", ADAPTER) == ADAPTER_ANSWER
    assert "forbidden" not in installation.operator_log(namespace).lower()

    installation.uninstall(namespace)
    assert installation.cluster_objects() - empty_cluster == {model_definition}
    kubectl("delete", "-n", "plain", f"dynamomodel/{ADAPTER}", TIMEOUT)
    kubectl("delete", "-n", "plain", "deployment/vllm")


def test_namespaced_by_the_owner_of_the_namespace(namespace, cluster, store_env):
    cluster_part = dynamod("manifests", "--namespaced", "--namespace", namespace, "--part=cluster")
    kubectl("apply", "--server-side", "-f", "-", stdin=cluster_part)
    installation.wait_for_definitions()
    with_definitions = installation.cluster_objects()
    binding = ("rolebinding", "owner", "--clusterrole=cluster-admin", "--user=owner")
    kubectl("create", "-n", namespace, *binding)
    as_owner = f"--kubeconfig={cluster.user('owner')}"

    installation.install(namespace, as_owner, "--set=namespaced=true,crds.install=false")
    assert installation.cluster_objects() == with_definitions
    apply("default", workloads.model())
    apply(namespace, workloads.graph(store_env), workloads.model(), *workloads.graph_with_gateway(store_env))
    workloads.wait_for_adapter(namespace, endpoints=2)
    assert ask(namespace, ADAPTER) == ADAPTER_ANSWER
    assert "finalizers" not in get("default", f"dynamomodel/{ADAPTER}")["metadata"]
    # This operator may grant only what its Role has, and the namespace admits only restricted pods.
    kubectl("wait", "-n", namespace, "--for=condition=Ready", TIMEOUT, "dgd/fleet", "dynamomodel/rare")

    helm("uninstall", installation.RELEASE, "-n", namespace, as_owner, TIMEOUT)
    eventually(lambda: not installation.operator_pods(namespace), "the operator gone")
    assert ask(namespace, ADAPTER) == ADAPTER_ANSWER
    assert ask(namespace, "rare") == ADAPTER_ANSWER  # The gateway loads it without an operator.
    kubectl("delete", "-n", namespace, f"dynamomodel/{ADAPTER}", TIMEOUT)

    dynamod("uninstall", "--yes", "--namespaced", "--namespace", namespace, as_owner)
    assert installation.cluster_objects() == with_definitions
    assert get("default", f"dynamomodel/{ADAPTER}")["spec"]
    only_owner = {"rolebinding.rbac.authorization.k8s.io/owner"}
    eventually(lambda: installation.namespace_objects(namespace) == only_owner, "nothing left")
