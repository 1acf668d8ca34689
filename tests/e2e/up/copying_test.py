"""Agents copy an adapter from each other, with real operator, gateway and agent processes and real tokens."""

import http.client
import json
import time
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


def test_holders_that_stop_together_wait_until_another_worker_has_their_files(tmp_path):
    with CopyingFleet(tmp_path, EXAMPLES / "adapters" / "hello", workers=2) as fleet:
        fleet.declare("rare", "OnDemand")
        eventually(lambda: fleet.ask("rare"), "the first load")
        digest = fleet.post("rare").headers["x-dynamod-digest"]
        eventually(lambda: digest in fleet.status("rare"), "its digest in the status")
        eventually(lambda: len(fleet.burst("rare")) == fleet.workers, "a copy on both workers")
        holders = fleet.pods("worker")
        fleet.store.others["rare"], _ = fleet.store.new_version()
        patch = [{"op": "replace", "path": "/spec/components/0/replicas", "value": 3}]
        fleet.kubectl("patch", "dgd/fleet", "--type=json", f"--patch={json.dumps(patch)}")
        # Once it holds a model of all workers, the operator is in contact with it.
        fleet.declare("common", "All")
        eventually(lambda: json.loads(fleet.status("common")).get("readyEndpoints") == 3, "a third worker")

        # A worker asks the source before it copies from a peer, so this makes the copy outlast an idle pod's stop.
        fleet.store.answers.clear()
        fleet.kubectl("delete", "--wait=false", *holders)
        time.sleep(4)
        fleet.store.answers.set()
        eventually(lambda: not set(holders) & set(fleet.pods("worker")), "the end of both holders")
        answer = fleet.post("rare")
        assert (answer.status, answer.headers.get("x-dynamod-digest")) == (200, digest)
