"""The ports of plain engines admit the callers that docs/security.md lists, and loopback is the pod's own."""

import json

import installation
import workloads
from commands import TIMEOUT, dynamod, kubectl
from harness import port_table
from workloads import BASE_MODEL

TEAM = "team-ports"
GRAPH = "nvidia.com/dynamo-graph-deployment-name"


def check(namespace, shape, selector, gateway=""):
    kubectl("wait", "-n", TEAM, "--for=condition=Ready", "pods", "-l", selector, TIMEOUT)
    hosts, listeners = {}, set()
    for pod in json.loads(kubectl("get", "pods", "-n", TEAM, "-l", selector, "-o", "json"))["items"]:
        own = port_table.listeners_of(port_table.processes_of([pod["metadata"]["name"]]))
        hosts |= {listener.part: pod["status"]["podIP"] for listener in own}
        listeners |= own
    callers = port_table.credentials(kubectl, TEAM, gateway, "none", namespace)
    probe = port_table.Probe(BASE_MODEL, "s3://my-bucket/loras/my-lora", callers, has_keys=False)
    port_table.check(shape, listeners, probe, pod_addresses=hosts)


def test_graphs_and_an_injected_deployment(namespace, store_env):
    installation.create_restricted_namespace(TEAM)
    installation.install(namespace)
    pod = workloads.engine_pod()
    pod["containers"].append(workloads.agent_container(store_env))
    plain, closed = (workloads.graph_of(name, BASE_MODEL, pod, replicas=1) for name in ("plain", "closed"))
    closed["metadata"]["annotations"] = dict(workloads.SMALL_GATEWAY)
    workloads.create(TEAM, plain, closed)
    inject = "inject", "-f", "-", "--base-model", BASE_MODEL, f"--operator-account={namespace}/dynamo-operator"
    kubectl("apply", "-n", TEAM, "-f", "-", stdin=dynamod(*inject, stdin=json.dumps(workloads.deployment(pod))))
    kubectl("wait", "-n", TEAM, "--for=condition=Ready", "dgd", "--all", TIMEOUT)

    check(namespace, "a plain engine", f"{GRAPH}=plain")
    check(namespace, "a plain engine", f"!{GRAPH}")
    check(namespace, "a plain engine with a gateway", f"{GRAPH}=closed", "closed-gateway")
