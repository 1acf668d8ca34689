"""How the agent watches an engine, against the engines' own applications, loggers and request models."""

import json
import re
import subprocess
from pathlib import Path

import oracle
import pytest

RELEASES = oracle.releases_of("metrics")
RANKS = {
    "0": {"running": 4, "waiting": 9, "tokens": 100, "uses_cache": True},
    "1": {"running": 10, "waiting": 0, "tokens": 30, "uses_cache": True},
}
VALIDATED = 299
# Gauges whose names suggest a queue or a sleep, and that the agent has no use for.
UNREAD = {
    "sglang:num_paused_reqs",
    # They wait for a grammar or for another worker, and not for room in the batch.
    "sglang:num_grammar_queue_reqs",
    "sglang:num_prefill_bootstrap_queue_reqs",
    "sglang:num_prefill_inflight_queue_reqs",
    "sglang:num_decode_prealloc_queue_reqs",
    "sglang:num_decode_transfer_queue_reqs",
    "sglang:num_decode_host_receive_queue_reqs",
    "sglang:max_running_requests_under_SLO",
    "sglang:num_unique_running_routing_keys",
    "sglang:routing_key_running_req_count",
}

each_release = pytest.mark.parametrize("release", RELEASES, ids=str)
each_vllm = pytest.mark.parametrize("release", [r for r in RELEASES if r.engine == "vllm"], ids=str)
each_sglang = pytest.mark.parametrize("release", oracle.SGLANG, ids=str)


def table(release):
    return oracle.table("metrics", release)


def read(release, pages):
    """What the agent's reader makes of an engine that answers with these pages."""
    program = oracle.BUILD / "tests" / "engine_rules" / "engine_rules_metrics"
    return json.loads(subprocess.check_output([program, "read", release.engine], input=json.dumps(pages), text=True))


@pytest.fixture(scope="module")
def observed(request):
    def question(release):
        filtered = f"/metrics/?name[]={table(release)['metrics'][-1]}"
        targets = [*read(release, {})["targets"], filtered]
        return {**table(release), "minor": release.minor, "ranks": RANKS, "targets": targets}

    return oracle.ask_each(oracle.selected_releases(request), Path(__file__).with_name("watch_engine.py"), question)


def modes(observation):
    return [observation[mode] for mode in ("single", "multiprocess") if mode in observation]


@each_release
def test_the_reader_finds_each_rank(release, observed):
    for mode in modes(observed[release]):
        reading = read(release, mode["awake"])
        assert (reading["ranks"], reading["cache_tokens"], reading["is_asleep"]) == (RANKS, 1600, False)


@each_release
def test_the_table_has_the_engines_metrics(release, observed):
    for mode in modes(observed[release]):
        page = mode["awake"][table(release)["metrics_path"]]
        assert set(table(release)["metrics"]) <= set(re.findall(r"^([\w:]+)\{", page, re.MULTILINE))
        gauges = re.findall(r"^# TYPE (\S*(?:waiting|running|queue|sleep|pause)\S*) gauge", page, re.MULTILINE)
        assert {name for name in gauges if not name.endswith("_created")} - UNREAD <= set(table(release)["metrics"])


@each_release
def test_a_filter_works_only_in_one_process(release, observed):
    name = table(release)["metrics"][-1]
    works = [name + "{" in mode["awake"][f"/metrics/?name[]={name}"] for mode in modes(observed[release])]
    assert works == ([True, False] if table(release)["filtered_metrics_path"] else [False])


@each_vllm
def test_the_reader_avoids_the_series_that_grow(release, observed):
    single, multiprocess = modes(observed[release])
    assert single["growing"] == multiprocess["growing"] == table(release)["growing"]
    [target] = read(release, single["long"])["targets"]
    assert len(single["long"][target]) < 10_000
    for mode in single, multiprocess:
        reading = read(release, mode["long"])
        assert reading["ranks"] == RANKS
        assert "vllm:e2e_request_latency_seconds_bucket{" in reading["scraped"]
        assert "vllm:lora_requests_info{" not in reading["scraped"]


@each_vllm
def test_vllm_reports_sleep_and_pause(release, observed):
    rules = table(release)
    assert observed[release]["said"] == {rules["sleep_path"]: [True, False], rules["pause_path"]: [True, False]}
    assert [read(release, mode["asleep"])["is_asleep"] for mode in modes(observed[release])] == [True, True]


@each_release
def test_no_other_route_reports_a_state(release, observed):
    known = {table(release)["sleep_path"], table(release)["pause_path"], "/is_scaling_elastic_ep"}
    assert set(observed[release]["state_routes"]) <= known


@each_vllm
def test_a_load_reaches_a_sleeping_core_and_an_unload_does_not(release, observed):
    calls = observed[release]["calls"]
    assert (calls["load"]["status"], calls["load"]["core"]) == (200, ["add_lora"])
    assert (calls["unload"]["status"], calls["unload"]["core"]) == (200, [])
    assert table(release)["absent_text"] in calls["unload_again"]["text"]


@each_sglang
def test_sglang_has_its_routes(release, observed):
    seen = observed[release]
    assert (seen["ready"], seen["has_probe_path"]) == ([503, 200], True)
    assert list(seen["changes"].values()) == [VALIDATED, VALIDATED]
    assert table(release)["absent_text"] in seen["absent"]


@each_sglang
def test_sglang_releases_no_memory_of_adapters(release):
    """Only what is allocated in a region of the memory saver is released."""
    sources = (oracle.source_of(release) / "srt" / "lora").rglob("*.py")
    assert [path.name for path in sources if "memory_saver" in path.read_text()] == []


@each_release
def test_the_version_route(release, observed):
    assert observed[release]["version"].startswith(release.version)


@each_vllm
def test_whether_the_prefix_cache_knows_the_path(release, observed):
    assert observed[release]["caches_by_path"] == table(release)["caches_by_path"]
    # A Dynamo worker has no version route, so there the metrics must tell.
    reading = read(release, observed[release]["single"]["awake"])
    assert reading["is_unaffected_by_names"] == table(release)["caches_by_path"]


@each_release
def test_probes_pass_the_request_models(release, observed):
    refused = {path for path, status in observed[release]["probes"].items() if status != VALIDATED}
    assert refused == (set() if release.engine == "vllm" else {"/pooling"})  # SGLang has no such route
    assert observed[release]["rank"] == 1


@each_vllm
def test_prompt_logprobs_need_a_batch_of_one(release, observed):
    assert observed[release]["prompt_logprobs"] == sorted(table(release)["unbatchable"])
    assert observed[release]["fits_prompt_logits"] == [True, False]
