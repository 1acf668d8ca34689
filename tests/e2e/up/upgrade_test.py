"""This build opens what earlier releases wrote to disk. make-upgrade-fixtures records the fixtures."""

import contextlib
import hashlib
import json
import os
import shutil
import subprocess
import tarfile
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest
import yaml

import stored_download
import stored_fleet
import stored_generation
import stored_idle
import stored_pause
import stored_state
from conftest import START_SECONDS, eventually
from harness.folder_fleet import FolderStore, adapter_files, files_digest, outcome
from harness.mock_fleet import CHAT, chat
from harness.paths import DYNAMOD, REPOSITORY
from harness.ports import free_port
from harness.publishing_fleet import UNLOAD
from harness.workers import call
from listing_engine import listing_engine
from stored_state import ADAPTER, FIXTURES, SOURCE, Programs, auth_flags, http, kubectl, listed_adapters

RELEASES = ["f94cd18", "c286421", "0dfa4170", "7345901e", "3e5fac71", "8eefb9a6"]
since_c286421 = pytest.mark.parametrize("state", RELEASES[1:], indirect=True)
since_0dfa4170 = pytest.mark.parametrize("state", RELEASES[2:], indirect=True)
since_7345901e = pytest.mark.parametrize("state", RELEASES[3:], indirect=True)
since_3e5fac71 = pytest.mark.parametrize("state", RELEASES[4:], indirect=True)
since_8eefb9a6 = pytest.mark.parametrize("state", RELEASES[5:], indirect=True)
LOAD = "POST /v1/load_lora_adapter"


@pytest.fixture(params=RELEASES)
def state(request, tmp_path):
    with tarfile.open(FIXTURES / f"{request.param}.tar.xz") as archive:
        archive.extraction_filter = lambda member, _: member
        archive.extractall(tmp_path / "state")
    return tmp_path / "state"


@pytest.fixture
def expected(state):
    return json.loads((state / "expected.json").read_text())


@pytest.fixture
def programs(tmp_path):
    started = Programs(tmp_path)
    yield started
    started.stop()


class Worker:
    """An engine that kept running with its adapter, beside a new agent that can reach no store."""

    def __init__(self, programs, state):
        self.engine_port = free_port()
        self.engine = programs.engine(self.engine_port)
        [files] = (state / "cache" / "adapters").iterdir()
        http(self.engine_port, "/v1/load_lora_adapter", {"lora_name": ADAPTER, "lora_path": str(files)})
        self.agent_port = programs.agent(state / "cache", self.engine_port, store_port=free_port())

    def adapter(self):
        [adapter] = json.loads(http(self.agent_port, "/v1/loras"))["adapters"]
        return adapter

    def loads(self):
        """Counts those of an adapter's files. The agent's start-up check sends an empty load, which is refused."""
        return self.engine.log.read_text().count(f'{LOAD} HTTP/1.1" 200')


class StockWorker(BaseHTTPRequestHandler):
    """Holds the adapter and, like Dynamo's own workers, lists its name but not its source."""

    def do_GET(self):
        held = {} if self.server.changes[-1:] == ["DELETE"] else {ADAPTER: 1}
        self.answer(loras=held, count=len(held))

    def do_POST(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path.startswith("/v1/loras"):  # A reload also resets the prefix cache.
            self.server.changes.append(self.command)
        self.answer(message="done")

    do_DELETE = do_POST

    def answer(self, **fields):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"status": "success", **fields}).encode())


@pytest.fixture
def stock_worker():
    with HTTPServer(("127.0.0.1", 0), StockWorker) as server:
        server.changes = []
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


def reconcile_without_status(programs, data, worker_port):
    """Removes the model's status, and runs an operator until it has found the model ready."""
    kubectl(data, "patch", "dynamomodel/my-lora", "--subresource=status", "--type=merge", '--patch={"status":null}')
    operator = programs.operator(data, worker_port)
    kubectl(data, "wait", "--for=condition=Ready", f"--timeout={START_SECONDS}s", "dynamomodel/my-lora")
    assert [endpoint["reason"] for endpoint in model_status(data)["endpoints"]] == ["Loaded"]
    return operator


def model_status(data):
    return json.loads(kubectl(data, "get", "dynamomodel/my-lora", "--output=json"))["status"]


def objects_before_history(data, recorded):
    """Checks the one annotation that an upgrade adds or extends, and returns the objects with it as `recorded`."""
    key = "dynamod.dev/history"
    eventually(lambda: key in kubectl(data, "get", "dynamomodel/my-lora", "--output=json"), f"the annotation {key}")
    objects = stored_state.objects(data)
    (name,) = (name for name in objects if name.startswith("DynamoModel/"))
    history = json.loads(objects[name]["annotations"].pop(key))
    assert history["source"] == objects[name]["spec"]["source"]
    if before := recorded[name]["annotations"].get(key):
        assert json.loads(before).items() <= history.items()  # A restart of the workers adds `served`.
        objects[name]["annotations"][key] = before
    return objects


def test_up_keeps_objects_and_fetches_no_adapter_again(programs, state, expected):
    data = state / "up"
    programs.up(data)
    timeout = f"--timeout={START_SECONDS}s"
    kubectl(data, "wait", "--for=condition=Ready", timeout, "dynamographdeployment/my-engine")
    kubectl(data, "wait", "--for=jsonpath={.status.readyEndpoints}=2", timeout, "dynamomodel/my-lora")

    assert objects_before_history(data, expected["up"]) == expected["up"]
    assert kubectl(data, "get", "nodes", r"-o=jsonpath={..capacity.nvidia\.com/gpu}") == "2"  # From flags.json, if any.
    for endpoint in model_status(data)["endpoints"]:
        assert endpoint["digest"] == expected["adapter"]["digest"]
        assert LOAD in kubectl(data, "logs", endpoint["podName"], "--container=main")
    check_first_update_keeps_the_old_source(data, expected["adapter"]["digest"])
    requests = kubectl(data, "logs", "deployment/store")
    assert "list-type=2" in requests
    assert "adapter_model.safetensors" not in requests


def check_first_update_keeps_the_old_source(data, digest):
    """It is recorded, an agent that starts during the failed update loads it, and its record goes with the model."""

    def recorded():
        return [
            item["data"] for item in json.loads(kubectl(data, "get", "controllerrevisions", "--output=json"))["items"]
        ]

    def new_pods_sources():
        return [one.get("source") for one in model_status(data)["endpoints"] if one["podName"] not in pods]

    pods = [endpoint["podName"] for endpoint in model_status(data)["endpoints"]]
    patch = json.dumps({"spec": {"source": {"uri": f"{stored_state.SOURCE}-missing"}}})
    kubectl(data, "patch", "dynamomodel/my-lora", "--type=merge", f"--patch={patch}")
    eventually(recorded, "a revision")
    assert recorded() == [{"source": {"uri": stored_state.SOURCE}, "digest": digest, "served": True}]
    kubectl(data, "delete", "pod", pods[0], "--wait=false")
    eventually(lambda: new_pods_sources() == [stored_state.SOURCE], "the last good source on the new pod")
    kubectl(data, "delete", "dynamomodel/my-lora", "--wait=false")
    eventually(lambda: not recorded(), "no revision")


def test_apiserver_has_every_object(programs, state, expected):
    programs.apiserver(state / "apiserver")
    assert stored_state.objects(state / "apiserver") == expected["apiserver"]


def test_cache_lists_and_verifies_its_adapter(state, expected):
    def cache(command):
        return subprocess.check_output([DYNAMOD, "cache", command, "--cache-dir", state / "cache"], text=True)

    cache("verify")
    assert SOURCE in cache("ls")
    digest = expected["adapter"]["digest"].removeprefix("sha256:")
    assert (state / "cache" / "adapters" / digest / "adapter_model.safetensors").exists()


def test_agent_knows_its_adapter_from_the_journal(programs, state, expected):
    worker = Worker(programs, state)
    assert expected["adapter"]["message"].startswith("proven")  # Only the journal records the proof.
    assert expected["adapter"].items() <= worker.adapter().items()
    assert worker.loads() == 1

    worker.engine.stop()
    programs.engine(worker.engine_port)
    eventually(lambda: ADAPTER in http(worker.engine_port, "/v1/models"), "the adapter loaded from the cache")


def test_operator_reloads_nothing_on_an_agent(programs, state, expected):
    data = state / "apiserver"
    worker = Worker(programs, state)
    programs.apiserver(data)
    operator = reconcile_without_status(programs, data, worker.agent_port)
    assert "LoRA" not in operator.log.read_text()  # As in "Loaded LoRA" and "Failed to load LoRA".
    assert worker.loads() == 1
    model = "DynamoModel/default/my-lora"
    assert objects_before_history(data, expected["apiserver"])[model] == expected["apiserver"][model]


@pytest.mark.parametrize("annotation", ["kept", "removed"])
def test_only_the_applied_annotation_prevents_a_reload_on_a_stock_worker(programs, state, stock_worker, annotation):
    data = state / "apiserver"
    programs.apiserver(data)
    if annotation == "removed":
        kubectl(data, "annotate", "dynamomodel/my-lora", "dynamod.dev/applied-")
    reconcile_without_status(programs, data, stock_worker.server_port)
    assert stock_worker.changes == ([] if annotation == "kept" else ["DELETE", "POST"])


@since_c286421
def test_history_lists_the_earlier_source(programs, state):
    programs.apiserver(state / "apiserver")
    command = [DYNAMOD, "kubectl", "rollout", "history", "my-lora", f"--kubeconfig={state}/apiserver/kubeconfig"]
    assert f"{SOURCE}-draft" in subprocess.check_output(command, text=True)


@pytest.fixture
def engine():
    with listing_engine() as started:
        yield started


def load(agent_port, name, directory):
    body = {"lora_name": name, "source": {"uri": f"file://{directory}"}}
    return call("POST", f"http://127.0.0.1:{agent_port}/v1/loras", body)


@since_c286421
def test_agent_keeps_an_adapters_terms_and_unloads_the_demand_copy(programs, state, expected, engine):
    [files] = (state / "vllm" / "adapters").iterdir()
    engine.adapters = {"private": str(files), "on-demand": str(files)}
    port = programs.agent(state / "vllm", engine.server_port, free_port())
    eventually(lambda: engine.changes, "an unload")
    assert {"uid", "moves", "integrity"} <= expected["private"].keys()
    assert expected["private"].items() <= listed_adapters(port)["private"].items()
    assert engine.changes == ["unload on-demand"]


@since_c286421
def test_a_cache_that_was_used_with_a_secret_stays_private(programs, state, engine):
    [files] = (state / "vllm" / "adapters").iterdir()
    port = programs.agent(state / "vllm", engine.server_port, free_port())
    assert "may not lead into the agent's cache" in load(port, "copy", files)[1]


@since_c286421
def test_only_a_name_that_was_unloaded_resets_the_prefix_cache(programs, state, engine, tmp_path):
    other = shutil.copytree(REPOSITORY / "examples/adapters/hello", tmp_path / "other")
    with (other / "adapter_config.json").open("a") as config:
        config.write("\n")  # For another digest.
    port = programs.agent(state / "vllm", engine.server_port, free_port())
    assert load(port, "new", other)[0] == 200
    assert "reset" not in engine.changes
    assert load(port, "unloaded", other)[0] == 200
    assert "reset" in engine.changes


@since_c286421
def test_agent_has_the_token_keys_while_the_api_server_is_down(programs, state, engine, tmp_path):
    programs.apiserver(state / "apiserver")  # Writes the kubeconfig.
    programs.stop()
    programs.agent(state / "vllm", engine.server_port, free_port(), *auth_flags(state / "apiserver" / "kubeconfig"))
    [log] = tmp_path.glob("agent-*.log")
    eventually(lambda: "known_keys=" in log.read_text(), "a failed request for the keys")
    assert "known_keys=1" in log.read_text()


@since_c286421
def test_agent_knows_the_adapter_that_sglang_has_evicted(programs, state, engine):
    [link] = (state / "sglang").glob(f"holds/*/links/{hashlib.sha256(b'resident').hexdigest()}/[0-9a-f]*")
    engine.adapters = {"resident": str(link)}
    port = programs.agent(state / "sglang", engine.server_port, free_port(), engine="sglang")
    assert json.loads(http(port, "/v1/loras"))["loras"].keys() == {"resident", "evicted"}
    assert engine.changes == []


@since_c286421
def test_the_installed_runtime_is_found(state):
    environment = {"DYNAMOD_RUNTIME_DIR": str(state / "runtimes")}
    rows = subprocess.check_output([DYNAMOD, "runtime", "ls"], env=environment, text=True).splitlines()
    [row] = [row.split() for row in rows if row.startswith("vllm ")]
    assert row[1] in ("installed", "outdated")  # The latter once this build pins other packages.


class EmptyStore(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_error(404)


@since_0dfa4170
def test_only_the_model_that_read_content_gets_it_without_its_source(programs, state, expected, engine):
    with HTTPServer(("127.0.0.1", 0), EmptyStore) as store:
        threading.Thread(target=store.serve_forever, daemon=True).start()
        port = programs.agent(state / "reads", engine.server_port, store.server_port)
        pinned = {"source": {"uri": SOURCE}, "terms": {"digest": expected["adapter"]["digest"]}}
        answers = [
            call("POST", f"http://127.0.0.1:{port}/v1/loras", {"lora_name": uid, "uid": uid, **pinned})
            for uid in ("uid-1", "uid-2")
        ]
        store.shutdown()
    assert [status == 200 for status, _ in answers] == [True, False], answers


@since_0dfa4170
def test_a_group_keeps_its_pods(programs, state, expected):
    data = state / "groups"
    programs.apiserver(data)
    programs.operator(data, free_port(), "--agent-image=dynamod:new")
    eventually(lambda: "RenderingOutdated" in kubectl(data, "get", "events"), "a reconcile by the new operator")
    assert stored_state.group(data) == expected["group"]


@since_0dfa4170
def test_inject_updates_an_earlier_injection(state):
    def injected(text, *flags):
        command = [DYNAMOD, "inject", "-f", "-", "--image=dynamod:new", *flags]
        return yaml.safe_load(subprocess.check_output(command, input=text, text=True))

    workload, earlier = yaml.safe_load(stored_state.WORKLOAD), (state / "injected.yaml").read_text()
    # The period that an injection up to 0.4.0 wrote cannot be told from one of the user's, so it stays.
    if "dynamod.dev/shutdown-seconds" not in earlier:
        workload["spec"]["template"]["spec"]["terminationGracePeriodSeconds"] = 120
    assert injected(earlier) == injected(yaml.safe_dump(workload), "--gateway")


@since_0dfa4170
def test_the_gateway_knows_the_tenant_of_a_keys_file(programs, state, expected):
    data, port = state / "apiserver", free_port()
    programs.apiserver(data)
    flags = [f"--kubeconfig={data}/kubeconfig", "--namespace=default", f"--api-keys-file={state}/keys"]
    flags += ["--host=127.0.0.1", f"--port={port}", f"--metrics-port={free_port()}", "--drain-delay=0"]
    programs.start("gateway", [DYNAMOD, "gateway", *flags])

    def models():
        with contextlib.suppress(OSError):
            return http(port, "/v1/models", headers={"Authorization": f"Bearer {expected['key']}"})

    eventually(lambda: stored_state.BASE_MODEL in (models() or ""), "the tenant's models")
    assert f'"{ADAPTER}"' not in models()
    assert call("GET", f"http://127.0.0.1:{port}/v1/models")[0] == 401


def start_apiserver_of_up(programs, data):
    # The recording has no CA. Pods that start before `up` has published a new one would trust the recorded certificate.
    programs.apiserver(data)
    patch = json.dumps({"data": {"ca.crt": (data / "ca.crt").read_text()}})
    kubectl(data, "patch", "--namespace=dynamo-system", "configmap/kube-root-ca.crt", f"--patch={patch}")


@pytest.fixture
def fleet(programs, state):
    """The data directory of a running graph, whose models' sources no longer exist."""
    data = state / "fleet"
    start_apiserver_of_up(programs, data)
    programs.stop()
    programs.up(data)
    stored_fleet.wait_until_ready(data)
    return data


@since_7345901e
def test_base_weights_keep_their_pin_and_reach_a_new_worker(fleet, expected):
    assert stored_state.objects(fleet) == expected["fleet"]["objects"]
    workers = stored_fleet.WORKERS + 1
    kubectl(fleet, "scale", "dgdsa/fleet-worker", f"--replicas={workers}")
    stored_fleet.wait_until_ready(fleet, workers)
    assert stored_fleet.pin(fleet) == expected["fleet"]["pin"]
    # The new worker shows that the operator has reconciled, which must have changed no model and replaced no pod.
    recorded = expected["fleet"]["objects"]
    kept = {name: recorded[name] for name in recorded if name.startswith(("Pod/", "DynamoModel/"))}
    assert kept.items() <= stored_state.objects(fleet).items()


@since_7345901e
def test_a_published_model_answers_and_its_tenant_can_unload_it(fleet, expected):
    answer = stored_fleet.call_gateway(fleet, CHAT, chat(stored_fleet.PUBLISHED, max_tokens=1))
    assert answer.status == 200, answer.body
    assert answer.headers["x-dynamod-digest"] == expected["fleet"]["published"]
    assert stored_fleet.call_gateway(fleet, UNLOAD, {"lora_name": stored_fleet.PUBLISHED}).status == 200
    eventually(lambda: not kubectl(fleet, "get", "dynamomodels", "-l", "dynamod.dev/published"), "the deletion")


@since_7345901e
def test_a_scaled_graph_keeps_its_count_when_its_manifest_is_applied(fleet, expected):
    applied = kubectl(fleet, "apply", "--output=json", "-f", "-", stdin=json.dumps(expected["fleet"]["graph"]))
    assert json.loads(applied)["spec"]["components"][0]["replicas"] == stored_fleet.WORKERS


@since_3e5fac71
def test_pins_of_both_rules_keep_their_files_and_holders(fleet, expected):
    files, holders = expected["fleet"]["files"], set(expected["fleet"]["holders"])
    assert (files["base"]["rule"], files["draft"]["rule"], len(holders)) == (2, 1, stored_fleet.WORKERS)
    assert all((files["base"]["names"], files["base"]["leftOut"], files["draft"]["missing"]))
    workers = stored_fleet.WORKERS + 1
    kubectl(fleet, "scale", "dgdsa/fleet-worker", f"--replicas={workers}")
    stored_fleet.wait_until_ready(fleet, workers)
    assert stored_fleet.pinned_files(fleet) == files
    assert holders < stored_fleet.holders(fleet)


@since_3e5fac71
def test_an_update_keeps_its_generation_and_ends_with_the_old_pods(programs, state, expected):
    data, recorded = state / "generations", expected["generation"]
    programs.apiserver(data)
    stored_generation.attach_pods(data)
    kubectl(data, "patch", "dgd/pairs", "--subresource=status", "--type=merge", '--patch={"status":null}')
    programs.operator(data, free_port())
    eventually(lambda: kubectl(data, "get", "dgd/pairs", "--output=jsonpath={.status.conditions}"), "a reconcile")
    for worker in recorded.values():  # A role that gives up a pod must not take the other role's GPU.
        worker["spec"]["strategy"]["rollingUpdate"]["maxSurge"] = 0
    assert stored_generation.workers(data) == recorded

    kubectl(data, "delete", "pods", "--all")
    eventually(lambda: not stored_generation.paced_roles(data), "the end of the update")
    workers = stored_generation.workers(data)
    for role, before in recorded.items():
        assert (before[stored_generation.RELEASED_PODS], workers[role][stored_generation.RELEASED_PODS]) == ("1", None)
        assert workers[role][stored_generation.SUFFIX] == before[stored_generation.SUFFIX]
        assert workers[role]["spec"]["template"] == before["spec"]["template"]


@since_3e5fac71
def test_a_command_finds_a_recorded_instance(programs, state):
    programs.up(state / "up")  # It registers itself in another XDG_STATE_HOME.
    environment = {"HOME": str(state / "home"), "XDG_STATE_HOME": str(state / "home")}
    assert str(state / "up") in subprocess.check_output([DYNAMOD, "status"], env=environment, text=True)


@since_8eefb9a6
def test_agent_keeps_an_adapters_rank_and_warnings(programs, state, expected, engine):
    [files] = (state / "warned" / "adapters").iterdir()
    engine.adapters = {"pissa": str(files)}
    port = programs.agent(state / "warned", engine.server_port, free_port())
    assert {"rank", "answerWarnings"} <= expected["warned"].keys()
    assert expected["warned"].items() <= listed_adapters(port)["pissa"].items()
    assert engine.changes == []


@since_8eefb9a6
def test_an_interrupted_download_fetches_only_its_missing_parts(state):
    cache, files = state / "download", stored_download.files()
    # Parts are trusted only until the machine restarts.
    [lock] = cache.glob("partial/*.lock")
    lock.write_text(lock.read_text().replace(stored_state.RECORDED_BOOT_ID, stored_state.BOOT_ID.read_text().strip()))
    with stored_download.store() as store:
        subprocess.run(stored_download.command(cache), env=os.environ | store.variables(), check=True)
    [fetched] = (cache / "adapters").iterdir()
    assert files_digest({path.name: path.read_bytes() for path in fetched.iterdir()}) == files_digest(files)
    assert sum(store.sent) <= store.size - stored_download.STALL_OFFSET


@since_8eefb9a6
def test_apply_removes_only_the_fields_that_it_has_applied_before(programs, state):
    data = state / "idle"
    programs.apiserver(data)
    kubectl(data, "config", "set-context", "--current", "--namespace=dynamo-system")
    kubectl(data, "patch", "dynamomodel/kept", "--type=merge", '--patch={"spec":{"suspend":true}}')
    before = stored_idle.models(data)["kept"][0]["spec"]
    stored_state.dynamod_apply(data, stored_idle.model("kept"))
    del before["canary"]
    assert stored_idle.models(data)["kept"][0]["spec"] == before


@since_8eefb9a6
def test_a_graph_that_awaits_generations_gets_one_with_dynamos_own_worker(programs, state):
    data = state / "generations"
    programs.apiserver(data)
    before = stored_generation.awaiting_annotations(data)
    assert (stored_generation.AWAITS_GENERATIONS in before, stored_generation.SUFFIX in before) == (True, False)
    programs.operator(data, free_port())
    edited = stored_generation.awaiting_graph("python3", "-m", "dynamo.vllm")
    kubectl(data, "apply", "-f", "-", stdin=json.dumps(edited))
    eventually(lambda: stored_generation.SUFFIX in stored_generation.awaiting_annotations(data), "a generation")


@pytest.fixture
def store():
    with FolderStore() as started:
        yield started


def date_the_last_uses(data):
    """Makes one of the folder's models quiet and the other not, however old the recording is."""
    models = stored_idle.models(data)
    for name, year in ((stored_idle.UNUSED, "2000"), (stored_idle.USED, "2096")):
        metadata = models[name][0]["metadata"]
        time = year + metadata["annotations"][stored_idle.USED_AT][len(year) :]
        kubectl(data, "annotate", "--overwrite", "dynamomodel", metadata["name"], f"{stored_idle.USED_AT}={time}")


@since_8eefb9a6
def test_an_idle_graph_stays_idle_until_a_request_and_keeps_its_folder(programs, state, expected, store):
    data, statuses = state / "idle", expected["idle"]["statuses"]
    digests = {path: store.put(path, files) for path, files in stored_idle.adapters().items()}
    start_apiserver_of_up(programs, data)
    kubectl(data, "config", "set-context", "--current", "--namespace=dynamo-system")
    date_the_last_uses(data)
    recorded = stored_idle.models(data)
    uids = {name: [recorded[name][0]["metadata"]["uid"]] for name in (stored_idle.USED, stored_idle.UNUSED)}
    [used] = uids[stored_idle.USED]
    kubectl(data, "patch", "dgd/sleepy", "--subresource=status", "--type=merge", '--patch={"status":null}')
    programs.stop()

    programs.up(data, store=store.variables())
    eventually(lambda: stored_idle.is_idle(data), "the condition Idle")
    # The Deployment's generation would show even a short start of the workers.
    workloads = {name: one for name, one in expected["idle"]["objects"].items() if "/sleepy" in name}
    assert workloads.items() <= stored_state.objects(data).items()
    assert stored_idle.statuses(data) == statuses
    assert statuses["kept"]["ready"] == [["True", "Idle"]]
    assert statuses["missing"]["ready"] == [["False", "SourceNotFound"]]
    listed = subprocess.check_output([DYNAMOD, "list", f"--data-dir={data}"], text=True)
    assert all(text in " ".join(listed.split()) for text in ("from a folder", "ignores init_lora_weights")), listed

    # The waking request gets the files that the folder has now, through the recorded model.
    newer = store.put(stored_idle.USED, adapter_files(9))
    assert outcome(stored_fleet.ask(data, stored_idle.USED)) == newer
    for name in ("kept", stored_idle.UNUSED):
        assert outcome(stored_fleet.ask(data, name)) == digests[name]
    # A quiet model is kept too.
    assert {name: [model["metadata"]["uid"] for model in stored_idle.models(data)[name]] for name in uids} == uids
    stored_state.dynamod_apply(data, stored_idle.model("trial", modelName=stored_idle.USED))
    eventually(lambda: used not in json.dumps(stored_idle.models(data)), "its replacement by a declared model")


@since_8eefb9a6
def test_a_paused_update_keeps_its_old_worker_until_the_model_is_suspended(programs, state, expected, store):
    data, recorded, may_start = state / "paused", expected["pause"], state / "may-start"
    store.put(stored_pause.MODEL, adapter_files(0))
    start_apiserver_of_up(programs, data)
    programs.stop()
    # An operator that has just started protects only the copies that it has seen, so the new worker starts last.
    wait = f'case "$*" in *--revision*) until [ -e "{may_start}" ]; do sleep 0.1; done;; esac; exec "$@"'
    programs.up(data, store=store.variables(), wrapper=["sh", "-c", wait, "sh"])

    def answering_worker():
        return stored_fleet.ask(data, stored_pause.MODEL).headers.get("x-dynamod-worker")

    eventually(lambda: answering_worker() == recorded["old"], "an answer from the old worker")
    may_start.touch()
    kubectl(data, "wait", "--for=condition=Ready", f"--timeout={START_SECONDS}s", "pods", *recorded["workers"])
    assert recorded["report"].keys() == {"UpdatePaused", "pausedBy", "BaseWeightsChanged"}
    eventually(lambda: stored_pause.report(data) == recorded["report"], "the pause")
    assert stored_pause.workers(data) == recorded["workers"]

    kubectl(data, "patch", "dynamomodel", stored_pause.MODEL, "--type=merge", '--patch={"spec":{"suspend":true}}')
    del recorded["workers"][recorded["old"]]
    eventually(lambda: stored_pause.workers(data) == recorded["workers"], "the end of the old worker")
    eventually(lambda: "UpdatePaused" not in stored_pause.report(data), "the end of the pause")
