"""ask_loader.py ENGINE QUESTION ANSWER: what the engine's loader does with adapters. Runs in the engine's environment.

The question is a list of models, each with its directory, the names of adapters, and options of the engine. The
engine's own code builds the model, loads each adapter and copies it into a slot. Nothing is computed: a module counts
as applied if its lora_A has arrived in the slot.
"""

import importlib
import json
import re
import sys
import traceback
from pathlib import Path

import torch
from safetensors.torch import load_file

MARK = 4  # this many random 16-bit values identify a matrix


def marks(matrices: torch.Tensor) -> set[int]:
    """The start of each row."""
    if matrices.dim() < 2 or matrices.shape[-1] < MARK:
        return set()
    return set(
        matrices[..., :MARK].to(torch.bfloat16).reshape(-1, MARK).contiguous().view(torch.int64).flatten().tolist()
    )


def verdict(loader, directory: Path) -> dict:
    tensors = load_file(directory / "adapter_model.safetensors")
    try:
        loader.load(directory, is_fused=any(".experts.lora_A" in name for name in tensors))
    except Exception as error:
        # vLLM lists the modules that it does not know.
        listed = re.findall(r"'([\w.]+)[' ]", str(error).partition(" but received ")[2])
        return {"verdict": "refused", "error": repr(error)[-300:], "unknown": listed}
    arrived = set()
    for buffer in loader.slot("A"):
        arrived |= marks(buffer) | marks(buffer.mT)  # vLLM transposes an embedding's matrix
    factors = {name: tensor for name, tensor in tensors.items() if "lora_A" in name or "lora_embedding_A" in name}
    skipped = [name.split(".lora_")[0] for name, tensor in factors.items() if not marks(tensor) & arrived]
    in_slot = sum(buffer.float().abs().sum().item() for buffer in loader.slot("B"))
    in_file = sum(tensor.float().abs().sum().item() for name, tensor in tensors.items() if "lora_B" in name)
    return {"verdict": "changed" if in_slot else "unchanged", "skipped": skipped, "scale": in_slot / (in_file or 1)}


def judge(engine: str, model: dict) -> dict:
    base = Path(model["directory"])
    try:
        loader = importlib.import_module(f"{engine}_loader").Loader(base / "model", model["options"])
    except Exception:
        return {"failure": traceback.format_exc()[-1500:]}
    if not loader.supports_lora:
        return {"refusal": getattr(loader, "error", "")}
    adapters = {name: verdict(loader, base / "adapters" / name) for name in model["adapters"]}
    return {"modules": sorted(loader.module_names()), "adapters": adapters}


if __name__ == "__main__":
    importlib.import_module(f"{sys.argv[1]}_loader")
    answers = [judge(sys.argv[1], model) for model in json.loads(Path(sys.argv[2]).read_text())]
    Path(sys.argv[3]).write_text(json.dumps(answers))
