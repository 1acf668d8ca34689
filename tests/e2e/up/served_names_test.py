"""`list` shows the name that works at its URL, and `ask` takes every name that the URL lists."""

import json
import urllib.request

import pytest
import yaml

from conftest import EXAMPLES, eventually
from plugin_fleet import BASE, WAIT


@pytest.mark.parametrize("has_gateway", [False, True])
def test_a_served_model_name_is_listed_and_asked(machine, has_gateway):
    graph = yaml.safe_load((EXAMPLES / "quickstart/my-deployment.yaml").read_text())
    for service in graph["spec"]["services"].values():
        if "modelRef" in service:
            service["extraPodSpec"]["mainContainer"]["args"] += ["--served-model-name", "chat"]
    if has_gateway:
        graph["metadata"]["annotations"] = {
            "dynamod.dev/gateway": "true",
            "dynamod.dev/gateway-args": f"--base-model={BASE} --drain-delay=0",
        }
    machine.start("--gpus=2", f"--image-map={EXAMPLES}/mock/images.yaml")
    machine.wait_printed("Ctrl-C stops everything")
    machine.apply(graph)
    for condition in ("Ready", "GatewayReady") if has_gateway else ("Ready",):
        machine.kubectl("wait", f"--for=condition={condition}", WAIT, "dgd/my-deployment")
    for name in ("chat", BASE):
        eventually(lambda name=name: "mock answer" in machine.dynamod("ask", name, "Hello").stdout, name)

    [listed] = json.loads(machine.dynamod("list", "-o", "json").stdout)["models"]
    assert listed["name"] == (BASE if has_gateway else "chat")
    with urllib.request.urlopen(listed["url"] + "/models", timeout=60) as answer:
        assert listed["name"] in [model["id"] for model in json.load(answer)["data"]]
