"""Agents copy an adapter from each other, with real operator, gateway and agent processes and real tokens."""

import http.client
import json
from urllib.parse import quote

import pytest

from conftest import EXAMPLES, START_SECONDS, eventually
from harness.copying_fleet import CopyingFleet


@pytest.fixture(scope="module")
def fleet(tmp_path_factory):
    with CopyingFleet(tmp_path_factory.mktemp("copying"), EXAMPLES / "adapters" / "hello", workers=2) as made:
        yield made


def test_a_second_worker_loads_on_demand_while_the_store_is_down(fleet):
    fleet.declare("rare", "OnDemand")
    eventually(lambda: fleet.ask("rare"), "the first load")
    fleet.store.is_down = True
    try:
        eventually(lambda: len(fleet.burst("rare")) == fleet.workers, "answers from both workers")
    finally:
        fleet.store.is_down = False


def test_only_a_peer_gets_files_and_only_for_the_model_that_read_them(fleet):
    fleet.declare("own", "OnDemand")
    eventually(lambda: fleet.ask("own"), "the first load")
    holder = json.loads(fleet.kubectl("get", "pod", fleet.ask("own"), "--output=json"))
    model = json.loads(fleet.kubectl("get", "dynamomodel/own", "--output=json"))
    own = {"uid": model["metadata"]["uid"], "uri": "s3://b/own", "revision": model["status"]["accepted"]["revision"]}

    def token_of(account: str, audience: str = "dynamod.dev/peer") -> str:
        return fleet.kubectl("create", "token", account, f"--audience={audience}").strip()

    def status(token: str, query: dict, path: str = "/v1/files/adapter_config.json") -> int:
        connection = http.client.HTTPConnection(holder["status"]["podIP"], 9090, timeout=START_SECONDS)
        try:
            connection.request(
                "GET", path, headers={"x-dynamod-token": token, "x-dynamod-files": quote(json.dumps(query))}
            )
            return connection.getresponse().status
        finally:
            connection.close()

    peer = token_of(holder["spec"]["serviceAccountName"])
    assert status(peer, own) == 200
    assert status(peer, own | {"uid": "another-model"}) == 404
    assert status(peer, own | {"uri": "s3://b/other"}) == 404
    assert status(peer, own, "/v1/holdings") == 403
    assert status("", own) == 401
    assert status(token_of("fleet-gateway"), own) == 403
    assert status(token_of("fleet-gateway", f"dynamod.dev/agent/{holder['metadata']['namespace']}"), own) == 403
