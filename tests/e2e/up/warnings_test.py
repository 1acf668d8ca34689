"""A warning about an adapter's answers appears wherever "ready" does, and a healthy adapter gets none."""

import json
import os
import sys
import urllib.request

import pytest

from conftest import REPOSITORY
from harness import tiny_model
from harness.ports import free_port
from harness.process import Process
from serve_test import served  # noqa: F401 (a fixture)

BASE_TEMPLATE = "{% for m in messages %}<|im_start|>{{ m.role }}\n{{ m.content }}<|im_end|>{% endfor %}"
OWN_TEMPLATE = "{% for m in messages %}### Ticket: {{ m.content }}{% endfor %}### Label:"
PISSA = "ignores init_lora_weights"
TEMPLATE = "chat template differs"


def save(machine, name, seed, template=BASE_TEMPLATE, **settings):
    """Saves an adapter with its tokenizer's template, as a trainer does, and returns its path."""
    machine.save(name, seed)
    folder = machine.folder / name
    config = folder / "adapter_config.json"
    config.write_text(json.dumps(json.loads(config.read_text()) | settings))
    (folder / "chat_template.jinja").write_text(template)
    return str(folder)


def output(machine, *words):
    """What a command that succeeds prints, without its line breaks."""
    done = machine.dynamod(*words, "--data-dir", machine.data)
    assert done.returncode == 0, done.stdout + done.stderr
    return " ".join((done.stdout + done.stderr).split())


@pytest.fixture
def machine(served):  # noqa: F811
    tiny_model.write_model(served.folder / "base")
    (served.folder / "base/chat_template.jinja").write_text(BASE_TEMPLATE)
    return served


def test_every_command_shows_the_warnings_of_the_version_that_serves(machine):
    healthy = save(machine, "support", 1)
    pissa = save(machine, "pissa", 2, init_lora_weights="pissa")
    tickets = save(machine, "tickets", 3, OWN_TEMPLATE)
    views = (["list"], ["status"], ["why", "support"])
    machine.serve("base", healthy, "--engine=mock")
    assert "warning" not in (machine.printed() + "".join(output(machine, *view) for view in views)).lower()
    assert "rank 4, loaded on 1 of 1 workers ok digest sha256:" in output(machine, "why", "support")

    assert PISSA in output(machine, "set", "support", pissa)
    for view in views:
        assert PISSA in output(machine, *view), view
    assert "canary: its " + TEMPLATE in output(machine, "canary", "set", "support", tickets, "--weight=10")
    promoted = output(machine, "canary", "promote", "support")
    assert TEMPLATE in promoted
    assert PISSA not in promoted
    undone = output(machine, "rollout", "undo", "support")
    assert PISSA in undone
    assert TEMPLATE not in undone
    output(machine, "set", "support", healthy)
    assert "warning" not in "".join(output(machine, *view) for view in views).lower()


def test_a_model_that_no_worker_has_loaded_has_its_warning_too(machine):
    machine.serve("base", save(machine, "tickets", 1, OWN_TEMPLATE), "--engine=mock")
    assert "WARNING  tickets, rank 4" in machine.printed()
    pissa = save(machine, "pissa", 2, init_lora_weights="pissa")
    assert PISSA in output(machine, "add", "rare", pissa, "--placement=OnDemand")

    manifest = machine.folder / "model.yaml"
    spec = {
        "modelName": "applied",
        "baseModelName": "base",
        "modelType": "lora",
        "source": {"uri": "file://" + save(machine, "other", 3, OWN_TEMPLATE)},
        "placement": {"policy": "OnDemand"},
    }
    model = {"apiVersion": "nvidia.com/v1alpha1", "kind": "DynamoModel", "metadata": {"name": "applied"}}
    manifest.write_text(json.dumps(model | {"spec": spec}))
    assert TEMPLATE in output(machine, "apply", "-f", str(manifest))


def test_a_publishing_call_and_the_status_document_have_the_warning(machine):
    def publish(name, path):
        body = json.dumps({"lora_name": name, "lora_path": path}).encode()
        url = f"http://127.0.0.1:{machine.port}/v1/load_lora_adapter"
        with urllib.request.urlopen(urllib.request.Request(url, body, {"Content-Type": "application/json"})) as answer:
            return json.load(answer)

    healthy, pissa = save(machine, "run/1", 1), save(machine, "run/2", 2, init_lora_weights="pissa")
    machine.serve("base", save(machine, "support", 3), "--engine=mock", "--publish-from=run")
    [warning] = publish("policy", pissa)["warnings"]
    assert PISSA in warning

    status = json.loads(machine.dynamod("status", "-o", "json", "--data-dir", machine.data).stdout)
    models = {model["modelName"]: (model["rank"], model["warnings"]) for model in status["models"]}
    assert models == {"support": (4, []), "policy": (4, [warning])}
    assert [base["url"] for base in status["baseModels"]] == [f"http://127.0.0.1:{machine.port}/v1"]
    assert "warnings" not in publish("policy", healthy)


def test_check_compares_with_a_base_model_on_the_hub(machine, monkeypatch):
    (machine.folder / "hub/org").mkdir(parents=True)
    os.rename(machine.folder / "base", machine.folder / "hub/org/base")
    port = free_port()
    monkeypatch.setenv("HF_ENDPOINT", f"http://127.0.0.1:{port}")
    monkeypatch.setenv("HF_HOME", str(machine.folder / "hf"))
    monkeypatch.delenv("HF_HUB_OFFLINE", raising=False)
    healthy = save(machine, "support", 1, base_model_name_or_path="org/base")
    tickets = save(machine, "tickets", 2, OWN_TEMPLATE, base_model_name_or_path="org/base")
    command = [sys.executable, REPOSITORY / "tests/e2e/sources/hub.py", str(port), machine.folder / "hub"]
    hub = Process("hub", command, machine.folder / "hub.log")
    try:
        hub.wait_until(lambda: machine.dynamod("check", healthy, "--base=org/base").returncode == 0, 30, "the hub")
        assert "warning:" not in machine.dynamod("check", healthy, "--base=org/base").stdout
        assert TEMPLATE in machine.dynamod("check", tickets, "--base=hf://org/base").stdout
        missing = machine.dynamod("check", healthy, "--base=org/missing")
        assert missing.returncode == 1
        assert "org/missing is no directory, and cannot be read from the hub" in missing.stderr
    finally:
        hub.kill()
