"""write_shapes.py DIRECTORY TYPE...: adapters with the shapes of transformers' default model of each type.

Runs in PEFT's environment; the models get no weights. DIRECTORY/TYPE has config.json, the adapter `right` with one
pair for each kind of linear module in the decoder, and the adapters `input` and `output`, in which that side of each
pair is one too wide.
"""

import json
import re
import sys
from pathlib import Path

import torch
import transformers as tf
from safetensors.torch import save_file
from transformers.models.auto.modeling_auto import MODEL_FOR_IMAGE_TEXT_TO_TEXT_MAPPING_NAMES as MULTIMODAL


def decoder_modules(model: tf.PreTrainedModel) -> dict[str, torch.nn.Linear]:
    layers = set(model.get_decoder().layers.modules())
    kinds = {}
    for path, module in model.named_modules():
        if module in layers and isinstance(module, torch.nn.Linear):
            kinds.setdefault(re.sub(r"\d+\.", "", path), (path, module))
    return dict(kinds.values())


def write(kind: str, folder: Path) -> None:
    config = tf.AutoConfig.for_model(kind)
    config.get_text_config().pad_token_id = None  # some defaults are outside their own vocabulary
    with torch.device("meta"):
        model = (tf.AutoModelForImageTextToText if kind in MULTIMODAL else tf.AutoModelForCausalLM).from_config(config)
    config.save_pretrained(folder)
    for name, (more_in, more_out) in {"right": (0, 0), "input": (1, 0), "output": (0, 1)}.items():
        tensors = {}
        for path, module in decoder_modules(model).items():
            tensors[f"base_model.model.{path}.lora_A.weight"] = torch.ones(1, module.in_features + more_in)
            tensors[f"base_model.model.{path}.lora_B.weight"] = torch.ones(module.out_features + more_out, 1)
        (folder / name).mkdir()
        save_file(tensors, folder / name / "adapter_model.safetensors")
        options = {"peft_type": "LORA", "r": 1, "lora_alpha": 1, "target_modules": "all-linear"}
        (folder / name / "adapter_config.json").write_text(json.dumps(options))


if __name__ == "__main__":
    for argument in sys.argv[2:]:
        write(argument, Path(sys.argv[1]) / argument)
