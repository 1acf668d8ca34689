"""Two gateways serve the adapters of a bucket by name, while its files change, it fails, and clients misbehave."""

import json
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest

from harness.copying_fleet import BASE
from harness.folder_fleet import ANY_KEY, FOLDER, WEIGHTS, FolderFleet, FolderStore, adapter_files, trained_files
from harness.mock_fleet import CHAT, chat
from harness.up import WAIT_SECONDS, lora

INTERVAL_SECONDS = 30
MISS_BURST, MISSES_PER_SECOND = 200, 20  # Each gateway allows a tenant this many.
TENANT_KEY = "key-of-the-tenant"
KEYS = {
    "version": 1,
    "keys": [ANY_KEY],
    "tenants": [{"name": "sales", "keys": [TENANT_KEY], "models": ["acme/sales/*"]}],
}


@pytest.fixture(scope="module")
def store():
    with FolderStore() as started:
        yield started


@pytest.fixture(scope="module")
def fleet(tmp_path_factory, store):
    directory = tmp_path_factory.mktemp("fleet")
    (directory / "keys").write_text(json.dumps(KEYS))
    with FolderFleet(directory, store.variables(), FOLDER, f"--api-keys-file={directory}/keys") as started:
        yield started


def eventually(fleet, condition, what):
    fleet.process.wait_until(condition, WAIT_SECONDS + 3 * INTERVAL_SECONDS, what)


def through_both(fleet, name):
    return {fleet.served(name, gateway) for gateway in (0, 1)}


def names_read(store, prefix):
    return {read.removeprefix(prefix).partition("/")[0] for read in store.reads if read.startswith(prefix)}


def test_a_hundred_simultaneous_first_requests_create_one_model(fleet, store):
    digest = store.put("acme/popular", adapter_files(1))
    together = threading.Barrier(100)

    def ask(number):
        together.wait()
        return fleet.served("acme/popular", number % 2)

    with ThreadPoolExecutor(100) as pool:
        assert Counter(pool.map(ask, range(100))) == {digest: 100}
    [model] = fleet.models("acme/popular")
    assert model["spec"]["placement"] == {"policy": "OnDemand"}
    assert model["spec"]["source"] == {
        "uri": "s3://loras/acme/popular",
        "interval": f"{INTERVAL_SECONDS}s",
        "within": ["s3://loras/acme/"],
    }


def test_a_missing_adapter_leaves_no_model_and_is_served_once_it_is_copied(fleet, store):
    assert through_both(fleet, "acme/late") == {"404"}
    assert fleet.models("acme/late") == []
    digest = store.put("acme/late", adapter_files(2))
    eventually(fleet, lambda: through_both(fleet, "acme/late") == {digest}, "the new adapter")


def test_a_name_stays_under_the_prefix(fleet, store):
    store.put("private/x", adapter_files(3))
    store.put("acme-2/x", adapter_files(3))
    for name in ("acme/../private/x", "acme/%2e%2e/private/x", "acme//private/x", "acme-2/x", "acme/", "acme/."):
        assert fleet.served(name) == "404", name
    assert [read for read in store.reads if "private" in read or "acme-2" in read] == []


def test_a_tenants_models_are_checked_before_any_read(fleet, store):
    own, other = store.put("acme/sales/emea", adapter_files(4)), store.put("acme/legal/emea", adapter_files(5))
    assert [fleet.served("acme/legal/emea", key=key) for key in (TENANT_KEY, "wrong")] == ["404", "401"]
    assert names_read(store, "acme/legal/") == set()
    assert fleet.served("acme/sales/emea", key=TENANT_KEY) == own
    assert [fleet.served("acme/legal/emea", key=key) for key in (ANY_KEY, TENANT_KEY)] == [other, "404"]


def test_a_bad_adapter_gives_its_cause(fleet, store):
    files = adapter_files(6)
    store.put("acme/cut", files | {WEIGHTS: files[WEIGHTS][:100]})
    answer = fleet.request("acme/cut")
    assert answer.status == 502
    assert "InvalidAdapter" in answer.json()["error"]["message"]
    assert b"s3://" not in answer.body


def test_a_declared_model_wins(fleet, store):
    in_folder, declared = store.put("acme/both", adapter_files(7)), store.put("other/both", adapter_files(8))
    assert fleet.served("acme/both") == in_folder
    fleet.apply(lora("both", BASE, "s3://loras/other/both", modelName="acme/both"))
    eventually(fleet, lambda: through_both(fleet, "acme/both") == {declared}, "the declared weights")
    eventually(fleet, lambda: len(fleet.models("acme/both")) == 1, "the end of the folder's model")
    fleet.kubectl("delete", "dynamomodel", "both")
    eventually(fleet, lambda: through_both(fleet, "acme/both") == {in_folder}, "the folder's weights")


def test_a_store_that_is_down_gives_503_and_loaded_adapters_go_on(fleet, store):
    loaded, unused = store.put("acme/loaded", adapter_files(9)), store.put("acme/unused", adapter_files(10))
    assert fleet.served("acme/loaded") == loaded
    store.is_down = True
    try:
        answer = fleet.request("acme/unused")
        assert (answer.status, "Retry-After" in answer.headers) == (503, True)
        assert through_both(fleet, "acme/loaded") == {loaded}
        assert fleet.models("acme/unused") == []
    finally:
        store.is_down = False
    eventually(fleet, lambda: through_both(fleet, "acme/unused") == {unused}, "the store's return")


def test_new_files_roll_out_bad_ones_do_not_and_deleted_ones_stop_answering(fleet, store):
    names = "acme/retrained", "acme/damaged", "acme/deleted"
    old = {name: store.put(name, adapter_files(20 + number)) for number, name in enumerate(names)}
    assert {name: fleet.served(name) for name in names} == old
    new = store.put("acme/retrained", trained_files(30))
    store.put("acme/damaged", {WEIGHTS: b"these are no weights"})
    store.remove("acme/deleted")

    def has_settled():
        retrained, damaged, deleted = (through_both(fleet, name) for name in names)
        assert retrained <= {old["acme/retrained"], new}
        assert damaged == {old["acme/damaged"]}
        assert deleted <= {old["acme/deleted"], "404"}
        time.sleep(0.5)
        return (retrained, deleted) == ({new}, {"404"}) and "InvalidAdapter" in str(fleet.models("acme/damaged"))

    eventually(fleet, has_settled, "the three changes")
    assert "SourceGone" in str(fleet.models("acme/deleted"))
    store.put("acme/deleted", adapter_files(22))
    eventually(fleet, lambda: through_both(fleet, "acme/deleted") == {old["acme/deleted"]}, "the restored adapter")


def test_a_flood_of_wrong_names_reads_little_writes_nothing_and_fails_no_other_request(fleet, store):
    healthy = store.put("acme/healthy", adapter_files(40))
    assert fleet.served("acme/healthy") == healthy
    models = {model["metadata"]["uid"] for model in fleet.get("dynamomodels")["items"]}

    def flood(client):
        statuses = Counter()
        with closing(fleet.connect(client % 2)) as connection:
            for number in range(1000):
                body = json.dumps(chat(f"acme/wrong/{client}-{number}"))
                connection.request("POST", CHAT, body, {"Authorization": f"Bearer {ANY_KEY}"})
                response = connection.getresponse()
                response.read()
                statuses[response.status] += 1
        return statuses

    began, first_requests = time.monotonic(), 0
    with ThreadPoolExecutor(8) as pool:
        floods = [pool.submit(flood, client) for client in range(8)]
        while first_requests == 0 or not all(one.done() for one in floods):
            assert through_both(fleet, "acme/healthy") == {healthy}
            name = f"acme/during/{first_requests}"
            digest = store.put(name, adapter_files(100 + first_requests))
            assert fleet.served(name, first_requests % 2) == digest
            first_requests += 1
    seconds, statuses = time.monotonic() - began, sum((one.result() for one in floods), Counter())
    looked_up = len(names_read(store, "acme/wrong/"))
    print(f"{statuses} in {seconds:.1f} s; {looked_up} were looked up, beside {first_requests} first requests")
    assert set(statuses) <= {404, 429}
    assert 0 < looked_up <= 2 * (MISS_BURST + MISSES_PER_SECOND * seconds)
    created = [model for model in fleet.get("dynamomodels")["items"] if model["metadata"]["uid"] not in models]
    assert sorted(model["spec"]["modelName"] for model in created) == sorted(
        f"acme/during/{number}" for number in range(first_requests)
    )


def test_a_quiet_models_next_request_gets_the_new_files_the_last_good_ones_or_404(fleet, store):
    names = [f"acme/quiet/{fate}" for fate in ("retrained", "damaged", "deleted")]
    digests = {name: store.put(name, trained_files(50 + number)) for number, name in enumerate(names)}
    assert {name: fleet.served(name) for name in digests} == digests
    # New gateways know only the stored time of the last use, which can then be set back.
    old = fleet.pods("gateway")
    fleet.kubectl("delete", *old)
    fleet.kubectl("rollout", "status", "deployment/fleet-gateway")
    fleet.kubectl("wait", "--for=condition=Ready", f"--timeout={WAIT_SECONDS}s", *fleet.pods("gateway"))
    fleet.gateways = fleet.addresses("gateway")
    objects = [fleet.models(name)[0]["metadata"]["name"] for name in names]
    fleet.kubectl("annotate", "--overwrite", "dynamomodel", *objects, "dynamod.dev/used-at=2020-01-01T00:00:00Z")

    retrained, damaged, deleted = names
    new = store.put(retrained, trained_files(60), age_seconds=3600)
    store.put(damaged, {WEIGHTS: b"these are no weights"}, age_seconds=3600)
    store.remove(deleted)
    for name, wanted in {retrained: new, damaged: digests[damaged], deleted: "404"}.items():
        assert through_both(fleet, name) == {wanted}, name
