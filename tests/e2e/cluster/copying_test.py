"""With the chart's defaults, agents copy an adapter from each other with tokens that the kubelet projects."""

import http.client

import installation
import variant
import workloads
from commands import LIMIT_SECONDS, TIMEOUT, eventually, kubectl
from harness.canary import metrics

TEAM = "copying"
AGENT_PORT = 9090


def sent_bytes(pod):
    return metrics(variant.url(pod["status"]["podIP"], AGENT_PORT) + "/metrics")["dynamod_agent_peer_sent_bytes_total"]


def files_status(pod, token):
    connection = http.client.HTTPConnection(pod["status"]["podIP"], AGENT_PORT, timeout=LIMIT_SECONDS)
    try:
        connection.request("GET", "/v1/files", headers={"x-dynamod-token": token})
        return connection.getresponse().status
    finally:
        connection.close()


def test_a_new_worker_copies_from_its_peer(namespace, store_env):
    installation.create_restricted_namespace(TEAM)
    installation.install(namespace)
    workloads.create(TEAM, workloads.graph(store_env), workloads.model())
    workloads.wait_for_adapter(TEAM, endpoints=2)
    holder, replaced = workloads.worker_pods(TEAM)
    before = sent_bytes(holder)

    kubectl("delete", "-n", TEAM, "pod", replaced["metadata"]["name"], TIMEOUT)
    eventually(lambda: sent_bytes(holder) > before, "a copy from the remaining worker")
    workloads.wait_for_adapter(TEAM, endpoints=2)
    [new] = set(workloads.worker_history(TEAM)) - {holder["metadata"]["name"]}
    eventually(
        lambda: "Copied an adapter from a peer" in kubectl("logs", "-n", TEAM, new, "--container=dynamod-agent"),
        "the end of the copy",
    )

    kubectl("create", "-n", TEAM, "serviceaccount", "other")
    other = kubectl("create", "token", "-n", TEAM, "other", "--audience=dynamod.dev/peer").strip()
    assert [files_status(holder, token) for token in ("", other)] == [401, 403]
    kubectl("delete", "-n", TEAM, "dynamomodels,dynamographdeployments", "--all", TIMEOUT)
