"""What differs between clusters: address families, assigned users, owner references, token keys and the node's disk."""

import json
from pathlib import Path

import installation
import variant
import workloads
from commands import TIMEOUT, CommandError, Object, dynamod, eventually, get, kubectl
from workloads import ADAPTER, ADAPTER_ANSWER, BASE_MODEL, ask

ASSIGNED_ID = 1000680000  # See assigned_users.yaml.
KEYS_BINDING = "clusterrolebinding/system:service-account-issuer-discovery"


def planner_graph(name: str) -> Object:
    graph = workloads.graph_of(name, BASE_MODEL, {}, replicas=0)
    pod = {"containers": [{"name": "main", "image": "planner:1.6.1"}]}
    graph["spec"]["components"] = [{"name": "Planner", "type": "planner", "replicas": 0, "podTemplate": {"spec": pod}}]
    return graph


def agent_log(team: str) -> str:
    return kubectl(
        "logs", "-n", team, "--selector=nvidia.com/dynamo-base-model-hash", "-c", "dynamod-agent", "--tail=-1"
    )


def doctor_report(team: str) -> str:
    try:
        return dynamod("kubectl", "doctor", "-n", team)
    except CommandError as error:
        return str(error)


def test_a_guaranteed_worker_whose_agent_gets_no_keys(namespace: str, store_env: list[Object]) -> None:
    team = "no-keys"
    installation.create_restricted_namespace(team)
    installation.install(namespace)
    pod = workloads.engine_pod()
    [engine] = pod["containers"]
    engine["securityContext"] |= pod.pop("securityContext")  # The operator then chooses the pod's.
    engine["resources"] = {"limits": {"cpu": "500m", "memory": "256Mi"}}
    pod["containers"].append(workloads.agent_container(store_env))
    subjects = get("default", KEYS_BINDING)["subjects"]
    kubectl("patch", KEYS_BINDING, "--type=merge", '--patch={"subjects":null}')
    try:
        graphs = [workloads.graph_of("engines", BASE_MODEL, pod, replicas=1), *map(planner_graph, ("one", "two"))]
        workloads.create(team, *graphs, workloads.model())
        eventually(lambda: "tokenReview.namespaces" in doctor_report(team), "doctor names the chart's value")
        installation.upgrade(namespace, f"--set=tokenReview.namespaces={{{team}}}")
        workloads.wait_for_adapter(team, endpoints=1)
    finally:
        kubectl("patch", KEYS_BINDING, "--type=merge", "--patch", json.dumps({"subjects": subjects}))
    assert "Verifying tokens with TokenReviews" in agent_log(team)
    assert ask(team, ADAPTER) == ADAPTER_ANSWER

    [worker] = workloads.worker_pods(team)
    assert worker["status"]["qosClass"] == "Guaranteed"
    assert [":" in address["ip"] for address in worker["status"]["podIPs"]] == [variant.IS_IPV6]
    assert worker["spec"]["securityContext"]["fsGroup"] == (ASSIGNED_ID if variant.ASSIGNS_USERS else 1000)
    [operator] = installation.operator_pods(namespace)
    assert operator["spec"]["securityContext"].get("runAsUser") == (ASSIGNED_ID if variant.ASSIGNS_USERS else None)

    def planner_owners() -> list[str]:
        account = get(team, "serviceaccount/planner-serviceaccount")
        return sorted(owner["name"] for owner in account["metadata"]["ownerReferences"])

    eventually(lambda: planner_owners() == ["one", "two"], "both graphs own the planners' account")
    dynamod("uninstall", "--yes", "--namespace", namespace, TIMEOUT)
    assert not [name for name in installation.cluster_objects() if "dynamod-token-review" in name]


def test_two_users_share_a_host_path(namespace: str, store_env: list[Object], tmp_path: Path) -> None:
    team = "shared-cache"
    kubectl("create", "namespace", team)  # Pod Security admits a hostPath only where it is "privileged".
    installation.install(namespace)
    cache = tmp_path / "cache"
    for count, user in enumerate((1001, 1002), start=1):
        pod = workloads.engine_pod()
        pod["securityContext"] |= {"runAsUser": user, "runAsGroup": user}
        pod["volumes"] = [{"name": "dynamod-adapters", "hostPath": {"path": str(cache), "type": "DirectoryOrCreate"}}]
        pod["containers"].append(workloads.agent_container(store_env))
        workloads.create(team, workloads.graph_of(f"user-{user}", BASE_MODEL, pod, replicas=1), workloads.model())
        workloads.wait_for_adapter(team, endpoints=count)
    assert ask(team, ADAPTER) == ADAPTER_ANSWER
    assert [adapter.stat().st_uid for adapter in (cache / "adapters").iterdir()] == [1001]
    assert sorted(holds.stat().st_uid for holds in (cache / "holds").iterdir()) == [1001, 1002]
    kubectl("delete", "-n", team, "dynamomodels,dynamographdeployments", "--all", TIMEOUT)
