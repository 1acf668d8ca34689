"""What the choice of slots assumes: the size of a token in the KV cache, and that more slots cost only their memory."""

import ast
import json
import subprocess
from functools import cache
from pathlib import Path
from typing import Any

import oracle
import pytest
from oracle import Release
from slot_models import MODELS, Config

from harness.engine_environment import VLLM as PINNED

LLAMA = MODELS["llama"]
ORIGINAL = {"original_max_position_embeddings": 1024}
LLAMA3 = {"rope_type": "llama3", "factor": 32.0, "low_freq_factor": 1.0, "high_freq_factor": 4.0} | ORIGINAL
CACHES: dict[str, tuple[Config, str]] = {name: (config, "") for name, config in MODELS.items()} | {
    "two ranks": (LLAMA, "--tensor-parallel-size 2"),
    "more ranks than heads": (LLAMA, "--tensor-parallel-size 16"),
    "two stages": (LLAMA, "--pipeline-parallel-size 2"),
    "float32": (LLAMA, "--dtype float32"),
    "latent attention on two ranks": (MODELS["deepseek_v2"], "--tensor-parallel-size 2"),
    "linear scaling": (LLAMA | {"rope_scaling": {"rope_type": "linear", "factor": 4.0}}, ""),
    "llama3 scaling": (LLAMA | {"rope_scaling": LLAMA3}, ""),
}
FEW, MANY, SPECIALIZED = "--max-loras 8", "--max-loras 32", "--max-loras 32 --specialize-active-lora"


@cache
def answer() -> dict[str, Any]:
    question = {"caches": list(CACHES.values()), "starts": [FEW, MANY, SPECIALIZED]}
    return dict(oracle.ask(Release("vllm", PINNED), Path(__file__).with_name("ask_sizing.py"), question))


@pytest.mark.parametrize("name", CACHES)
def test_our_bounds_hold_for_vllms_cache(name: str) -> None:
    config, flags = CACHES[name]
    program = oracle.BUILD / "tests" / "engine_rules" / "engine_rules_cache"
    ours = json.loads(subprocess.check_output([program, json.dumps(config), flags], text=True))
    theirs = answer()["caches"][list(CACHES).index(name)]
    assert ours["most"] == theirs["all"]
    # A cache of windows alone counts its tokens in all layers.
    assert 0 < ours["least"] <= (theirs["full"] or theirs["all"])
    assert ours["context"] == theirs["context"]


def test_vllm_captures_more_graphs_for_more_slots_only_on_request() -> None:
    starts = answer()["starts"]
    assert starts[FEW]["graphs"] == starts[MANY]["graphs"] == [2, 2]
    assert min(starts[SPECIALIZED]["graphs"]) > 2


def test_vllm_warms_up_all_slots_with_one_adapter_in_ram() -> None:
    starts = answer()["starts"]
    assert 0 < starts[FEW]["dummies"] == starts[MANY]["dummies"]


@pytest.mark.parametrize("release", oracle.SGLANG, ids=str)
def test_sglangs_graphs_do_not_depend_on_its_slots(release: Release) -> None:
    def reads_slots(file: Path) -> bool:
        names = {getattr(node, "attr", "") for node in ast.walk(ast.parse(file.read_text()))}
        return bool(names & {"max_loras_per_batch", "max_device_loras"})

    files = list((oracle.source_of(release) / "srt" / "model_executor").rglob("*.py"))
    assert any("cuda_graph_runner" in file.name for file in files)
    # That file only passes the number to the pool of slots.
    assert [file.name for file in files if reads_slots(file)] == ["model_runner.py"]
