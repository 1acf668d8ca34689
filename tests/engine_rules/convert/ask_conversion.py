"""ask_conversion.py ENGINE QUESTION ANSWER: compares our conversion with what vLLM does. Runs in vLLM's environment.

The question names our converter, a model and its adapters, whose weights this script replaces.
"""

import json
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import patch

import torch
from safetensors.torch import load_file, save_file

sys.path.insert(0, str(Path(__file__).parents[1] / "adapters"))
from vllm_loader import Loader

# These exponents of float32 reach from below the least value of each type to near its largest.
EXPONENTS = {"bfloat16": (0, 250), "float16": (100, 138)}
ENDINGS = torch.tensor([0, 0x0FFF, 0x1000, 0x1001, 0x3000, 0x7FFF, 0x8000, 0x8001, 0xFFFF], dtype=torch.int32)


def awkward_values(shape: torch.Size, dtype: str) -> torch.Tensor:
    """Half of the values are at or beside a tie. They include subnormal ones and both zeros."""
    low, high = EXPONENTS[dtype]
    bits = torch.randint(low << 23, high << 23, shape, dtype=torch.int32)
    ties = bits & ~0xFFFF | ENDINGS[torch.randint(len(ENDINGS), shape)]
    values = torch.where(torch.rand(shape) < 0.5, bits, ties).view(torch.float32)
    return values * (torch.rand(shape) < 0.99) * (torch.randint(2, shape) * 2 - 1)


def slot_bits(loader: Loader, directory: Path) -> torch.Tensor:
    loader.load(directory, is_fused=False)
    return torch.cat([buffer.view(torch.int16).flatten() for buffer in loader.slot("A") + loader.slot("B")])


def compare(loader: Loader, adapter: Path, dtype: str) -> dict:
    weights = adapter / "adapter_model.safetensors"
    save_file({name: awkward_values(tensor.shape, dtype) for name, tensor in load_file(weights).items()}, weights)
    copy = Path(f"{adapter.name}-{dtype}").absolute()
    subprocess.run([QUESTION["converter"], adapter, copy, QUESTION["model"], "90", f"--lora-dtype={dtype}"], check=True)
    config = json.loads((copy / "adapter_config.json").read_text())
    original, converted = slot_bits(loader, adapter), slot_bits(loader, copy)
    return {
        "values": original.count_nonzero().item(),
        "differences": (original != converted).sum().item(),
        "types": sorted({str(tensor.dtype) for tensor in load_file(copy / weights.name).values()}),
        "scale": config["lora_alpha"] / config["r"],
    }


def automatic_types() -> list[dict]:
    """Returns vLLM's choice and ours for each family that it treats apart, type of a config, card and task."""
    from vllm.config import model

    rows = []
    for family in ("llama", *model._FLOAT16_NOT_SUPPORTED_MODELS):
        for dtype in ("bfloat16", "float16", "float32"):
            Path("config.json").write_text(json.dumps({"model_type": family, "dtype": dtype}))
            for capability in (75, 80):
                command = [QUESTION["converter"], QUESTION["adapters"][0], "unused", "config.json", str(capability)]
                ours = subprocess.check_output(command, text=True)
                with patch.object(model, "current_platform", card(capability)):
                    chosen = {
                        str(model._resolve_auto_dtype(family, getattr(torch, dtype), is_pooling_model=pools))
                        for pools in (False, True)
                    }
                rows.append({"case": [family, dtype, capability], "ours": ours, "theirs": sorted(chosen)})
    return rows


def card(capability: int) -> SimpleNamespace:
    """The CUDA platform cannot be imported without a driver, so this repeats its list of types."""
    types = [torch.bfloat16, torch.float16, torch.float32][0 if capability >= 80 else 1 :]
    return SimpleNamespace(supported_dtypes=types, get_device_name=str, get_device_capability=lambda: None)


if __name__ == "__main__":
    QUESTION = json.loads(Path(sys.argv[2]).read_text())
    torch.manual_seed(1)
    answer = {}
    for dtype in EXPONENTS:
        loader = Loader(Path(QUESTION["model"]), {"lora_dtype": dtype})
        answer[dtype] = {Path(path).name: compare(loader, Path(path), dtype) for path in QUESTION["adapters"]}
    answer["automatic"] = automatic_types()
    Path(sys.argv[3]).write_text(json.dumps(answer))
