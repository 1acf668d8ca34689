"""`kubectl dynamo doctor` on one machine, and its support bundle."""

import json
import stat
import tarfile

from conftest import eventually
from harness.paths import REPOSITORY
from plugin_fleet import WAIT
from private_store import private_store


def verdicts(output: str) -> dict[str, str]:
    return {finding["check"]: finding["verdict"] for finding in json.loads(output)["findings"]}


def test_doctor_passes_on_one_machine(plugin):
    output = plugin.dynamo("doctor", "-o", "json").stdout
    checks = ["API server", "CRDs", "operator", "admission", "your permissions", "workers", "gateways", "platform"]
    assert verdicts(output) == dict.fromkeys(checks, "OK")
    assert f"at https://127.0.0.1:{plugin.port}" in output
    assert "2 in namespace dynamo-system, ready and answering" in output


def test_doctor_prints_the_grant_that_a_user_lacks(plugin):
    kubeconfig = plugin.user("doctor", {"apiGroups": [""], "resources": ["pods"], "verbs": ["list"]})
    output = plugin.dynamo("doctor", "-o", "json", KUBECONFIG=kubeconfig).stdout
    assert verdicts(output)["CRDs"] == verdicts(output)["workers"] == "Unknown"
    [lacking] = [finding for finding in json.loads(output)["findings"] if finding["verdict"] == "Warning"]
    granted = plugin.shell(" && ".join(lacking["fix"]))
    assert granted.returncode == 0, granted.stderr
    after = verdicts(plugin.dynamo("doctor", "-o", "json", KUBECONFIG=kubeconfig).stdout)
    assert after["your permissions"] == after["workers"] == "OK"


def test_the_bundle_has_no_planted_secret(plugin, tmp_path):
    in_namespace = "-n", "bundle"
    plugin.kubectl("create", "namespace", "bundle")
    plugin.kubectl("create", "secret", "generic", "keys", *in_namespace, "--from-literal=HF_TOKEN=planted-in-a-secret")
    script = (
        'echo "started with $SETTING and token=$HF_TOKEN, $0"; exec dynamod agent --engine=mock --cache-dir=adapters'
    )
    agent = {
        "name": "dynamod-agent",
        "image": "dynamod",
        "command": ["sh", "-c", script + " # planted-in-a-script", "--api-key=planted-in-args"],
        "env": [{"name": "SETTING", "value": "planted-in-a-variable"}],
        "envFrom": [{"secretRef": {"name": "keys"}}],
        "readinessProbe": {"httpGet": {"path": "/health", "port": 9090}, "periodSeconds": 1},
    }
    labels = {"nvidia.com/dynamo-base-model-hash": "fb68f5a6"}
    metadata = {"name": "w", "namespace": "bundle", "labels": labels, "annotations": {"note": "planted-in-a-note"}}
    spec = {"terminationGracePeriodSeconds": 1, "containers": [agent]}
    plugin.apply({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})
    with private_store() as store:
        host = store.removeprefix("http://")
        for version in ("old", "new"):
            plugin.add_model("private", f"http://me:planted-{version}@{host}/{version}?sig=planted-query", "bundle")
            observed = f"--for=jsonpath={{.status.observedGeneration}}={1 + (version == 'new')}"
            plugin.kubectl("wait", *in_namespace, "dm/private", observed, WAIT)
        plugin.add_model("public", (REPOSITORY / "examples/adapters/hello").as_uri(), "bundle")
        plugin.wait_ready("public", "bundle")
        eventually(
            lambda: "planted-old" in plugin.kubectl("get", "controllerrevisions", *in_namespace, "-o=json"), "history"
        )
        eventually(lambda: "EndpointsReady" in plugin.kubectl("get", "events", *in_namespace), "the model's event")
        assert "planted-in-a-secret" in plugin.kubectl("logs", "w", *in_namespace)
        path = tmp_path / "support.tar.gz"
        assert f"Wrote {path}" in plugin.dynamo("doctor", *in_namespace, "--bundle", path).stderr
        plugin.kubectl("delete", "namespace", "bundle", WAIT)

    assert stat.S_IMODE(path.stat().st_mode) == 0o600
    with tarfile.open(path) as bundle:
        files = {one.name.removeprefix("dynamod-bundle/"): bundle.extractfile(one).read().decode() for one in bundle}
    assert [(name, line) for name, text in files.items() for line in text.splitlines() if "planted" in line] == []
    assert "started with *** and token=***" in files["logs/bundle/w/dynamod-agent.log"]
    assert "dynamod_agent_ready 1" in files["metrics/bundle/w/dynamod-agent.txt"]
    assert f"uri: http://***@{host}/new?***" in files["objects/dynamomodels.yaml"].replace('"', "")
    assert f"***@{host}/old" in files["objects/controllerrevisions.yaml"]
    assert "EndpointsReady" in files["objects/events.yaml"]
    assert any("Successfully reconciled" in text for name, text in files.items() if name.endswith("/manager.log"))
    assert {"report.txt", "versions.yaml", "objects/pods.yaml"} <= files.keys()
