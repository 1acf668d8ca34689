"""Two teams under one release with the chart's strict defaults: tokens, loopback, sources and Secrets.

Team A has a graph with a gateway, whose agent has no credentials of its own. Team B has an injected
Deployment behind the chart's gateway. The test calls pods from the node, as another pod would.
"""

import http.client
import json
import socket
import time

import pytest

import installation
import network_policy
import variant
import workloads
from commands import LIMIT_SECONDS, TIMEOUT, CommandError, apply, dynamod, eventually, get, kubectl
from workloads import ADAPTER, ADAPTER_ANSWER, BASE_MODEL, ask

TEAM_A, TEAM_B = "team-a", "team-b"
AGENT_PORT, ENGINE_PORT = 9090, 8000
SECRET = "bucket"
SECRET_KEY = "not-for-the-operator"
OPT_IN = "dynamod.dev/source-credentials"
VALUES = (
    f"--set={workloads.SMALL_CHART_GATEWAY},gateway.namespace={TEAM_B},gateway.replicas=1,gateway.drainSeconds=1",
    f"--set=networkPolicy.namespaces={{{TEAM_A}}}",
)


def open_engine_pod(agent_env):
    """Returns a pod whose engine asks for all addresses, and that automounts no token."""
    pod = workloads.engine_pod() | {"automountServiceAccountToken": False}
    pod["containers"][0]["args"] += ["--host", variant.ANY_ADDRESS]
    pod["containers"].append(workloads.agent_container(agent_env))
    return pod


def start_workers(namespace, store_env):
    fleet = workloads.graph_of("fleet", BASE_MODEL, open_engine_pod(workloads.NO_METADATA_SERVICE), replicas=1)
    fleet["metadata"]["annotations"] = dict(workloads.SMALL_GATEWAY)
    workloads.create(TEAM_A, fleet, workloads.idle_v1alpha1_graph("dynamo"))
    inject = ("inject", "-f", "-", "--base-model", BASE_MODEL, "--gateway")
    deployment = json.dumps(workloads.deployment(open_engine_pod(store_env)))
    injected = dynamod(*inject, f"--operator-account={namespace}/dynamo-operator", stdin=deployment)
    kubectl("apply", "-n", TEAM_B, "-f", "-", stdin=injected)
    apply(TEAM_B, workloads.model())
    kubectl("wait", "-n", TEAM_A, "--for=condition=Ready", "dgd/fleet", TIMEOUT)
    workloads.wait_for_adapter(TEAM_B, endpoints=1)


def worker_address(team):
    [pod] = workloads.worker_pods(team)
    return pod["status"]["podIP"]


def agent_status(team, method, path, body=None, token=""):
    connection = http.client.HTTPConnection(worker_address(team), AGENT_PORT, timeout=LIMIT_SECONDS)
    try:
        headers = {"Content-Type": "application/json"} | ({"x-dynamod-token": token} if token else {})
        connection.request(method, path, body and json.dumps(body), headers)
        return connection.getresponse().status
    finally:
        connection.close()


def token_of(namespace, account, team):
    return kubectl("create", "token", account, "-n", namespace, f"--audience=dynamod.dev/agent/{team}").strip()


def check_only_the_operator_and_the_gateway_are_served(namespace):
    eventually(lambda: ask(TEAM_B, ADAPTER) == ADAPTER_ANSWER, "an answer through the chart's gateway")
    before = workloads.worker_history(TEAM_B)
    for_team_a = token_of(namespace, "dynamo-operator", TEAM_A)
    assert agent_status(TEAM_A, "GET", "/v1/loras", token=for_team_a) == 200
    load = {"lora_name": "other", "source": {"uri": "s3://my-bucket/loras/my-lora-v2"}}
    chat = {"model": BASE_MODEL, "messages": [{"role": "user", "content": "Who are you?"}]}
    for token in ("", for_team_a, token_of(TEAM_B, "default", TEAM_B), token_of(TEAM_A, "fleet-gateway", TEAM_B)):
        assert agent_status(TEAM_B, "POST", "/v1/loras", load, token) in {401, 403}
        assert agent_status(TEAM_B, "DELETE", f"/v1/loras/{ADAPTER}", token=token) in {401, 403}
        assert agent_status(TEAM_B, "POST", "/v1/chat/completions", chat, token) in {401, 403}
    assert agent_status(TEAM_A, "POST", "/v1/loras", load) == 401
    assert workloads.worker_history(TEAM_B) == before

    as_operator = f"--as=system:serviceaccount:{namespace}:dynamo-operator"
    for command in (("create", "token", "default", "-n", namespace), ("get", "secrets", "-n", TEAM_A)):
        with pytest.raises(CommandError, match="forbidden"):
            kubectl(*command, as_operator)


def check_engines_listen_on_loopback():
    for team in (TEAM_A, TEAM_B):
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection((worker_address(team), ENGINE_PORT), LIMIT_SECONDS)
        assert agent_status(team, "GET", "/engine/health") == 200
        assert agent_status(team, "GET", "/engine/metrics") == 200


def check_network_policy(namespace):
    policy = get(TEAM_A, "networkpolicy/dynamod-workers")

    def labels_of(place, deployment):
        return get(place, deployment)["spec"]["template"]["metadata"]["labels"]

    [worker] = workloads.worker_pods(TEAM_A)
    [operator] = [pod["metadata"]["labels"] for pod in installation.operator_pods(namespace)]
    gateway, frontend = (labels_of(TEAM_A, f"deployment/{name}") for name in ("fleet-gateway", "dynamo-frontend"))
    pods = {"worker": worker["metadata"]["labels"], "gateway": gateway, "frontend": frontend}
    assert [name for name in pods if network_policy.selects(policy["spec"]["podSelector"], pods[name])] == ["worker"]
    [port] = [entry["containerPort"] for entry in worker["spec"]["containers"][1]["ports"]]
    request_plane = 40000
    for place, labels, expected in (
        (namespace, operator, [port]),
        (TEAM_A, gateway, [port, request_plane]),
        (TEAM_A, frontend, [port, request_plane]),
        (TEAM_A, pods["worker"], [port, request_plane]),
        (TEAM_B, pods["worker"], []),
        (TEAM_B, operator, []),
        (TEAM_B, gateway, []),
    ):
        admitted = [number for number in (port, request_plane) if network_policy.admits(policy, place, labels, number)]
        assert admitted == expected, (place, labels)


def model_from(uri, **source):
    model = workloads.model()
    model["spec"]["source"] = {"uri": uri, **source}
    return model


def wait_for_status(team, text):
    def status():
        return json.dumps(get(team, f"dynamomodel/{ADAPTER}").get("status"))

    eventually(lambda: text in status(), f"{text} in the status")
    return status()


def retry_now(team):
    kubectl("annotate", "-n", team, f"dynamomodel/{ADAPTER}", "--overwrite", f"dynamod.dev/retry={time.time()}")


def test_strict_defaults(namespace, store_env):
    for team in (TEAM_A, TEAM_B):
        installation.create_restricted_namespace(team)
    installation.install(namespace, *VALUES)
    start_workers(namespace, store_env)
    check_only_the_operator_and_the_gateway_are_served(namespace)
    check_engines_listen_on_loopback()
    check_network_policy(namespace)

    for uri in ("file:///dynamod/adapters", "http://store.test/adapter.tar"):
        with pytest.raises(CommandError, match="source policy"):
            apply(TEAM_A, model_from(uri))
    keys = {variable["name"]: variable["value"] for variable in store_env} | {"AWS_SECRET_ACCESS_KEY": SECRET_KEY}
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": SECRET}, "stringData": keys}
    apply(TEAM_A, secret, model_from(f"s3://{TEAM_A}/loras/my-lora", secretRef={"name": SECRET}))
    assert "fleet-k8s-service-discovery" in wait_for_status(TEAM_A, "create role")

    # One upgrade grants the Role, and confines each team to the bucket of its name.
    [operator] = installation.operator_pods(namespace)
    access = [{"namespace": TEAM_A, "secrets": [SECRET], "graphs": ["fleet"]}]
    policy = '--set-json=sourcePolicy.allow=["s3://{namespace}/"]'
    installation.upgrade(namespace, *VALUES, policy, f"--set-json=secretAccess={json.dumps(access)}")
    # The kubelet refreshes a pod's ConfigMaps about once a minute, and whenever the pod changes.
    kubectl("annotate", "-n", namespace, "pod", operator["metadata"]["name"], "refresh=now")
    wait_for_status(TEAM_B, "SourceDenied")
    [same] = installation.operator_pods(namespace)
    assert same["status"]["containerStatuses"] == operator["status"]["containerStatuses"]

    retry_now(TEAM_A)
    wait_for_status(TEAM_A, OPT_IN)
    assert [worker["loads"] for worker in workloads.worker_history(TEAM_A).values()] == [0]
    kubectl("label", "-n", TEAM_A, "secret", SECRET, f"{OPT_IN}=true")
    retry_now(TEAM_A)
    workloads.wait_for_adapter(TEAM_A, endpoints=1)
    eventually(lambda: ask(TEAM_A, ADAPTER) == ADAPTER_ANSWER, "an answer through the graph's gateway")
    [worker] = workloads.worker_history(TEAM_A)
    seen = installation.operator_log(namespace) + kubectl("logs", "-n", TEAM_A, worker, "--all-containers")
    assert SECRET_KEY not in seen + kubectl("get", "-n", TEAM_A, "dynamomodels,events", "--output=json")

    dynamod("uninstall", "--yes", "--namespace", namespace, TIMEOUT)
    kubectl("delete", "-n", TEAM_B, "deployment/vllm")
    eventually(lambda: installation.namespace_objects(TEAM_A) == {f"secret/{SECRET}"}, "only the team's Secret left")
