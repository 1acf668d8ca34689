"""Releases, sick workers and tenants, aggregated and with prefill and decode, in kv and round-robin mode."""

import json
import shutil
import statistics
import time

import pytest

from dynamo_graph import AGGREGATED, BASE, DISAGGREGATED, TINY, Clients, Graph, version
from harness import canary, tiny_model
from harness.dynamo_up import STORE
from harness.up import lora

ALPHA, BETA = version(TINY / "adapters/alpha"), version(TINY / "adapters/beta")
BASE_ANSWER = tiny_model.answer(TINY / "model", None, 4)
SHAPES = {
    f"{name}-{mode}": (roles, mode)
    for name, roles in (("aggregated", AGGREGATED), ("disaggregated", DISAGGREGATED))
    for mode in ("kv", "round-robin")
}
FLOOD, QUIET = "key-of-the-flood", "key-of-the-quiet-tenant"
KEYS = f"version: 1\ntenants: [{{name: flood, keys: [{FLOOD}]}}, {{name: quiet, keys: [{QUIET}]}}]"


@pytest.fixture(scope="module", params=SHAPES)
def graph(request, tmp_path_factory):
    publishing = f"--publish-from={tmp_path_factory.getbasetemp()}"
    with Graph(tmp_path_factory.mktemp("graph"), *SHAPES[request.param], gateway_args=publishing) as started:
        started.mode = SHAPES[request.param][1]
        started.roles = SHAPES[request.param][0]
        yield started


def test_a_canary_and_its_promotion_fail_no_request(graph):
    def engine_loads():
        pods = [pod for role in graph.roles for pod in graph.pods(role)]
        return sum(graph.kubectl("logs", pod["metadata"]["name"], "-c", "main").count("call load ") for pod in pods)

    subject = canary.Subject(
        kubectl=graph.kubectl,
        name="support",
        gateway_url=graph.url,
        metrics_url=graph.url.replace(":8000", ":8080/metrics"),
        completion={"prompt": "hello", "max_tokens": 4},
        old=ALPHA,
        new=BETA,
        engine_loads=engine_loads,
        sessions=30,
    )
    print(dict(canary.check_release(subject)))


def test_ten_updates_and_an_undo_fail_no_request_and_mix_no_weights(graph, tmp_path):
    versions = [ALPHA]
    for number in range(10):
        tiny_model.write_adapter(tmp_path / str(number), seed=100 + number, rank=4)
        versions.append(version(tmp_path / str(number)))

    def wait_until_served(served):
        graph.wait_rolled_out()
        canary.wait_for(lambda: graph.ask().text == served.answer, served.uri)
        clients.wait_for_more(20)

    with Clients(lambda number: graph.ask(stream=number % 2 == 0)) as clients:
        for update in versions[1:]:
            graph.patch("support", source={"uri": update.uri})
            wait_until_served(update)
        assert graph.dynamod("kubectl", "rollout", "undo", "support").returncode == 0
        wait_until_served(versions[-2])
        graph.patch("support", source={"uri": ALPHA.uri, "digest": None})
        wait_until_served(ALPHA)

    print(len(clients.replies), "requests")
    assert {reply.text for reply in clients.replies} == {one.answer for one in versions}
    assert len({reply.digest for reply in clients.replies}) == len(versions)
    assert len({(reply.digest, reply.text) for reply in clients.replies}) == len(versions)
    assert "CheckDynamoWorker" not in graph.warnings()


def test_an_update_that_the_frontend_never_lists_leaves_the_old_version_serving(graph, tmp_path):
    tiny_model.write_adapter(tmp_path / "unlisted", seed=300, rank=4)
    switches = [graph.folder / pod["metadata"]["name"] for pod in graph.pods(next(iter(graph.roles)))]
    for switch in switches:
        switch.write_text("silent")
    with Clients(lambda _: graph.ask(), 1) as clients:
        graph.patch("support", source={"uri": version(tmp_path / "unlisted").uri})
        graph.kubectl("wait", "--for=condition=Degraded", f"--timeout={canary.WAIT_SECONDS}s", "dm/support")
        assert "frontend does not list" in graph.dynamod("kubectl", "why", "support").stdout
        for switch in switches:
            switch.unlink()
        graph.patch("support", source={"uri": ALPHA.uri})
        graph.wait_rolled_out()
    assert {reply.text for reply in clients.replies} == {ALPHA.answer}


def test_the_request_after_a_publishing_call_gets_its_weights(graph, tmp_path):
    for step in range(4):
        tiny_model.write_adapter(tmp_path / "latest", seed=200 + step, rank=4)
        expected, names = version(tmp_path / "latest").answer, (f"policy-v{step}", "policy")
        for name in names:
            graph.post("/v1/load_lora_adapter", {"lora_name": name, "lora_path": f"{tmp_path}/latest"}).close()
            assert graph.ask(name).text == expected
        shutil.rmtree(tmp_path / "latest")
        assert {graph.ask(name).text for name in names * 5} == {expected}
        graph.post("/v1/unload_lora_adapter", {"lora_name": names[0]}).close()
    graph.post("/v1/unload_lora_adapter", {"lora_name": "policy"}).close()


@pytest.mark.parametrize("fault", ["error", "hang"])
def test_a_sick_worker_costs_nothing_after_30_seconds(graph, fault):
    role = list(graph.roles)[0 if fault == "error" else -1]
    switch = graph.folder / graph.pods(role)[0]["metadata"]["name"]
    with Clients(lambda number: graph.ask(BASE if number == 0 else "support", number % 2 == 1, limit=5)) as clients:
        clients.wait_for_more(20)
        switch.write_text(fault)
        began = time.monotonic()
        time.sleep(30)
        clients.wait_for_more(200)
    switch.unlink()

    failed = [reply for reply in clients.replies if reply.text not in (ALPHA.answer, BASE_ANSWER)]
    last = max((reply.began - began for reply in failed), default=0)
    print(f"{len(failed)} of {len(clients.replies)} failed, the last after {last:.0f} s")
    assert last < 30, failed[-3:]
    if (graph.mode, fault) == ("kv", "error"):  # pinned retries need no health check
        assert not failed
    graph.kubectl("delete", "pod", switch.name)
    graph.kubectl("wait", "--for=condition=Ready", f"--timeout={canary.WAIT_SECONDS}s", "pods", "--all")
    graph.wait_rolled_out()


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    options = {"sequences": 2, "keys": KEYS, "gateway_replicas": "2"}
    with Graph(tmp_path_factory.mktemp("shared"), AGGREGATED, "round-robin", **options) as started:
        yield started


def test_each_tenants_salt_reaches_the_worker(shared):
    bodies = {
        "/v1/completions": {"prompt": "hello"},
        "/v1/chat/completions": {"messages": [{"role": "user", "content": "hello"}]},
        "/v1/responses": {"input": "hello", "max_output_tokens": 16},
    }
    for key in (FLOOD, QUIET):
        for path, body in bodies.items():
            with shared.post(path, {"model": "support", "nvext": {"cache_salt": "own"}, **body}, key) as response:
                assert json.load(response)["model"] == "support"
    salts = (shared.folder / "salts").read_text().split()
    assert salts == [salts[0]] * 3 + [salts[-1]] * 3
    assert len({salts[0], salts[-1], "own"}) == 3


def test_a_quiet_tenant_waits_a_fifth_of_what_it_does_at_the_frontend(shared):
    def measure(urls):
        def ask(key, number=0):
            return shared.ask(BASE, tokens=20, key=key, url=urls[number % len(urls)])

        alone = min(ask(QUIET).seconds for _ in range(3))
        with Clients(lambda number: ask(FLOOD, number), 48) as flood:
            flood.wait_for_more(100)
            began, before = time.monotonic(), len(flood.replies)
            quiet = [ask(QUIET) for _ in range(9)]
            rate = (len(flood.replies) - before + len(quiet)) / (time.monotonic() - began)
        assert all(reply.text.startswith(BASE_ANSWER) for reply in flood.replies + quiet)
        median = statistics.median(reply.seconds for reply in quiet)
        print(
            f"through {len(urls)}: {alone:.2f} s alone, {median:.2f} s beside the flood, {rate:.1f} requests a second"
        )
        return median - alone, rate

    wait, rate = measure(shared.urls("frontend"))
    for gateways in (shared.urls("gateway")[:1], shared.urls("gateway")):
        fair_wait, fair_rate = measure(gateways)
        assert fair_wait <= wait / 5
        assert fair_rate >= 0.8 * rate


def test_the_agent_reads_s3_with_the_settings_of_its_worker(tmp_path):
    graph = Graph(tmp_path, {"worker": 1}, "round-robin")
    [worker] = graph.manifest["spec"]["components"][1]["podTemplate"]["spec"]["containers"]
    settings = {
        "AWS_ENDPOINT": "http://store.dynamo-system:9000",
        "AWS_ACCESS_KEY_ID": "a",
        "AWS_SECRET_ACCESS_KEY": "b",
    }
    worker["env"] = [{"name": name, "value": value} for name, value in settings.items()]
    with graph:
        graph.kubectl("apply", "-f", str(STORE))
        graph.apply(lora("stored", BASE, "s3://my-bucket/loras/my-lora"))
        graph.kubectl("wait", "--for=condition=Ready", f"--timeout={canary.WAIT_SECONDS}s", "dynamomodel/stored")
        assert graph.ask("stored").digest.startswith("sha256:")
