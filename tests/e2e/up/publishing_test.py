"""Trainers publish through two gateways of a graph. tests/e2e/trainers has TRL's client and real vLLM."""

import http.client
import json
import os
import shutil
import signal
import threading
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from conftest import START_SECONDS, eventually
from harness.copying_fleet import BASE
from harness.mock_fleet import chat
from harness.publishing_fleet import HELLO, TRAINER_PORT, PublishingFleet, digest_of, save
from harness.up import lora


class Redirects(BaseHTTPRequestHandler):
    """Sends every request for /acme/ to /other/."""

    def do_GET(self):
        self.server.seen.append(self.path)
        self.send_response(302)
        self.send_header("Location", self.path.replace("/acme/", "/other/"))
        self.send_header("Content-Length", "0")
        self.end_headers()

    do_HEAD = do_GET  # noqa: N815 (the library's name)

    def log_message(self, *_):
        pass


@pytest.fixture(scope="module")
def web():
    with ThreadingHTTPServer(("127.0.0.1", 0), Redirects) as server:
        server.seen, server.url = [], f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture(scope="module")
def fleet(tmp_path_factory, web):
    folder = tmp_path_factory.mktemp("publishing")
    run = folder / "run"
    acme = {"models": ["acme/*"], "from": [f"{run}/acme", f"{web.url}/acme"], "maxModels": 3}
    tenants = [
        {"name": "trainer", "keys": ["t"], "publish": {"models": ["*"], "from": [str(run), "s3://b"]}},
        {"name": "acme", "keys": ["a"], "models": [BASE], "publish": acme},
        {"name": "reader", "keys": ["r"]},
    ]
    (folder / "keys.yaml").write_text(json.dumps({"version": 1, "tenants": tenants}))
    flags = [f"--api-keys-file={folder}/keys.yaml", "--trainer-tenant=trainer", f"--publish-from={web.url}"]
    flags.append("--publish-from=/mnt/bucket=s3://b")
    with PublishingFleet(folder, 3, *flags, agent_flags=("--allow-address=127.0.0.1/32",)) as made:
        yield made


def code(answer):
    return answer.status, answer.json()["error"]["code"]


def test_a_version_outlives_its_files_and_one_worker(fleet):
    digest = save(fleet.run / "lasting", 1)
    assert fleet.load("lasting", fleet.run / "lasting").json()["digest"] == digest
    assert [fleet.served("lasting", gateway) for gateway in (1, 0)] == [digest] * 2
    shutil.rmtree(fleet.run / "lasting")
    eventually(lambda: len(fleet.keepers("lasting")) == 2, "the status")
    for _ in range(2):
        lost = fleet.keepers("lasting")[0]
        fleet.kill(lost)
        assert [fleet.served("lasting", gateway) for gateway in (0, 1)] == [digest] * 2
        eventually(lambda lost=lost: len(set(fleet.keepers("lasting")) - {lost}) == 2, "a new second copy")

    # Other files at that path must not stand in when every copy is lost.
    fleet.wait_for_workers()
    save(fleet.run / "lasting", 2)
    with fleet.hanging(*(name.removeprefix("pod/") for name in fleet.pods("worker"))):
        pass  # so that no replacement can copy from a worker that is deleted a moment later
    assert fleet.served("lasting") in {"502", "503"}
    assert fleet.load("lasting", fleet.run / "lasting").status == 200
    assert fleet.served("lasting") == digest_of(fleet.run / "lasting")


def test_one_name_and_one_path_take_step_after_step(fleet):
    path = fleet.run / "policy"
    for step in range(6):
        digest = save(path, step)
        for file in path.iterdir():
            os.utime(file, (0, 0))  # as an archive with fixed times leaves them
        assert fleet.load("policy", path, step % 2).status == 200
        assert [fleet.served("policy", gateway) for gateway in (1 - step % 2, step % 2)] == [digest] * 2
    with ThreadPoolExecutor(4) as pool:
        assert {answer.status for answer in pool.map(lambda n: fleet.load("policy", path, n % 2), range(4))} == {200}
    assert fleet.models()["policy"]["metadata"]["generation"] == 6
    assert fleet.served("policy", x_dynamod_require_digest="sha256:" + "0" * 64) == "409"

    os.truncate(path / "adapter_model.safetensors", 100)
    assert code(fleet.load("policy", path)) == (400, "InvalidAdapter")
    assert fleet.served("policy") == digest
    assert len(fleet.disks_with(digest)) >= 2
    assert fleet.unload("policy").status == 200
    assert fleet.served("policy") == "404"
    eventually(lambda: not fleet.disks_with(digest), "caches without the unloaded files")
    assert fleet.unload("policy").status == 404
    digest = save(path, 9)
    assert fleet.load("policy", path).status == 200
    assert fleet.served("policy") == digest


def test_a_gateway_that_lags_does_not_answer_with_the_replaced_weights(fleet):
    path = fleet.run / "lagging"
    old = save(path, 1)
    assert fleet.load("lagging", path).status == 200
    assert fleet.served("lagging", 1) == old
    new = save(path, 2)
    lagging = fleet.process_of(fleet.pods("gateway")[1].removeprefix("pod/"), "gateway")
    connection = http.client.HTTPConnection(fleet.gateways[1], TRAINER_PORT, timeout=START_SECONDS)
    os.kill(lagging, signal.SIGSTOP)
    try:
        assert fleet.load("lagging", path).status == 200
        # The request reaches the gateway together with the news of the version.
        connection.request("POST", "/v1/chat/completions", json.dumps(chat("lagging", max_tokens=1)))
    finally:
        os.kill(lagging, signal.SIGCONT)
    assert connection.getresponse().headers["x-dynamod-digest"] == new
    assert fleet.dynamod("kubectl", "rollout", "undo", "lagging").returncode == 0
    eventually(lambda: [fleet.served("lagging", gateway) for gateway in (0, 1)] == [old] * 2, "the rollback")
    assert fleet.unload("lagging").status == 200


def test_a_version_gets_its_second_copy_when_a_second_worker_comes(tmp_path):
    with PublishingFleet(tmp_path, 1) as small:
        digest = save(small.run / "step", 1)
        assert small.load("policy", small.run / "step").status == 200
        shutil.rmtree(small.run / "step")
        lazy = save(small.run / "lazy", 2)
        added = small.dynamod("kubectl", "add", "lazy", small.run / "lazy", "--placement=OnDemand")
        assert (added.returncode, small.served("lazy")) == (0, lazy), added.stderr
        save(small.run / "lazy", 3)
        small.kubectl("wait", "--for=condition=Ready", "dynamomodels", "--all", f"--timeout={START_SECONDS}s")
        [first] = small.keepers("policy")
        scale = [{"op": "replace", "path": "/spec/components/0/replicas", "value": 2}]
        small.kubectl("patch", "dgd/fleet", "--type=json", "--patch", json.dumps(scale))
        eventually(lambda: len(small.keepers("policy")) == 2, "the second copy")
        eventually(lambda: len(small.disks_with(lazy)) == 2, "the second copy of a model that keeps none loaded")
        small.kill(first)
        assert (small.served("policy"), small.served("lazy")) == (digest, lazy)


def test_a_call_does_not_wait_for_a_holder_that_hangs(fleet):
    save(fleet.run / "hung", 1)
    assert fleet.load("hung", fleet.run / "hung").status == 200
    eventually(lambda: len(fleet.keepers("hung")) == 2, "the status")
    digest = save(fleet.run / "hung", 2)
    holder = fleet.keepers("hung")[0]
    with fleet.hanging(holder):
        assert fleet.load("hung", fleet.run / "hung").status == 200
        assert fleet.served("hung") == digest
        assert fleet.unload("hung").status == 200
        assert fleet.load("hung", fleet.run / "hung").status == 200
        assert fleet.served("hung") == digest
        assert fleet.get("pod", holder)["status"]["containerStatuses"][0]["restartCount"] == 0


def test_a_mapped_directory_is_read_from_its_bucket(fleet):
    assert fleet.load("mapped", "/mnt/bucket/step-1/").json()["digest"] == digest_of(HELLO)
    assert fleet.models()["mapped"]["spec"]["source"]["uri"] == "s3://b/step-1"
    assert fleet.served("mapped") == digest_of(HELLO)


def test_a_tenant_stays_within_its_names_and_prefixes(fleet, web):
    own, other = fleet.run / "acme", fleet.run / "acme-2"
    digest = save(own / "good", 1)
    save(other, 2)
    (own / "link").symlink_to(other)
    save(own / "half", 3)
    (own / "half/adapter_config.json").unlink()
    (own / "half/adapter_config.json").symlink_to(other / "adapter_config.json")
    (own / "dangling").symlink_to(fleet.run / "nothing")
    for path in (other, own / "../acme-2", "/mnt/bucket/x", "s3://b/x", f"{web.url}/other/a.tar"):
        assert code(fleet.load("acme/x", path, key="a")) == (403, "publishing_not_allowed")
    paths = own / "link", own / "half", own / "dangling", f"{web.url}/acme/a.tar"
    refusals = [fleet.load("acme/x", path, key="a") for path in paths]
    assert [code(answer) for answer in refusals] == [(403, "SourceDenied")] * 4
    assert len({answer.body for answer in refusals}) == 1
    assert {path.split("/")[1] for path in web.seen} == {"acme"}
    assert fleet.load("other/x", own / "good", key="a").status == 403
    assert fleet.load("acme/x", own / "good", key="r").status == 403
    assert fleet.load("acme/x", own / "good", key="wrong").status == 401
    assert fleet.load("acme/x", own / "good", key="a", origin="https://example.com").status == 403
    assert "acme/x" not in fleet.models()

    assert fleet.load("acme/theirs", other).status == 200
    fleet.apply(lora("declared", BASE, f"file://{other}", modelName="acme/declared"))
    eventually(lambda: fleet.served("acme/declared") == digest_of(other), "the declared model")
    for name in ("acme/theirs", "acme/declared"):
        assert code(fleet.load(name, own / "good", key="a")) == (409, "name_taken")
        assert fleet.unload(name, key="a").body.replace(name.encode(), b"no") == fleet.unload("no", key="a").body
        assert (fleet.served(name, key="a"), fleet.served(name)) == ("404", digest_of(other))
    assert code(fleet.load(BASE, other)) == (409, "name_taken")

    assert [fleet.load(f"acme/{n}", own / "good", key="a").status for n in range(4)] == [200, 200, 200, 429]
    assert fleet.served("acme/0", 1, key="a") == digest
    assert fleet.unload("acme/0", key="a").status == 200
    assert fleet.load("acme/3", own / "good", key="a").status == 200


def test_a_new_tenant_does_not_inherit_the_models_of_a_deleted_one_of_its_name(fleet):
    file = fleet.folder / "keys.yaml"
    keys = json.loads(file.read_text())

    def give_name_to(key):
        rights = {"models": ["reused/*"], "from": [str(fleet.run)]}
        tenant = {"name": "reused", "id": key, "keys": [key], "models": [BASE], "publish": rights}
        file.with_suffix(".new").write_text(json.dumps(keys | {"tenants": [*keys["tenants"], tenant]}))
        file.with_suffix(".new").replace(file)
        eventually(lambda: fleet.served("none", key=key) == "404", "the new key")

    digest = save(fleet.run / "reused", 1)
    give_name_to("first")
    assert fleet.load("reused/x", fleet.run / "reused", key="first").status == 200
    assert fleet.served("reused/x", key="first") == digest
    give_name_to("second")
    assert fleet.served("reused/x", key="second") == "404"
    assert code(fleet.load("reused/x", fleet.run / "reused", key="second")) == (409, "name_taken")
    assert fleet.unload("reused/x", key="second").status == 404
    assert fleet.served("reused/x") == digest


def test_the_prefix_also_binds_the_operators_loads(fleet):
    save(fleet.run / "outside", 1)
    (fleet.run / "inside").mkdir()
    (fleet.run / "inside/link").symlink_to(fleet.run / "outside")
    source = {"uri": f"file://{fleet.run}/inside/link", "within": [f"file://{fleet.run}/inside"]}
    fleet.apply(lora("confined", BASE, "", source=source))
    eventually(lambda: "SourceDenied" in fleet.status("confined"), "the refusal")
    assert fleet.served("confined") == "502"


def test_only_a_gateway_with_the_flag_may_write(machine):
    (machine.folder / "graphs").mkdir()
    for name, flags in (("plain", ""), ("open", "--publish-from=/run"), ("folder", "--adapters-from=a/=/run")):
        main = {"name": "main", "image": "dynamod", "args": ["agent", "--engine=mock"]}
        worker = {"name": "Worker", "type": "worker", "replicas": 0, "modelRef": {"name": name}}
        annotations = {"dynamod.dev/gateway": "true", "dynamod.dev/gateway-args": flags}
        graph = {
            "apiVersion": "nvidia.com/v1beta1",
            "kind": "DynamoGraphDeployment",
            "metadata": {"name": name, "annotations": annotations},
            "spec": {"components": [worker | {"podTemplate": {"spec": {"containers": [main]}}}]},
        }
        (machine.folder / f"graphs/{name}.json").write_text(json.dumps(graph))
    machine.start("-f", "graphs")

    def verbs(name):
        role = machine.kubectl("get", "role", f"{name}-gateway-role", "--ignore-not-found", "-o=json")
        return {verb for rule in json.loads(role or "{}").get("rules", []) for verb in rule["verbs"]}

    eventually(lambda: verbs("plain") and verbs("open") and verbs("folder"), "the roles")
    assert verbs("plain") == {"list", "watch"}
    assert {"create", "patch", "delete"} <= verbs("open") == verbs("folder")
    machine.kubectl("annotate", "dgd", "open", "dynamod.dev/gateway-args-")
    eventually(lambda: verbs("open") == {"list", "watch"}, "the role without the flag")


@pytest.mark.parametrize("policy", ["All", "Replicas", "OnDemand"])
def test_set_reads_an_overwritten_path_again(fleet, policy):
    name = f"again-{policy.lower()}"
    path = fleet.run / name
    save(path, 0)
    assert fleet.dynamod("kubectl", "add", name, path, "--placement", policy).returncode == 0
    for step in (1, 2):
        digest = save(path, step)
        done = fleet.dynamod("kubectl", "set", name, path)
        assert done.returncode == 0, done.stderr
        assert fleet.served(name, x_dynamod_require_digest=digest) == digest
    os.truncate(path / "adapter_model.safetensors", 100)
    done = fleet.dynamod("kubectl", "set", name, path)
    assert (done.returncode, "InvalidAdapter" in done.stderr) == (1, True), done.stdout + done.stderr
    assert fleet.served(name) == digest
