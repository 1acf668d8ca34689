"""An operator that Helm installs, and what it leaves in the cluster."""

from commands import CHART, TIMEOUT, Object, dynamod, eventually, get, helm, kubectl
from harness.definitions import is_established

RELEASE = "dynamod"
OPERATOR = "deployment/dynamo-operator-controller-manager"
_CLUSTER_KINDS = (
    "customresourcedefinitions,clusterroles,clusterrolebindings,"
    "validatingwebhookconfigurations,mutatingwebhookconfigurations"
)
_NAMESPACED_KINDS = (
    "deployments,jobs,services,serviceaccounts,roles,rolebindings,secrets,leases,poddisruptionbudgets,"
    "configmaps,networkpolicies"
)


def version() -> str:
    """Returns the program's version, which is the tag of its image."""
    return dynamod("version").split()[1]


def image() -> str:
    return f"localhost/dynamod:{version()}"


def create_restricted_namespace(name: str) -> None:
    kubectl("create", "namespace", name)
    kubectl("label", "namespace", name, "pod-security.kubernetes.io/enforce=restricted")


def wait_for_definitions() -> None:
    eventually(lambda: all(map(is_established, get("default", "crd")["items"])), "established CRDs")


def install(namespace: str, *flags: str) -> None:
    helm("install", RELEASE, CHART, "-n", namespace, "--wait", TIMEOUT, *flags)


def upgrade(namespace: str, *flags: str) -> None:
    helm("upgrade", RELEASE, CHART, "-n", namespace, "--wait", TIMEOUT, *flags)


def uninstall(namespace: str) -> None:
    helm("uninstall", RELEASE, "-n", namespace, TIMEOUT)


def takeover_flags() -> list[str]:
    """Returns the flags that docs/cluster.md gives for objects that Helm did not create."""
    if helm("version", "--short").startswith("v3."):
        return ["--take-ownership"]
    return ["--take-ownership", "--server-side=false"]


def operator_pods(namespace: str) -> list[Object]:
    selector = "--selector=app.kubernetes.io/name=dynamo-operator"
    return list(get(namespace, "pods", selector)["items"])


def operator_log(namespace: str) -> str:
    names = [pod["metadata"]["name"] for pod in operator_pods(namespace)]
    return "".join(kubectl("logs", "-n", namespace, name) for name in names)


def cluster_objects() -> set[str]:
    """Returns KIND/NAME of the cluster-scoped objects that an installation could have created."""
    return set(kubectl("get", _CLUSTER_KINDS, "--output=name").split())


def namespace_objects(namespace: str) -> set[str]:
    """Returns the same for a namespace, without the objects that every namespace has."""
    names = kubectl("get", "-n", namespace, _NAMESPACED_KINDS, "--output=name").split()
    return set(names) - {"serviceaccount/default", "configmap/kube-root-ca.crt"}
