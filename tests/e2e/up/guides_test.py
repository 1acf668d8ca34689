"""What the guides tell a new user to do with the plugin and the demo."""

import json

import pytest

from conftest import EXAMPLES, eventually


def test_a_directory_is_added_changed_and_deleted(plugin):
    plugin.dynamo("add", "from-directory", EXAMPLES / "adapters/pirate")
    before = plugin.dynamo("ask", "from-directory", "Hello").stdout
    plugin.dynamo("set", "from-directory", EXAMPLES / "adapters/robot", "--replicas=1")
    eventually(lambda: plugin.dynamo("ask", "from-directory", "Hello").stdout != before, "the new weights")
    plugin.dynamo("set", "from-directory", "--placement=All")
    assert json.loads(plugin.kubectl("get", "dynamomodel/from-directory", "-o", "json"))["spec"]["placement"] == {
        "policy": "All"
    }
    plugin.dynamo("delete", "from-directory")
    assert "from-directory" not in plugin.kubectl("get", "dynamomodel")


def test_the_plugin_acts_as_another_user(plugin):
    plugin.kubectl("create", "serviceaccount", "reader")
    plugin.kubectl("create", "role", "reader", "--verb=get,list,watch", "--resource=dynamomodels,pods")
    plugin.kubectl(
        "create", "rolebinding", "reader", "--role=reader", "--serviceaccount=dynamo-system:reader", "--group=readers"
    )
    token = plugin.kubectl("create", "token", "reader").strip()
    server = plugin.kubectl("config", "view", "-o", "jsonpath={.clusters[0].cluster.server}")
    alone = ["--server", server, "--insecure-skip-tls-verify", "--token", token, "-n", "dynamo-system"]
    for flags, variables in (
        (["--as=ann", "--as-group=readers"], {}),
        (["--token", token], {}),
        (alone, {"KUBECONFIG": "/none"}),
    ):
        assert "Qwen/Qwen3-0.6B" in plugin.dynamo("status", *flags, **variables).stdout
        refused = plugin.dynamo("add", "denied", "s3://b/k", *flags, status=1, **variables)
        assert "forbidden" in refused.stderr
        assert token not in refused.stderr
        assert "portforward" in plugin.dynamo("ask", "Qwen/Qwen3-0.6B", "Hello", *flags, status=1, **variables).stderr


@pytest.mark.costly
def test_the_demo_starts_whatever_an_earlier_run_left(machine):
    demo = [
        "demo",
        "--engine=mock",
        "--detach",
        f"--data-dir={machine.data}",
        f"--port={machine.port}",
        "--ready-timeout=2m",
    ]
    try:
        assert machine.dynamod(*demo).returncode == 0
        machine.dynamod("kubectl", "add", "typo", "s3://my-bucket/typo")
        machine.dynamod("kubectl", "add", "lost", "s3://my-bucket/my-lora", "--base=no/such", "--wait=false")
        machine.dynamod("kubectl", "set", "robot", "--digest", "sha256:" + "0" * 64, "--wait=false")
        [check] = [
            line
            for line in machine.dynamod("kubectl", "why", "typo").stdout.splitlines()
            if "dynamod check" in line and "$(" in line
        ]
        assert check.strip().startswith("kubectl exec ")
        machine.dynamod("down", "--data-dir", machine.data)

        again = machine.dynamod(*demo)
        assert again.returncode == 0, again.stdout + again.stderr
        warning = again.stdout.partition("models of earlier runs are not ready")[2]
        assert "dynamomodel/typo" in warning
        assert "dynamomodel/lost" in warning
    finally:
        machine.dynamod("down", "--data-dir", machine.data)
