"""An agent with --agent-auth, an operator and a gateway, with tokens that a real kube-apiserver signs."""

import http.client
import json
from pathlib import Path

from conftest import LoraModel, wait_for
from harness import operator, workers
from harness.cluster import Cluster
from harness.kubelet import Kubelet
from harness.paths import DYNAMOD, REPOSITORY
from harness.process import Process

TEAM = "auth-team"
AGENT, GATEWAY = "10.200.9.5", "10.200.9.6"
OPERATOR = (operator.SYSTEM_NAMESPACE, operator.ACCOUNT)
SOURCE = f"file://{REPOSITORY}/examples/adapters/hello"
LOAD = {"lora_name": "intruder", "source": {"uri": SOURCE}}
CHAT = {"model": "my-custom-lora", "messages": [{"role": "user", "content": "Who are you?"}], "max_tokens": 1}


def token(cluster: Cluster, account: tuple[str, str], for_namespace: str = TEAM) -> str:
    request = {
        "apiVersion": "authentication.k8s.io/v1",
        "kind": "TokenRequest",
        "spec": {"audiences": [f"dynamod.dev/agent/{for_namespace}"]},
    }
    path = f"/api/v1/namespaces/{account[0]}/serviceaccounts/{account[1]}/token"
    return cluster.api.create(path, request)["status"]["token"]


def call(path: str, body: dict | None = None, credential: str = "", host: str = AGENT) -> tuple[int, str]:
    """The status, or 0 without a connection, and the cause of the agent's refusal. The caller is another pod."""
    connection = http.client.HTTPConnection(host, 9090, timeout=60, source_address=("10.200.9.9", 0))
    headers = {"Content-Type": "application/json", "x-dynamod-token": credential}
    try:
        connection.request("POST" if body else "GET", path, json.dumps(body) if body else None, headers)
        response = connection.getresponse()
        return response.status, response.headers.get("x-dynamod-denied", "")
    except ConnectionRefusedError:
        return 0, ""
    finally:
        connection.close()


def start_agent(folder: Path, kubeconfig: Path) -> Process:
    command = [DYNAMOD, "agent", "--engine=mock", f"--host={AGENT}", f"--base-model={workers.BASE_MODEL}"]
    command += ["--no-base-search", "--versioned-names", f"--cache-dir={folder}/cache", f"--kubeconfig={kubeconfig}"]
    command += ["--agent-auth", f"--operator-account={'/'.join(OPERATOR)}", "--gateway-account=gateway"]
    agent = Process("agent", command, folder / "agent.log")
    agent.wait_until(lambda: call("/health") == (200, ""), 60, "health")
    return agent


def start_gateway(folder: Path, cluster: Cluster) -> Process:
    command = [DYNAMOD, "gateway", f"--kubeconfig={cluster.kubeconfig}", f"--namespace={TEAM}", f"--host={GATEWAY}"]
    command += ["--port=9090", "--metrics-port=9091", "--threads=1", f"--agent-token-file={folder}/token"]
    return Process("gateway", command, folder / "gateway.log")


def test_an_agent_without_tokens_takes_loads_only_from_loopback(tmp_path, request):
    command = [DYNAMOD, "agent", "--engine=mock", "--no-base-search", f"--cache-dir={tmp_path}/cache"]
    agent = Process("agent", command, tmp_path / "agent.log")
    request.addfinalizer(agent.kill)
    agent.wait_until(lambda: call("/health") == (200, ""), 60, "health")
    for path in ("/v1/loras", "/v1/ensure"):
        assert call(path, LOAD) == (403, "forbidden_route")
    assert call("/v1/loras") == (200, "")
    assert workers.call("POST", "http://127.0.0.1:9090/v1/loras", LOAD, 60)[0] == 200


def test_only_the_operator_and_the_gateway_are_served(cluster, installed, tmp_path, request):
    kubelet = Kubelet(cluster.api, TEAM)
    kubelet.prepare()
    cluster.api.create(f"/api/v1/namespaces/{TEAM}/serviceaccounts", {"metadata": {"name": "gateway"}})
    kubeconfig = cluster.service_account(TEAM, "default")
    agent = start_agent(tmp_path, kubeconfig)
    request.addfinalizer(agent.kill)
    of_gateway, of_operator = token(cluster, (TEAM, "gateway")), token(cluster, OPERATOR)
    agent.wait_until(lambda: call("/v1/loras", credential=of_operator) == (200, ""), 60, "the cluster's keys")

    assert call("/v1/loras", LOAD) == (401, "no_token")
    assert call("/v1/loras", LOAD, token(cluster, OPERATOR, "other-team")) == (401, "wrong_audience")
    assert call("/v1/loras", LOAD, token(cluster, (TEAM, "default"))) == (403, "wrong_account")
    assert call("/v1/loras", LOAD, of_gateway) == (403, "forbidden_route")
    assert call("/v1/chat/completions", CHAT) == (401, "no_token")

    kubelet.create_worker_pod("worker", AGENT, workers.BASE_MODEL)
    request.addfinalizer(lambda: kubelet.delete("worker"))
    model = LoraModel(cluster, TEAM)
    model.create(SOURCE)
    flags = [f"--namespace={TEAM}", f"--operator-namespace={OPERATOR[0]}", "--leader-elect=false"]
    with operator.Operator(tmp_path, installed, *flags, "--service-account=not-its-own", name="denied"):
        wait_for(lambda: [each.get("reason") for each in model.endpoints()] == ["AgentDenied"], "AgentDenied")
        assert "serviceaccounts/token" in model.endpoints()[0]["message"]

    with operator.Operator(tmp_path, installed, *flags, f"--service-account={OPERATOR[1]}"):
        wait_for(lambda: model.endpoints() and model.ready(1), "the load", explain=model.endpoints)

        (tmp_path / "token").write_text(token(cluster, (TEAM, "gateway"), "other-team"))
        gateway = start_gateway(tmp_path, cluster)
        request.addfinalizer(gateway.kill)
        gateway.wait_until(lambda: "cause=wrong_audience" in gateway.log.read_text(), 60, "the agent's refusal")
        (tmp_path / "token").write_text(of_gateway)
        gateway.wait_until(lambda: call("/v1/chat/completions", CHAT, host=GATEWAY) == (200, ""), 60, "an answer")

        model.delete()
        wait_for(model.gone, "the unload")

    agent.stop()
    kubeconfig.write_text(kubeconfig.read_text().replace(cluster.url, "https://127.0.0.1:9"))
    request.addfinalizer(start_agent(tmp_path, kubeconfig).kill)
    assert call("/v1/loras", credential=of_operator) == (200, "")
    for log in tmp_path.glob("*.log"):
        assert "eyJhbGci" not in log.read_text(), f"a token in {log.name}"
