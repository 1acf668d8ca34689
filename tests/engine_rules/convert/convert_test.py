"""The converted copies that agents hand to vLLM, against what vLLM makes of the original files."""

import json
from pathlib import Path

import oracle
import pytest

from harness import tiny_model

# Each pair is a rank and an alpha. Most of their scales are exact in no binary type.
SCALES = [(16, 32), (8, 8), (12, 16), (7, 0.3), (3, -10), (4, 0)]
WIDTH = 33  # The largest tensors then take more than one block of the converter.


@pytest.fixture(scope="module", params=oracle.GPU_RUNTIMES, ids=str)
def answer(request, tmp_path_factory):
    directory = tmp_path_factory.mktemp("convert")
    tiny_model.write_model(directory / "model", width=WIDTH)
    adapters = [directory / f"r{rank}" for rank, _ in SCALES]
    for adapter, (rank, alpha) in zip(adapters, SCALES, strict=True):
        tiny_model.write_adapter(adapter, 1, rank, width=WIDTH)
        config = adapter / "adapter_config.json"
        config.write_text(json.dumps(json.loads(config.read_text()) | {"lora_alpha": alpha}))
    question = {
        "converter": str(oracle.BUILD / "tests/engine_rules/engine_rules_convert"),
        "model": str(directory / "model"),
        "adapters": list(map(str, adapters)),
    }
    return oracle.ask(request.param, Path(__file__).with_name("ask_conversion.py"), question)


@pytest.mark.parametrize("dtype", ["bfloat16", "float16"])
def test_the_slot_gets_the_same_bits_without_a_cast_or_a_scale(answer, dtype):
    assert len(answer[dtype]) == len(SCALES)
    for name, result in answer[dtype].items():
        assert result["values"] > 50_000, name
        assert (result["differences"], result["types"], result["scale"]) == (0, [f"torch.{dtype}"], 1), name


def test_a_type_that_serve_takes_for_certain_is_the_one_that_vllm_chooses(answer):
    certain = [row for row in answer["automatic"] if row["ours"]]
    assert {row["ours"] for row in certain} == {"bfloat16", "float16"}
    assert [row for row in certain if row["theirs"] != [f"torch.{row['ours']}"]] == []
