"""write_adapters.py DIRECTORY [TOKENIZER]: base models, and adapters for them that PEFT writes.

Runs in PEFT's environment. The result is DIRECTORY/BASE/model and DIRECTORY/BASE/adapters/NAME, and the keys of
LoraConfig in DIRECTORY/keys.json. Some adapters are edited after PEFT has saved them, in the ways that trainers and
people do. Without a tokenizer, a base model is only its config.json.
"""

import json
import math
import sys
from collections.abc import Callable
from dataclasses import dataclass, field, fields
from pathlib import Path

import bases
import peft
import torch
from safetensors.torch import load_file, save_file

ATTENTION = ["q_proj", "k_proj", "v_proj", "o_proj"]
PREFIX = "base_model.model."
FUSED = ["mlp.experts.gate_up_proj", "mlp.experts.down_proj"]
Tensors = dict[str, torch.Tensor]


@dataclass
class Recipe:
    options: dict = field(default_factory=dict)  # of LoraConfig
    trained_on: Callable[[str], torch.nn.Module] = bases.make
    trained: bool = True
    saving: dict = field(default_factory=dict)  # arguments of save_pretrained
    weights: Callable[[Tensors], Tensors] | None = None
    text: Callable[[str], str] | None = None  # of adapter_config.json


def lora(**options) -> Recipe:
    return Recipe(options)


def resized(options: dict | None = None, **sizes) -> Recipe:
    return Recipe(options or {}, lambda base: bases.make(base, **sizes))


def renamed(old: str, new: str, **options) -> Recipe:
    return Recipe(options, weights=lambda tensors: {name.replace(old, new, 1): t for name, t in tensors.items()})


def converted(dtype: torch.dtype) -> Recipe:
    return Recipe(weights=lambda tensors: {name: tensor.to(dtype) for name, tensor in tensors.items()})


def spoiled(value: float, dtype: torch.dtype) -> Recipe:
    def edit(tensors: Tensors) -> Tensors:
        tensors[max(tensors)][-1, -1] = value
        return {name: tensor.to(dtype) for name, tensor in tensors.items()}

    return Recipe(weights=edit)


def with_members(members: str) -> Recipe:
    """Appends to the JSON object, so that a key may occur twice."""
    return Recipe(text=lambda text: f"{text.rstrip()[:-1]}, {members}}}")


def without(key: str) -> Recipe:
    return Recipe(text=lambda text: json.dumps({k: v for k, v in json.loads(text).items() if k != key}))


def per_expert(tensors: Tensors, experts: range = range(4)) -> Tensors:
    """The layout of transformers 4, which had a module for each expert."""
    result = {name: tensor for name, tensor in tensors.items() if ".experts." not in name}
    for layer in range(2):
        for expert in experts:
            for module, (inputs, outputs) in {"gate": (96, 64), "up": (96, 64), "down": (64, 96)}.items():
                path = f"{PREFIX}model.layers.{layer}.mlp.experts.{expert}.{module}_proj"
                result[f"{path}.lora_A.weight"] = torch.randn(8, inputs) / 10
                result[f"{path}.lora_B.weight"] = torch.randn(outputs, 8) / 10
    return result


LLAMA = {
    "plain": lora(),
    "all-linear": lora(target_modules="all-linear"),
    "regex": lora(target_modules=r".*\.(q|v)_proj"),
    "only-q": lora(target_modules=["q_proj"]),
    "only-v": lora(target_modules=["v_proj"]),
    "only-up": lora(target_modules=["up_proj"]),
    "only-gate": lora(target_modules=["gate_proj"]),
    "only-down": lora(target_modules=["down_proj"]),
    "excluded": lora(target_modules="all-linear", exclude_modules=["o_proj"]),
    "one-layer": lora(layers_to_transform=[1], layers_pattern="layers"),
    "rank-1": lora(r=1),
    "rank-16": lora(r=16),
    "rank-17": lora(r=17),
    "rank-pattern": lora(target_modules=ATTENTION, rank_pattern={"o_proj": 4}),
    "rank-pattern-high": lora(target_modules=ATTENTION, rank_pattern={"o_proj": 32}),
    "rank-pattern-all-low": lora(r=32, rank_pattern={"q_proj": 8, "v_proj": 8}),
    "alpha-pattern": lora(alpha_pattern={"v_proj": 64}),
    "alpha-0": lora(lora_alpha=0),
    "alpha-fraction": lora(lora_alpha=2.5),
    "dropout": lora(lora_dropout=0.1),
    "rslora": lora(use_rslora=True),
    "dora": lora(use_dora=True),
    "bias-all": lora(bias="all"),
    "lora-bias": lora(lora_bias=True),
    "gaussian": lora(init_lora_weights="gaussian"),
    "orthogonal": lora(init_lora_weights="orthogonal"),
    "pissa": lora(init_lora_weights="pissa"),
    "pissa-niter": lora(init_lora_weights="pissa_niter_2"),
    "olora": lora(init_lora_weights="olora"),
    "mica": lora(init_lora_weights="mica"),
    "nora": lora(init_lora_weights="nora"),
    "alora": lora(alora_invocation_tokens=[7, 8]),
    "replicated": lora(layer_replication=[(0, 2), (1, 2)]),
    "kasa": lora(kasa_config=peft.KasaConfig()),
    "velora": lora(velora_config=peft.VeloraConfig()),
    "monteclora": lora(monteclora_config=peft.MontecloraConfig()),
    "bdlora": lora(
        target_modules=["up_proj", "down_proj"],
        use_bdlora=peft.BdLoraConfig(target_modules_bd_a=["down_proj"], target_modules_bd_b=["up_proj"], nblocks=2),
    ),
    "trainable-tokens": lora(trainable_token_indices=[7, 8]),
    "saved-head": lora(modules_to_save=["lm_head"]),
    "saved-norm": lora(modules_to_save=["input_layernorm"]),
    "saved-embeddings": Recipe(saving={"save_embedding_layers": True}),
    "embedding": lora(target_modules=["embed_tokens"]),
    "head": lora(target_modules=["lm_head"]),
    "parameter": lora(target_modules=[], target_parameters=["self_attn.o_proj.weight"]),
    "untrained": Recipe(trained=False),
    "float16": converted(torch.float16),
    "bfloat16": converted(torch.bfloat16),
    "float64": converted(torch.float64),
    "float8": converted(torch.float8_e4m3fn),
    "nan": spoiled(math.nan, torch.float32),
    "infinite": spoiled(-math.inf, torch.bfloat16),
    "wider": resized(hidden_size=192),
    "narrower": resized(hidden_size=48),
    "deeper": resized(num_hidden_layers=3),
    "shallower": resized(num_hidden_layers=1),
    "more-key-heads": resized(num_key_value_heads=6),
    "wider-mlp": resized({"target_modules": ["down_proj"]}, intermediate_size=192),
    "more-tokens": resized({"target_modules": ["embed_tokens"]}, vocab_size=448),
    "fewer-tokens": resized({"target_modules": ["embed_tokens"]}, vocab_size=320),
    "more-tokens-head": resized({"target_modules": ["lm_head"]}, vocab_size=448),
    "fused-names": Recipe({"target_modules": ["qkv_proj"]}, lambda _: bases.make("phi3")),
    "backbone": Recipe(trained_on=lambda base: bases.make(base).model),
    "compiled": renamed(PREFIX, f"{PREFIX}_orig_mod."),
    "distributed": renamed(PREFIX, f"module.{PREFIX}"),
    "checkpointed": renamed(".self_attn", "._checkpoint_wrapped_module.self_attn"),
    "half-checkpointed": renamed(".1.self_attn", ".1._checkpoint_wrapped_module.self_attn"),
    "wrapped-twice": renamed(PREFIX, PREFIX * 2),
    "no-prefix": renamed(PREFIX, ""),
    "half-prefix": renamed(PREFIX, "base_model."),
    "adapter-name": renamed(".weight", ".default.weight"),
    "other-block": renamed("self_attn", "attention"),
    "multimodal-names": renamed(".layers", ".language_model.layers"),
    "no-b": Recipe(weights=lambda tensors: {name: t for name, t in tensors.items() if "lora_B" not in name}),
    "json-nan": with_members('"loss": NaN, "best": -Infinity, "huge": 1e999, "seed": 1' + "0" * 400),
    "json-surrogate": with_members(r'"note": "\ud83d"'),
    "json-deep": with_members('"tree": ' + "[" * 100 + "]" * 100),
    "json-twice": with_members('"r": 64, "r": 8.0'),
    "json-twice-high": with_members('"r": 64'),
    "json-truthy": with_members('"use_dora": "false"'),
    "json-null-bias": with_members('"bias": null'),
    "json-other-targets": with_members('"target_modules": ["o_proj"]'),
    "json-lower-case": with_members('"peft_type": "lora"'),
    "json-bom": Recipe(text=lambda text: "\ufeff" + text),
    "no-alpha": without("lora_alpha"),
    "no-type": without("peft_type"),
}
TEXT_ONLY = r".*language_model.*\.(q|v|down)_proj"
# As older versions of PEFT write it. This one adds pre_classifier, which vLLM refuses.
TWO_HEADS = with_members('"modules_to_save": ["classifier", "score"]').text
RECIPES = {
    "llama": LLAMA,
    "qwen2": {
        "plain": lora(target_modules="all-linear"),
        "bias-lora-only": lora(bias="lora_only"),
        "embedding": lora(target_modules=["q_proj", "embed_tokens"], ensure_weight_tying=True),
        "head": lora(target_modules=["q_proj", "lm_head"]),
    },
    "phi3": {
        "plain": lora(target_modules="all-linear"),
        "split-names": Recipe(trained_on=lambda _: bases.make("qwen2")),
        "more-key-heads": resized({"target_modules": ["qkv_proj"]}, num_key_value_heads=4),
        "wider-mlp": resized({"target_modules": ["gate_up_proj"]}, intermediate_size=192),
    },
    "classifier": {
        "as-saved": lora(task_type="SEQ_CLS"),
        "plain": Recipe({"task_type": "SEQ_CLS"}, text=TWO_HEADS),
        "backbone": Recipe({"task_type": "FEATURE_EXTRACTION"}, lambda base: bases.make(base).model),
        "wider-head": Recipe(
            {"task_type": "SEQ_CLS"},
            weights=lambda tensors: tensors | {f"{PREFIX}score.weight": torch.ones(3, 128)},
            text=TWO_HEADS,
        ),
        "undeclared-head": Recipe({"task_type": "SEQ_CLS"}, text=with_members('"modules_to_save": null').text),
        "untrained-backbone": Recipe({"task_type": "SEQ_CLS"}, trained=False, text=TWO_HEADS),
    },
    "gemma3": {
        "plain": lora(target_modules=TEXT_ONLY),
        "with-tower": lora(target_modules="all-linear"),
        "only-tower": lora(target_modules=["fc1"]),
        "text-names": Recipe(trained_on=lambda _: bases.make("gemma3_text")),
        "older-names": renamed("model.language_model.", "language_model.model.", target_modules=TEXT_ONLY),
        "short-names": renamed("model.language_model.", "language_model.", target_modules=TEXT_ONLY),
        "wider": resized({"target_modules": TEXT_ONLY}, intermediate_size=192),
        "embedding": lora(target_modules=["embed_tokens"]),
    },
    "qwen2_5_vl": {
        "plain": lora(),
        "with-tower": lora(target_modules="all-linear"),
        "only-tower": lora(target_modules=["qkv"]),
        "text-names": Recipe(trained_on=lambda _: bases.make("qwen2")),
        "wider-text-names": Recipe(trained_on=lambda _: bases.make("qwen2", hidden_size=256)),
    },
    "qwen3_moe": {
        "attention": lora(),
        "fused": lora(target_parameters=FUSED),
        "per-expert": Recipe(weights=per_expert),
        "some-experts": Recipe(weights=lambda tensors: per_expert(tensors, range(3))),
        "more-experts": Recipe(weights=lambda tensors: per_expert(tensors, range(5))),
    },
    "gpt_oss": {
        "attention": lora(),
        "fused": lora(target_parameters=FUSED),
        "only-fused": lora(target_modules=[], target_parameters=FUSED),
        "fused-rank-32": lora(target_parameters=FUSED, r=32),
        "fused-half": lora(target_parameters=FUSED[:1]),
        "fused-wider": resized({"target_parameters": FUSED}, intermediate_size=192),
    },
}


def write(base: str, recipe: Recipe, folder: Path) -> None:
    model = recipe.trained_on(base)
    options = {"r": 8, "lora_alpha": 16, "target_modules": ["q_proj", "v_proj"]}
    if hasattr(model, "lm_head"):
        options["task_type"] = "CAUSAL_LM"
    model = peft.get_peft_model(model, peft.LoraConfig(**options | recipe.options))
    with torch.no_grad():
        for name, parameter in model.named_parameters():
            if parameter.requires_grad and (recipe.trained or "lora_" not in name):
                parameter.add_(torch.randn_like(parameter) / 10)
    model.save_pretrained(folder, **recipe.saving)
    weights, config = folder / "adapter_model.safetensors", folder / "adapter_config.json"
    if recipe.weights:
        save_file({name: tensor.clone() for name, tensor in recipe.weights(load_file(weights)).items()}, weights)
    if recipe.text:
        config.write_text(recipe.text(config.read_text()))


def main(directory: Path, tokenizer: Path | None = None) -> None:
    for base, recipes in RECIPES.items():
        if tokenizer:
            bases.save(base, directory / base / "model", tokenizer)
        else:
            model = bases.make(base)
            model.config.architectures = [type(model).__name__]
            model.config.save_pretrained(directory / base / "model")
        for name, recipe in recipes.items():
            write(base, recipe, directory / base / "adapters" / name)
    keys = [option.name for option in fields(peft.LoraConfig)]
    (directory / "keys.json").write_text(json.dumps(keys))


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
