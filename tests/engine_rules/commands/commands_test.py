"""The command lines that we render, inject and build in `serve`, before the engines' parsers and config checks."""

import json
import os
import re
import subprocess
from collections import defaultdict
from pathlib import Path

import oracle
import pytest
import yaml

from harness.metadata import NO_METADATA

HERE = Path(__file__).resolve().parent
RELEASES = oracle.releases_of("commands")
IMAGES = {"vllm": "vllm/vllm-openai", "sglang": "lmsysorg/sglang"}
# Experts and latent attention, so that every kind of parallelism applies.
MODEL = {
    "architectures": ["DeepseekV3ForCausalLM"], "model_type": "deepseek_v3", "torch_dtype": "bfloat16",
    "hidden_size": 1024, "intermediate_size": 1024, "moe_intermediate_size": 256, "num_hidden_layers": 8,
    "num_attention_heads": 32, "num_key_value_heads": 32, "kv_lora_rank": 512, "q_lora_rank": 256,
    "qk_rope_head_dim": 64, "qk_nope_head_dim": 128, "v_head_dim": 128, "vocab_size": 1024,
    "n_routed_experts": 32, "n_shared_experts": 1, "num_experts_per_tok": 2, "n_group": 2, "topk_group": 1,
    "first_k_dense_replace": 1, "max_position_embeddings": 512,
}  # fmt: skip
SETTINGS = {
    "vllm": [
        "",
        "-tp 2 -pp 2",
        "-dp 2",
        "-dp 2 -ep",
        "-tp 2 -ep",
        "-tp 2 -dp 2 -ep",
        "-tp 2 -pcp 2",
        "-tp 2 -ep --enable-eplb",
        "-tp 2 -ep --fully-sharded-loras",
        "-tp 2 -ep --expert-placement-strategy round_robin",
        "-tp 2 -ep --moe-backend deep_gemm_mega_moe",
        "-tp 2 -ep --all2all-backend deepep_low_latency",
        "-tp 2 -ep --all2all-backend deepep_low_latency --lora-target-modules o_proj q_b_proj",
        "-ep --all2all-backend deepep_low_latency",
        "--max-loras 64",
        "--max-cpu-loras 4 --max-lora-rank 64",
    ],
    "sglang": [
        "",
        "--tp 2 --pp-size 2",
        "--dp 2",
        "--tp 4 --attn-dp-size 4",
        "--tp 4 --attn-dp-size 2",
        "--tp 4 --dp 4 --enable-dp-attention",
        "--tp 4 --attn-dp-size 4 --lora-backend csgmv",
        "--tp 4 --attn-dp-size 4 --enable-lora-overlap-loading",
        "--speculative-algorithm EAGLE",
        "--speculative-algorithm EAGLE --speculative-adaptive",
        "--speculative-algorithm STANDALONE --speculative-draft-model-path model",
        "--enable-lora-overlap-loading",
        "--max-loras-per-batch 64",
        "--max-loaded-loras 4",
    ],
}
# Each fills two nodes of four GPUs.
GROUPS = {
    "vllm": ["-tp 8", "-tp 4 -pp 2", "-tp 4 -pcp 2", "-dp 8", "-tp 2 -dp 4", "-tp 4 -dp 2"],
    "sglang": ["--tp 8", "--tp 4 --pp-size 2", "--tp 8 --attn-dp-size 8"],
}
GPUS = 4
SWEPT = {"vllm": "-tp 2 -ep", "sglang": "--tp 2"}
SERVE_FLAGS = [[], ["--", "-tp", "2"], ["--", "--max-lora-rank", "128", "--max-loras", "2"]]


def worker(release, flags, **more):
    container = {
        "name": "main",
        "image": f"{IMAGES[release.engine]}:v{release.version}",
        "command": [release.engine, "serve"],
        "args": [*(["model"] if release.engine == "vllm" else ["--model-path", "model"]), *flags.split()],
        "resources": {"limits": {"nvidia.com/gpu": GPUS}},
    }
    if release.engine == "sglang":  # Otherwise a wrapper writes a key to a volume.
        container["env"] = [{"name": "SGLANG_ADMIN_API_KEY", "valueFrom": {"secretKeyRef": {"name": "s", "key": "k"}}}]
    metadata = {"annotations": {"dynamod.dev/gateway": "true", "dynamod.dev/agent": "inject"}}
    return {"podTemplate": {"metadata": metadata, "spec": {"containers": [container]}}, **more}


def dynamod(*words, stdin=""):
    variables = {**os.environ, **NO_METADATA, "HF_HUB_OFFLINE": "1"}
    done = subprocess.run([oracle.DYNAMOD, *words], input=stdin, env=variables, text=True, capture_output=True)
    assert done.returncode == 0, done.stderr
    return done.stdout


def injected(release, *flags):
    """The engines that `dynamod inject` does not warn of, each also in a shell's text."""
    items = []
    for settings in ["", *SETTINGS[release.engine][-2:], SETTINGS[release.engine][1]]:
        [direct] = worker(release, settings)["podTemplate"]["spec"]["containers"]
        shell = {**direct, "command": ["sh", "-c"], "args": [" ".join(["exec", *direct["command"], *direct["args"]])]}
        for container in (direct, shell):
            spec = {"template": {"spec": {"containers": [container]}}}
            items.append({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "d"}, "spec": spec})
    text = dynamod("inject", "-f", "-", "--base-model=m", *flags, stdin=json.dumps({"kind": "List", "items": items}))
    return [item["spec"]["template"]["spec"]["containers"][0] for item in yaml.safe_load(text)["items"]]


@pytest.fixture(scope="module")
def served(tmp_path_factory):
    """The workers of `dynamod serve`, for a model with experts."""
    directory = tmp_path_factory.mktemp("serve")
    (directory / "config.json").write_text(json.dumps(MODEL))
    workers = []
    for flags in SERVE_FLAGS:
        graph = json.loads(dynamod("serve", directory, "--dry-run", "-o", "json", *flags))["items"][0]
        template = graph["spec"]["components"][0]["podTemplate"]
        template["metadata"]["annotations"] |= graph["metadata"]["annotations"]
        container = template["spec"]["containers"][0]
        container["args"][0] = "model"
        workers.append({"podTemplate": template})
    return workers


@pytest.fixture(scope="module")
def answers(request, served):
    def question(release):
        workers = [worker(release, flags) for flags in SETTINGS[release.engine]]
        workers += [worker(release, flags, nodes=2) for flags in GROUPS[release.engine]]
        if release.version in served[0]["podTemplate"]["spec"]["containers"][0]["image"]:
            workers += served
        return {
            "renderer": str(oracle.BUILD / "tests/engine_rules/engine_rules_render"),
            "model": MODEL,
            "plain": worker(release, ""),
            "forced_flags": ["--api-server-count=1"] if release.engine == "vllm" else [],
            "workers": workers,
            "sweep_from": [worker(release, SWEPT[release.engine])] if release in oracle.MAIN_RELEASES else [],
            "injected": [*injected(release), *injected(release, "--gateway")],
        }

    return oracle.ask_each(oracle.selected_releases(request), HERE / "ask_start.py", question)


@pytest.fixture(params=RELEASES, ids=str)
def release(request):
    return request.param


def problems_in(release, trial, kind="stops"):
    return [
        rule["problem"]
        for rule in oracle.table("commands", release)
        if rule[kind] and rule["problem"] in trial["warning"]
    ]


def valid(trials):
    return [trial for trial in trials if "rendered" in trial]


def test_we_read_every_spelling_of_an_option_and_no_other_flag(release, answers):
    answer = answers[release]
    ours, theirs = defaultdict(set), defaultdict(set)
    for flag, setting in answer["flags"].items():
        ours[setting].add(answer["options"].get(flag))
        theirs[answer["options"].get(flag)].add(setting)
    del theirs[None]
    theirs[answer["options"].get("--dwdp-size")].discard("dwdp_size")  # It sets attn_dp_size.
    theirs[answer["options"]["--chat-template"]] -= {"tokenizer", "tokenizer_path"}  # A tokenizer brings its template.
    assert len(theirs) > 20
    assert {setting: options for setting, options in ours.items() if len(options) > 1} == {}
    assert [settings for settings in theirs.values() if len(settings) > 1] == []


def test_a_rendered_engine_starts_unless_we_name_the_conflict(release, answers):
    trials = valid(answers[release]["trials"])
    assert len(trials) > len(SETTINGS[release.engine])
    failures = [
        f"{start['arguments']}: {start['error']}"
        for trial in trials
        for start in trial["rendered"]
        if "error" in start and not problems_in(release, trial)
    ]
    assert failures == []


def test_a_rendered_engine_takes_adapters_unless_we_warn(release, answers):
    leaders = [trial["rendered"][0] for trial in valid(answers[release]["trials"]) if not trial["warning"]]
    assert [start["arguments"] for start in leaders if start.get("loads") is False] == []
    assert {name for start in leaders for name in start["unknown_variables"]} == set()


def test_each_conflict_that_we_name_is_real(release, answers):
    seen = set()
    for trial in valid(answers[release]["trials"]):
        if problems := problems_in(release, trial, "is_checked"):
            forced = trial["forced"]
            assert "error" in forced if problems_in(release, trial) else not forced.get("loads"), (problems, forced)
            seen |= set(problems)
    assert seen == {rule["problem"] for rule in oracle.table("commands", release) if rule["is_checked"]}


def test_an_injected_engine_starts_and_takes_adapters(release, answers):
    assert [start for start in answers[release]["injected"] if not start.get("loads")] == []


def test_our_count_of_ranks_is_the_engines(release, answers):
    trials = [trial for trial in answers[release]["trials"] if "ranks" in trial["written"]]
    assert max(trial["ranks"] for trial in trials) > 2
    assert [(t["written"], t["ranks"]) for t in trials if t["ranks"] != t["written"]["ranks"]] == []


def test_each_pod_of_a_group_has_as_many_ranks_as_gpus(release, answers):
    starts = [
        start for trial in answers[release]["trials"] if "nodes" in trial["worker"] for start in trial["rendered"]
    ]
    assert len(starts) == 2 * len(GROUPS[release.engine])
    started = [start for start in starts if "error" not in start]
    assert len(started) >= 4
    assert [start for start in started if (start["ranks"], start["local_ranks"]) != (2 * GPUS, GPUS)] == []


@pytest.mark.parametrize("release", oracle.SGLANG, ids=str)
def test_sglang_gets_the_variables_that_its_lora_manager_asks_for(release, answers):
    source = (oracle.source_of(release) / "srt/lora/lora_manager.py").read_text()
    asked = dict(re.findall(r"(SGLANG_\w+)=(\w+) to ", source))
    assert asked == answers[release]["trials"][0]["rendered"][0]["variables"] != {}
