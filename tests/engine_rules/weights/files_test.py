"""An engine's loader opens the same weights among the files that dynamod chooses as in the whole repository."""

import json
import subprocess
from pathlib import Path

import oracle
import pytest

from harness.base_models import sharded_model, write_files

SHARDED = sharded_model(1, shards=2, shard_bytes=8)
SHARDS = [name for name in SHARDED if name.endswith(".safetensors")]
TENSOR = SHARDED[SHARDS[0]]
CONFIG = {"config.json": b"{}"}
# Each has its files, and the load format of its model card.
LAYOUTS = {
    "other-formats": (CONFIG | {"model.safetensors": TENSOR, "pytorch_model.bin": b"x", "model.gguf": b"x"}, "auto"),
    "shards": (SHARDED, "auto"),
    "stale-shard": (SHARDED | {"model-00001-of-00003.safetensors": TENSOR}, "auto"),
    "unindexed-head": (SHARDED | {"mtp.safetensors": TENSOR}, "auto"),
    "head-without-index": (CONFIG | {"model.safetensors": TENSOR, "mtp.safetensors": TENSOR}, "auto"),
    "own-names": (CONFIG | {"text.safetensors": TENSOR, "vision.safetensors": TENSOR}, "auto"),
    "mistral": ({"params.json": b"{}", "consolidated.safetensors": TENSOR}, "mistral"),
    "both-layouts": (SHARDED | {"params.json": b"{}", "consolidated.safetensors": TENSOR}, "safetensors"),
}


@pytest.mark.parametrize("release", oracle.MAIN_RELEASES, ids=str)
def test_the_loader_misses_nothing(release, tmp_path):
    questions = []
    for layout, (files, load_format) in LAYOUTS.items():
        whole = write_files(tmp_path / "whole" / layout, files)
        report = json.loads(subprocess.check_output([oracle.DYNAMOD, "check", whole, "--output=json"]))
        names = report["names"] + (SHARDS if "model.safetensors.index.json" in report["names"] else [])
        assert len(names) == report["files"]
        chosen = write_files(tmp_path / "chosen" / layout, {name: files[name] for name in names})
        questions += [(str(whole), load_format), (str(chosen), load_format)]
    answers = oracle.ask(release, Path(__file__).with_name("ask_files.py"), questions)
    assert all(answers)
    assert dict(zip(LAYOUTS, answers[1::2], strict=True)) == dict(zip(LAYOUTS, answers[::2], strict=True))
