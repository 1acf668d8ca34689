"""`dynamod apply`: what it changes, what it says while it waits, and its exit status."""

import json

import pytest
import yaml

from conftest import EXAMPLES
from harness import apply_orders
from harness.up import lora
from plugin_fleet import BASE, FLEET

SUPPORT = lora("support", BASE, (EXAMPLES / "adapters/pirate").as_uri())


@pytest.fixture
def started(machine):
    machine.start("--gpus=2", f"--image-map={EXAMPLES}/mock/images.yaml")
    machine.wait_printed("Ctrl-C stops everything")
    return machine


def apply(machine, *objects, status=0):
    done = machine.dynamod("apply", "-f", "-", stdin="\n".join(map(json.dumps, objects)))
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout + done.stderr


@pytest.mark.costly
def test_apply_means_what_kubectl_means_in_any_order(started):
    apply_orders.ApplyOrders(started.kubeconfig).check()


def test_apply_goes_on_after_a_refusal_and_can_run_dry(started):
    apply_orders.check_refusals(started.kubeconfig)


def test_a_crashing_worker_ends_the_wait_and_its_correction_is_awaited(started):
    graph = yaml.safe_load(FLEET.read_text())
    graph["metadata"]["annotations"]["dynamod.dev/gateway-args"] = "--hold-limt=1m"
    graph["spec"]["components"][0]["podTemplate"]["spec"]["containers"][0]["args"][1] = "--engine=mokc"
    printed = apply(started, graph, SUPPORT, status=1)
    assert "did you mean --hold-limit?" in printed
    assert "mokc" in printed.partition("dynamomodel/support is not ready.")[2], printed

    assert "dynamomodel/support is ready" in apply(started, yaml.safe_load(FLEET.read_text()), SUPPORT)
    listed = json.loads(started.dynamod("list", "-o", "json").stdout)["models"]
    assert [(model["name"], model["serves"]) for model in listed][1:] == [("support", True)]


def test_only_a_namespace_without_workers_excuses_a_model(started):
    assert "dynamomodel/support is not ready" in apply(started, SUPPORT)
    graph = yaml.safe_load((EXAMPLES / "quickstart/my-deployment.yaml").read_text())
    for component in graph["spec"]["services"].values():
        component.pop("modelRef", None)
    assert "dynamomodel/support is not ready" in apply(started, graph, SUPPORT, status=1)


def test_a_kustomization_is_to_be_piped_into_the_same_command(started):
    kustomization = {"apiVersion": "kustomize.config.k8s.io/v1beta1", "kind": "Kustomization"}
    assert "| dynamod apply -f -" in apply(started, kustomization, status=1)
