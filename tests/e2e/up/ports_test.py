"""Every port of every shape admits the callers that docs/security.md lists. Only the engines are stand-ins."""

import json
import sys
from dataclasses import replace

import pytest

from conftest import EXAMPLES, QUICKSTART, START_SECONDS, eventually
from harness import port_table
from harness.paths import DYNAMOD, PLAIN_VLLM
from harness.port_table import Listener, Probe, listeners_of, processes_of
from serve_test import served, vllm_runtime  # noqa: F401 (these two are fixtures)
from slots_test import deployment

KEY = "the-clients-key"
KEYS = f"version: 1\nkeys: [{KEY}]\n"
ADAPTER = (EXAMPLES / "adapters/hello").as_uri()
SEED_MODEL = "Qwen/Qwen3-0.6B"
WITH_KEYS = {"dynamod.dev/gateway": "true", "dynamod.dev/gateway-api-keys-secret": "keys"}


def listeners(machine, selector):
    return listeners_of(processes_of(machine.pods("-l", selector)))


def of_graph(machine, name):
    return listeners(machine, f"nvidia.com/dynamo-graph-deployment-name={name}")


def probe(machine, model, gateway="", adapter=ADAPTER):
    return Probe(model, adapter, port_table.credentials(machine.kubectl, "dynamo-system", gateway, KEY))


def wait_ready(machine, *objects):
    machine.kubectl("wait", "--for=condition=Ready", f"--timeout={START_SECONDS}s", *objects)


def engine(model):
    return {
        "name": "main",
        "image": "vllm/vllm-openai",
        "args": [model],
        "env": [{"name": "VLLM_API_KEY", "value": KEY}],
    }


def graph(name, annotations):
    worker = {"name": "Worker", "type": "worker", "modelRef": {"name": name}}
    return {
        "apiVersion": "nvidia.com/v1beta1",
        "kind": "DynamoGraphDeployment",
        "metadata": {"name": name, "annotations": annotations},
        "spec": {"components": [worker | {"podTemplate": {"spec": {"containers": [engine(name)]}}}]},
    }


def test_plain_engines_in_graphs_and_after_inject(machine):
    stand_in = {"pattern": "vllm/*", "entrypoint": [sys.executable, str(PLAIN_VLLM)]}
    (machine.folder / "images.yaml").write_text(json.dumps({"images": [stand_in]}))
    machine.start("--image-map=images.yaml")
    machine.kubectl("create", "secret", "generic", "keys", f"--from-literal=keys={KEYS}")
    machine.apply(graph("open", {}), graph("closed", WITH_KEYS))
    for name, flags in (("alone", ()), ("behind", ("--gateway", "--gateway-account=closed-gateway"))):
        workload = json.dumps(deployment(engine(name))).replace('"vllm"', f'"{name}"')
        injected = machine.execute(DYNAMOD, "inject", "-f", "-", *flags, stdin=workload)
        machine.kubectl("apply", "-f", "-", stdin=injected.stdout)
    wait_ready(machine, "dgd/open", "dgd/closed")
    wait_ready(machine, "pods", "--all")

    port_table.check("a plain engine", of_graph(machine, "open"), probe(machine, "open"))
    port_table.check("a plain engine", listeners(machine, "app=alone"), probe(machine, "alone"))
    shape = "a plain engine with a gateway"
    port_table.check(shape, of_graph(machine, "closed"), probe(machine, "closed", "closed-gateway"))
    port_table.check(
        shape, listeners(machine, "app=behind"), probe(machine, "behind", "closed-gateway"), without="gateway"
    )
    port_table.check("one machine", listeners_of([machine.process.pid]), probe(machine, "open"))


def test_the_seed_pages_graph_without_and_with_a_gateway(machine):
    machine.start(*QUICKSTART)
    machine.wait_printed("dynamomodel/my-lora applied")
    wait_ready(machine, "dgd/my-deployment", "dynamomodel/my-lora")
    port_table.check("Dynamo", of_graph(machine, "my-deployment"), probe(machine, SEED_MODEL))

    old = machine.pods("-l", "nvidia.com/dynamo-component-type=worker").keys()
    machine.kubectl("create", "secret", "generic", "keys", f"--from-literal=keys={KEYS}")
    machine.kubectl("annotate", "dgd/my-deployment", *(f"{key}={value}" for key, value in WITH_KEYS.items()))
    eventually(lambda: not old & machine.pods().keys(), "the end of the old workers")
    wait_ready(machine, "dgd/my-deployment", "dynamomodel/my-lora")
    callers = probe(machine, SEED_MODEL, "my-deployment-gateway")
    port_table.check("Dynamo with a gateway", of_graph(machine, "my-deployment"), callers)
    assert machine.get("networkpolicy", "my-deployment-frontend")


def test_the_demo(machine):
    machine.start("--engine=mock", verb="demo")
    machine.wait_printed("Ctrl-C stops everything")
    callers = probe(machine, SEED_MODEL, "my-deployment-gateway")
    found = listeners_of(processes_of(machine.pods("-l", "app!=store")))
    port_table.check("Dynamo with a gateway", found, replace(callers, has_keys=False), {8800: 8000})
    port_table.check("one machine", listeners_of([machine.process.pid]), callers)


def test_a_port_that_the_table_lacks_fails():
    with pytest.raises(AssertionError, match="does not know"):
        port_table.check("serve", {Listener("engine", "127.0.0.1", 28001)}, Probe("", "", {}))


@pytest.mark.usefixtures("vllm_runtime")
def test_serve(served):  # noqa: F811
    served.save("adapter")
    (served.folder / "keys.yaml").write_text(KEYS)
    served.serve("base", "--api-keys-file=keys.yaml")
    [gateway] = served.pods("-l", "nvidia.com/dynamo-component-type=gateway").values()
    callers = probe(served, "base", gateway["spec"]["serviceAccountName"], (served.folder / "adapter").as_uri())
    found = listeners_of(processes_of(served.pods()))
    port_table.check("serve", found, callers, {served.port: 8000})
    port_table.check("one machine", listeners_of([served.process.pid]), callers)
