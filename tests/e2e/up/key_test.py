"""`kubectl dynamo key`, on a real gateway's Secret and on a file."""

import base64
import json
import re
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from conftest import eventually
from plugin_fleet import BASE, FLEET, WAIT, PluginFleet

IN_KEYED = ("-n", "keyed")


@pytest.fixture
def keyed(plugin: PluginFleet) -> Iterator[PluginFleet]:
    """A namespace with a graph whose gateway waits for the Secret `clients`."""
    plugin.kubectl("create", "namespace", "keyed")
    assert "gateway-api-keys-secret" in plugin.dynamo("key", "create", "acme", *IN_KEYED, status=1).stderr
    graph = json.loads(plugin.kubectl("create", "--dry-run=client", "-o", "json", "-f", FLEET, *IN_KEYED))
    graph["metadata"]["annotations"]["dynamod.dev/gateway-api-keys-secret"] = "clients"
    graph["metadata"]["annotations"]["dynamod.dev/gateway-args"] = "--drain-delay=0"
    graph["spec"]["components"][0]["replicas"] = 1
    plugin.apply(graph)
    yield plugin
    plugin.kubectl("delete", "namespace", "keyed", "--wait=false")


def test_a_key_works_from_its_creation_until_it_is_revoked(keyed: PluginFleet) -> None:
    def is_accepted(key: str) -> bool:
        return keyed.shell(f"kubectl dynamo ask {BASE} Hi -n keyed", DYNAMOD_API_KEY=key).returncode == 0

    def is_measured() -> bool:
        tenants = json.loads(keyed.dynamo("top", "-o", "json", *IN_KEYED).stdout)["tenants"]
        return any(
            each["name"] == "acme" and each["tokens"]["outputPerSecond"] and not each["isModel"] for each in tenants
        )

    created = keyed.dynamo("key", "create", "acme", "--model", "Qwen/*", "--weight", 2, *IN_KEYED)
    assert re.fullmatch(r"sk-[0-9a-f]{64}\n", created.stdout)
    first, second = created.stdout.strip(), keyed.dynamo("key", "create", "acme", *IN_KEYED).stdout.strip()
    assert keyed.dynamo("key", "create", "acme", "--weight", 3, *IN_KEYED, status=1).stdout == ""
    stored = base64.b64decode(keyed.kubectl("get", "secret/clients", "-o", "jsonpath={.data.keys}", *IN_KEYED))
    listed = keyed.dynamo("key", "list", "-o", "json", *IN_KEYED).stdout
    assert first[3:] not in created.stderr + stored.decode() + listed
    rows = json.loads(listed)["keys"]
    assert [(row["tenant"], row["models"], row["weight"]) for row in rows] == [("acme", ["Qwen/*"], 2)] * 2

    keyed.kubectl("wait", "dgd/my-fleet", "--for=condition=GatewayReady", WAIT, *IN_KEYED)
    eventually(lambda: is_accepted(first) and is_accepted(second), "both keys accepted")
    keyed.dynamo("key", "revoke", rows[0]["id"], *IN_KEYED)
    # A new pod has the change at once; a running one must wait for the node's next update of its volumes.
    keyed.kubectl("delete", "pods", "-l", "nvidia.com/dynamo-component-type=gateway", *IN_KEYED)
    eventually(lambda: is_accepted(second), "the new gateway")
    assert not is_accepted(first)
    with ThreadPoolExecutor(1) as pool:
        measured = pool.submit(eventually, is_measured, "the tenant in top")
        while not measured.done():
            assert is_accepted(second)
        measured.result()
    assert "no key is left" in keyed.dynamo("key", "revoke", "--tenant", "acme", *IN_KEYED).stderr


def test_concurrent_commands_lose_no_key_of_a_file(plugin: PluginFleet, tmp_path: Path) -> None:
    def key(*words: str) -> str:
        return plugin.dynamo("key", *words, "--file", tmp_path / "keys", KUBECONFIG="/nonexistent").stdout

    with ThreadPoolExecutor(6) as pool:
        keys = set(pool.map(lambda name: key("create", name), "aaabcd"))
    assert len(keys) == len(json.loads(key("list", "-o", "json"))["keys"]) == 6
