"""What `dynamod check` says that a slot costs, against what the engines allocate."""

import ast
import json
import subprocess
import tempfile
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

import oracle
import pytest
from oracle import Release
from slot_models import MODELS, write_adapter, write_model

from harness.engine_environment import VLLM as PINNED
from harness.metadata import NO_METADATA

TOLERANCE = 0.1
RELEASES = oracle.releases_of("memory")
each_release = pytest.mark.parametrize("release", RELEASES, ids=str)
ATTENTION = "q_proj k_proj v_proj o_proj"
LINEAR = f"{ATTENTION} gate_proj up_proj down_proj"
TARGETS = "--lora-target-modules"
LATE_VOCABULARIES = ["qwen3", "qwen3_moe", "qwen3_5", "mistral"]


class Setup(NamedTuple):
    model: str
    flags: str = ""
    modules: str = ""  # of an adapter to load
    dtype: str = "BF16"


# Each rule of the table changes the result of one of these.
RULES = [
    Setup("llama", "", "q_proj v_proj", "F32"),
    Setup("llama", "--max-lora-rank 64 --tensor-parallel-size 16", LINEAR),
    Setup("llama", "--pipeline-parallel-size 2", "gate_proj"),
    Setup("phi3", "--max-lora-rank 8", "qkv_proj gate_up_proj"),
    Setup("qwen3_moe", "--max-lora-rank 32", f"{ATTENTION} experts"),
    Setup("qwen3_moe", "--tensor-parallel-size 4"),
    Setup("gpt_oss"),
    Setup("deepseek_v3", "--tensor-parallel-size 8"),
]
TARGETED = [
    Setup("llama", f"{TARGETS} q_proj down_proj", LINEAR),
    Setup("llama", f"{TARGETS} qkv_proj o_proj lm_head", ATTENTION),
    Setup("qwen3_moe", f"{TARGETS} qkv_proj o_proj", f"{ATTENTION} experts"),
    Setup("qwen3_moe", f"{TARGETS} qkv_proj o_proj gate_up_proj down_proj", f"{ATTENTION} experts"),
]
# By the first version that has the flags.
VLLM_FLAGS = {
    (0, 14): [
        Setup("llama", "--tensor-parallel-size 8 --fully-sharded-loras"),
        Setup("llama", "--dtype float32", "o_proj"),
        Setup("llama", "--max-loras 32 --max-cpu-loras 128"),
        Setup("qwen3_moe", "--tensor-parallel-size 2 --data-parallel-size 2"),
    ],
    (0, 19): [
        Setup("qwen3_moe", f"{TARGETS} experts"),
        Setup("llama", f"{TARGETS} self_attn.o_proj down_proj", "o_proj down_proj"),
    ],
    (0, 21): [Setup("qwen3_moe", "--tensor-parallel-size 4 --enable-expert-parallel", "experts")],
    (0, 31): [Setup("gpt_oss", "--enable-mixed-moe-lora-format"), Setup("qwen3_moe", "--enable-moe-shared-loras")],
    (0, 35): [Setup("llama", "--enable-lora-embedding-modules"), Setup("qwen3_moe", "--max-expert-lora-rank 4")],
}
SGLANG_FLAGS = [
    Setup("llama", "--max-loras-per-batch 33 --max-loaded-loras 128"),
    Setup("llama", "--dtype float32"),
    Setup("qwen3_moe", "--tensor-parallel-size 4 --ep-size 4", "experts"),
    Setup("qwen3_moe", "--experts-shared-outer-loras"),
]
# What a release cannot start with LoRA.
UNSUPPORTED = {
    "vllm-0.14.0": {"qwen3_5", "qwen3_5_moe"},
    # These have no LoRA layer for a class of linear layer in the model, and fail at an assertion.
    "vllm-0.18.0": {"deepseek_v2", "deepseek_v3"},
    "vllm-0.19.0": {"deepseek_v3"},
    # With `--lora-target-modules all`, it does not know the sizes of the linear attention.
    "sglang-0.5.23": {"qwen3_next"},
    "sglang-1.0.1": {"qwen3_next"},
}

# The engines' settings for LoRA. A new one may change what a slot costs.
COUNTED = """max_lora_rank max_expert_lora_rank max_loras max_cpu_loras fully_sharded_loras lora_dtype target_modules
    enable_embedding_modules enable_mixed_moe_lora_format enable_moe_shared_loras max_loras_per_batch max_device_loras
    max_loaded_loras max_host_loras lora_target_modules experts_shared_outer_loras no_experts_shared_outer_loras"""
WITHOUT_EFFECT = """default_mm_loras specialize_active_lora split_k_reduction max_lora_cls_labels enable_lora
    enable_lora_overlap_loading lora_eviction_policy device_lora_eviction_policy lora_backend max_lora_chunk_size lora_use_virtual_experts
    lora_strict_loading no_lora_strict_loading lora_drain_wait_threshold"""
NOT_COUNTED = "enable_tower_connector_lora lora_paths uno_lora_path"  # slot_memory.h says so


def dynamod(directory: Path, *arguments: Any) -> dict[str, Any]:
    variables = {**NO_METADATA, "HOME": str(directory), "HF_HUB_OFFLINE": "1"}
    done = subprocess.run([oracle.DYNAMOD, *arguments], env=variables, text=True, capture_output=True, check=False)
    assert done.stdout, done.stderr
    return json.loads(done.stdout)


@cache
def ours(release: Release, setup: Setup) -> dict[str, Any]:
    with tempfile.TemporaryDirectory() as name:
        directory, config = Path(name), MODELS[setup.model]
        # Any adapter shows the cost of a batch slot.
        modules = (config, setup.modules.split()) if setup.modules else (MODELS["qwen3"], ["o_proj"])
        adapter = write_adapter(directory / "adapter", *modules, setup.dtype)
        engine = [f"--engine={release.engine}", f"--engine-version={release.version}"]
        flags = f"--engine-flags=--max-lora-rank 16 {setup.flags}"
        base = write_model(directory / "model", config)
        return dynamod(directory, "check", adapter, "--base", base, *engine, flags, "-o", "json")


@cache
def served_setups() -> list[Setup]:
    """The target modules that `dynamod serve` chooses for each model with experts, at a rank that forces it to."""
    setups = []
    for model, config in MODELS.items():
        if "num_experts_per_tok" not in config.get("text_config", config):
            continue
        with tempfile.TemporaryDirectory() as name:
            base = write_model(Path(name, "model"), config)
            flags = ["--max-lora-rank", "512", "--max-loras", "64"]
            listed = dynamod(Path(name), "serve", base, "--dry-run", "-o", "json", "--", *flags)
        words = listed["items"][0]["spec"]["components"][0]["podTemplate"]["spec"]["containers"][0]["args"]
        chosen = " ".join(words[words.index(TARGETS) + 1 :]).partition(" --")[0]
        setups.append(Setup(model, f"{TARGETS} {chosen}"))
    return setups


def setups_of(release: Release) -> list[Setup]:
    setups = RULES + (TARGETED if oracle.table("memory", release)["hasTargetFlag"] else [])
    if release.engine == "sglang":
        setups += SGLANG_FLAGS
    else:
        setups += [setup for since, some in VLLM_FLAGS.items() if release.minor >= since for setup in some]
    setups += [Setup(model) for model in MODELS]
    if release == Release("vllm", PINNED):
        setups += served_setups()
    return list(dict.fromkeys(setups))


@cache
def answer_of(release: Release) -> dict[str, Any]:
    question = [setup._asdict() for setup in setups_of(release)]
    return oracle.ask(release, Path(__file__).with_name("ask_slots.py"), question)


def theirs(release: Release) -> dict[Setup, dict[str, Any]]:
    """Of the setups with which the engine starts."""
    pairs = zip(setups_of(release), answer_of(release)["setups"], strict=True)
    return {setup: answer for setup, answer in pairs if "error" not in answer}


def deviations(release: Release, figure: str, field: str) -> list[str]:
    pairs = {
        setup: (ours(release, setup)[field], got[figure]) for setup, got in theirs(release).items() if figure in got
    }
    assert pairs
    return [
        f"{setup}: we say {we}, it takes {it}" for setup, (we, it) in pairs.items() if abs(we - it) > TOLERANCE * it
    ]


@each_release
def test_the_engine_starts_with_every_supported_model(release):
    pairs = zip(setups_of(release), answer_of(release)["setups"], strict=True)
    errors = {setup: answer["error"] for setup, answer in pairs if "error" in answer}
    unsupported = UNSUPPORTED.get(str(release), set())
    assert {setup.model for setup in errors} == unsupported, "\n".join(f"{s}: {e}" for s, e in errors.items())


@each_release
def test_a_batch_slot(release):
    assert not (found := deviations(release, "batch", "slotBytes")), "\n".join(found)


@each_release
def test_a_host_slot(release):
    assert not (found := deviations(release, "host", "hostSlotBytes")), "\n".join(found)


@each_release
def test_exactly_the_modules_without_slots_are_reported(release):
    for setup, answer in theirs(release).items():
        if not setup.modules:
            continue
        report = ours(release, setup)
        if "refuses" in answer:
            assert any(TARGETS in problem["message"] for problem in report["problems"]) == answer["refuses"], setup
            continue
        said = [text for text in report["notes"] + [p["message"] for p in report["problems"]] if TARGETS in text]
        names = {name for text in said for name in text.partition("leave out ")[2].partition(", so")[0].split(", ")}
        names |= set(report["skippedModules"])
        assert names == set(setup.modules.split()) - set(answer["selected"]), setup


@each_release
def test_the_table_has_the_engines_flags(release):
    settings, table = answer_of(release)["settings"], oracle.table("memory", release)
    assert set(settings["names"]) - {*COUNTED.split(), *WITHOUT_EFFECT.split(), *NOT_COUNTED.split()} == set()
    assert table["hostFlag"] in settings["hostFlags"]
    assert table["batchFlag"] in settings["batchFlags"]
    assert (table["batchDefault"], table["hasTargetFlag"]) == (settings["batchDefault"], settings["hasTargetFlag"])


def uses_name(release: Release, path: str, name: str) -> bool:
    file = oracle.source_of(release) / path
    nodes = ast.walk(ast.parse(file.read_text())) if file.exists() else []
    return any(isinstance(node, ast.Name) and node.id == name for node in nodes)


@pytest.mark.parametrize(
    ("model", "path", "name"),
    [
        *((model, f"model_executor/models/{model}.py", "embedding_modules") for model in LATE_VOCABULARIES),
        ("deepseek_v3", "lora/model_manager.py", "wrapped_by_id"),
    ],
)
def test_our_figure_changes_in_the_version_that_introduces_a_name(model, path, name):
    """The tests above check the figures before and after."""
    first = next(number for number, release in enumerate(oracle.VLLM) if uses_name(release, path, name))
    setup = Setup(model, "--enable-lora-embedding-modules")
    oldest, before, after, newest = (ours(oracle.VLLM[n], setup)["slotBytes"] for n in (0, first - 1, first, -1))
    assert oldest == before != after == newest


@pytest.mark.parametrize("release", [Release("vllm", PINNED)], ids=str)
def test_serve_leaves_out_the_experts_and_no_usual_module(release):
    answers = theirs(release)
    for setup in served_setups():
        left_out = set(answers[Setup(setup.model)]["selected"]) - set(answers[setup]["selected"])
        assert left_out - {"gate", "router", "conv1d", "embed_tokens", "lm_head"} == {"experts"}, setup
