"""write_architectures.py DIRECTORY TYPE...: a small config of each model type, and adapters in the trainers' layouts.

Runs in PEFT's environment. The result is DIRECTORY/TYPE/model/config.json and DIRECTORY/TYPE/adapters/NAME. Names and
shapes come from transformers' model on the meta device. Tinker's names are those that tinker-cookbook 0.8 converts.
"""

import json
import sys
from pathlib import Path

import peft
import torch
import transformers as tf
from safetensors.torch import save_file
from transformers.models.auto import modeling_auto

RANK, EXPERTS, HIDDEN, EXPERT_WIDTH, TOKENS = 2, 4, 512, 64, 384
SIZES = {
    "vocab_size": TOKENS,
    "vocab_size_per_layer_input": TOKENS,
    "hidden_size": HIDDEN,
    "intermediate_size": 192,
    "intermediate_size_mlp": 192,
    "moe_intermediate_size": EXPERT_WIDTH,
    "shared_expert_intermediate_size": 128,
    "num_attention_heads": 4,
    "num_key_value_heads": 2,
    "num_experts": EXPERTS,
    "num_local_experts": EXPERTS,
    "n_routed_experts": EXPERTS,
    "num_experts_per_tok": 2,
    "n_group": 1,
    "topk_group": 1,
    "first_k_dense_replace": 1,
    "linear_num_key_heads": 2,
    "linear_num_value_heads": 4,
    "q_lora_rank": 96,
    "max_position_embeddings": 1024,
    "original_max_position_embeddings": 1024,
}
USUAL = ["q_proj", "k_proj", "v_proj", "o_proj", "gate_proj", "up_proj", "down_proj"]
# One of each way to stack projections, for adapters with a part of a stack.
PARTIAL = {"llama", "seed_oss", "qwen3_5", "deepseek_v3"}
# The families that Tinker trains.
TINKER = {"llama", "qwen3", "qwen3_moe", "qwen3_5", "qwen3_5_moe", "qwen3_vl_moe", "gpt_oss", "deepseek_v3"}
YARN = {"rope_type": "yarn", "rope_theta": 1e4, "factor": 2.0, "original_max_position_embeddings": 512}
DEEPSEEK = {"num_key_value_heads": 4, "moe_layer_freq": 1, "rope_parameters": YARN}
DEEPSEEK |= {"scoring_func": "sigmoid", "topk_method": "noaux_tc", "n_group": 1, "topk_group": 1}
# Where published checkpoints differ from the defaults of transformers.
PUBLISHED = {
    "bert": {"position_embedding_type": "absolute"},
    "deepseek_v2": {"q_lora_rank": None, "num_experts_per_tok": 2, **DEEPSEEK},
    "deepseek_v3": DEEPSEEK,
    "exaone4": {"sliding_window_pattern": "LG"},
    "gpt_oss": {"swiglu_limit": 7.0},
    "gemma2": {"hidden_act": "gelu_pytorch_tanh"},
    "gemma4_text": {"hidden_size_per_layer_input": 256},
    "glm4_moe": {"head_dim": 128},
    "glm4v_moe_text": {"head_dim": 128, "use_qk_norm": False},
    "lfm2": {"block_dim": HIDDEN, "block_ff_dim": 192, "conv_dim": HIDDEN, "layer_types": ["conv", "full_attention"]},
    "qwen3_vl_moe_text": {"norm_topk_prob": True},
    "xlm-roberta": {"position_embedding_type": "absolute"},
}
# Sizes that have no usable default.
UNSET = {
    "gemma4": {"vision_config": {}},
    "qwen2_vl": {"vision_config": {"in_chans": 3}},
    "ministral": {"head_dim": 128},
    "nemotron": {"num_key_value_heads": 2},
}

Pair = tuple[tuple[int, ...], tuple[int, ...]]  # the shapes of lora_A and lora_B
Pairs = dict[str, Pair]


def pair(inputs: int, outputs: int, rank: int = RANK) -> Pair:
    return (rank, inputs), (outputs, rank)


def leaf(path: str) -> str:
    return path.rpartition(".")[2]


def shrink(config: dict, decoder: str) -> dict:
    """Two layers of different kinds in the decoder, and one in each encoder."""
    is_decoder = config.get("model_type") == decoder and "text_config" not in config
    layers = config.get("num_hidden_layers")
    result = {}
    for key, value in config.items():
        if key == "per_layer_config":
            result[key] = {"1": next(iter(value.values()))}
        elif isinstance(value, dict) and key.endswith("_config"):
            result[key] = shrink(value, decoder)
        elif isinstance(value, list) and len(value) == layers and key != "architectures":
            result[key] = [value[0], next((kind for kind in value if kind != value[0]), value[0])][: 1 + is_decoder]
        elif key in ("num_hidden_layers", "depth", "encoder_layers", "num_layers"):
            result[key] = 1 + is_decoder
        elif key in ("out_hidden_size", "projection_dim"):
            result[key] = HIDDEN
        elif key in ("deepstack_visual_indexes", "fullatt_block_indexes"):
            result[key] = [0]
        elif key == "vision_feature_layer":
            result[key] = -1
        elif key == "moe_layers":
            result[key] = [0, 1]
        elif key == "pad_token_id":
            result[key] = 0
        else:
            result[key] = SIZES.get(key, value) if is_decoder and value else value
    return result | (PUBLISHED.get(decoder, {}) if is_decoder else {})


def make_model(kind: str) -> tf.PreTrainedModel:
    default = tf.AutoConfig.for_model(kind, **UNSET.get(kind, {}))
    config = type(default).from_dict(shrink(default.to_dict(), default.get_text_config().model_type))
    names = (
        modeling_auto.MODEL_FOR_CAUSAL_LM_MAPPING_NAMES
        | modeling_auto.MODEL_FOR_IMAGE_TEXT_TO_TEXT_MAPPING_NAMES
        | {"granite_speech": "GraniteSpeechForConditionalGeneration"}
        | {"qwen2_5_omni": "Qwen2_5OmniForConditionalGeneration"}
        | {"bert": "BertModel", "xlm-roberta": "XLMRobertaModel"}
    )
    config.architectures = [names[kind]]
    if kind == "qwen2_5_omni":
        config.enable_audio_output = False
    with torch.device("meta"):
        return getattr(tf, names[kind])(config)


def all_linear(kind: str) -> tuple[Pairs, dict]:
    """What PEFT saves for "all-linear", with the targets that it writes into the config."""
    with torch.device("meta"):
        model = peft.get_peft_model(make_model(kind), peft.LoraConfig(r=RANK, target_modules="all-linear"))
    shapes = {name.removeprefix("base_model.model."): tuple(value.shape) for name, value in model.named_parameters()}
    paths = [name.removesuffix(".lora_A.default.weight") for name in shapes if ".lora_A." in name]
    pairs = {path: (shapes[f"{path}.lora_A.default.weight"], shapes[f"{path}.lora_B.default.weight"]) for path in paths}
    config = model.peft_config["default"]
    patterns = {"rank_pattern": config.rank_pattern, "alpha_pattern": config.alpha_pattern}
    return pairs, {"target_modules": sorted(config.target_modules), **patterns}


class Layouts:
    """Each adapter is its pairs and the members of its config; by default, the config lists the pairs' names."""

    def __init__(self, kind: str):
        self.kind = kind
        self.model = make_model(kind)
        self.modules = dict(self.model.named_modules())
        self.adapters: dict[str, tuple[Pairs, dict]] = {}
        embeddings = [path for path in self.modules if leaf(path) == "embed_tokens"]
        self.prefix = embeddings[0].removesuffix("embed_tokens") if embeddings else ""
        self.decoder = {
            path: pair(*reversed(module.weight.shape))
            for path, module in self.modules.items()
            if path.startswith(f"{self.prefix}layers.") and getattr(getattr(module, "weight", None), "ndim", 0) == 2
        }
        # Routers are linear modules in transformers 4, and parameters in 5.
        self.linear = {
            path: shapes
            for path, shapes in self.decoder.items()
            if isinstance(self.modules[path], torch.nn.Linear) and leaf(path) not in ("gate", "router")
        }
        self.output = {path: shapes for path, shapes in self.linear.items() if leaf(path) == "o_proj"}
        self.experts = {path: module for path, module in self.modules.items() if leaf(path) == "experts"}

    def add(self, name: str, pairs: Pairs, **config) -> None:
        if pairs:
            self.adapters[name] = pairs, config

    def renamed(self, pairs: Pairs, prefix: str) -> Pairs:
        return {path.replace(self.prefix, prefix, 1): shapes for path, shapes in pairs.items()}

    def add_peft(self) -> None:
        self.adapters["all-linear"] = all_linear(self.kind)
        if not self.prefix:
            return
        self.add("listed", self.linear)
        self.add("shorthand", self.linear, target_modules="all-linear")
        if self.prefix != "model.":
            pairs, config = self.adapters["all-linear"]
            self.add("all-linear-shorthand", pairs, **config | {"target_modules": "all-linear"})
        for name in sorted({leaf(path) for path in self.decoder} - set(USUAL)):
            pairs = self.output | {path: shapes for path, shapes in self.decoder.items() if leaf(path) == name}
            self.add(f"listed-{name}", pairs)
            self.add(f"shorthand-{name}", pairs, target_modules="all-linear")
        for name in ("q_proj", "v_proj", "up_proj") if self.kind in PARTIAL else ():
            self.add(f"alone-{name}", {path: shapes for path, shapes in self.linear.items() if leaf(path) == name})
        head = next(path for path in self.modules if leaf(path) == "lm_head")
        self.add("head", self.output | {head: pair(HIDDEN, TOKENS)})
        self.add("embedding", self.output | {f"{self.prefix}embed_tokens": pair(TOKENS, HIDDEN)})
        if self.kind == "llama":
            self.add("unlisted-head", self.output | {head: pair(HIDDEN, TOKENS)}, target_modules=["o_proj"])
            self.add("absent-target", self.output, target_modules=["o_proj", "c_attn"])
        if self.prefix != "model.":
            self.add("text-names", self.renamed(self.output, "model."))
            self.add("older-names", self.renamed(self.output, "language_model.model."))

    def add_unsloth(self) -> None:
        """Its default lists the usual names, whether or not the model has them."""
        self.add("unsloth", {path: s for path, s in self.linear.items() if leaf(path) in USUAL}, target_modules=USUAL)

    def add_experts(self) -> None:
        fused, each, numbered, stacked = {}, {}, {}, {}
        for path, module in self.experts.items():
            width = module.down_proj.numel() // (EXPERTS * HIDDEN)
            fused[f"{path}.base_layer"] = pair(HIDDEN, 2 * width, EXPERTS * RANK)
            fused[path] = pair(width, HIDDEN, EXPERTS * RANK)
            # Tinker shares the factor on the hidden side between the experts.
            stacked[f"{path}.w1"] = stacked[f"{path}.w3"] = (1, RANK, HIDDEN), (EXPERTS, width, RANK)
            stacked[f"{path}.w2"] = (EXPERTS, RANK, width), (1, HIDDEN, RANK)
            gate, down, up = ("w1", "w2", "w3") if self.kind == "mixtral" else ("gate_proj", "down_proj", "up_proj")
            block = path.replace(".mlp.", ".block_sparse_moe.") if self.kind == "mixtral" else path
            for number in range(EXPERTS):
                each[f"{block}.{number}.{gate}"] = each[f"{block}.{number}.{up}"] = pair(HIDDEN, width)
                each[f"{block}.{number}.{down}"] = pair(width, HIDDEN)
                numbered[f"{path}.gate_up_projs.{number}"] = pair(HIDDEN, 2 * width)
                numbered[f"{path}.down_projs.{number}"] = pair(width, HIDDEN)
        self.add("fused-experts", self.output | fused, target_modules=["o_proj"])
        self.add("each-expert", self.output | each)
        self.add("each-expert-shorthand", self.output | each, target_modules="all-linear")
        if self.kind == "gpt_oss":
            self.add("unsloth-experts", self.output | numbered, target_modules=["o_proj", "down_projs.0"])
            self.add("unsloth-experts-shorthand", self.output | numbered, target_modules="all-linear")
        if self.kind in TINKER:
            self.add("tinker-experts", self.renamed(self.output | stacked, "model."), target_modules="all-linear")

    def add_tinker(self) -> None:
        pairs = {}
        for path, shapes in self.renamed(self.linear, "model.").items():
            if leaf(path) == "in_proj_qkv":
                attention = self.modules[path.replace("model.", self.prefix, 1).rpartition(".")[0]]
                widths = {"q": attention.key_dim, "k": attention.key_dim, "v": attention.value_dim}
                pairs |= {path.removesuffix("qkv") + part: pair(HIDDEN, width) for part, width in widths.items()}
            elif leaf(path) not in ("in_proj_a", "in_proj_b", "shared_expert_gate"):
                pairs[path.replace(".self_attn", ".attn") if self.kind == "gpt_oss" else path] = shapes
        self.add("tinker", pairs, target_modules="all-linear")
        self.add("tinker-head", pairs | {"model.unembed_tokens": pair(HIDDEN, TOKENS)}, target_modules="all-linear")
        self.add("tinker-listed", pairs)


def save(folder: Path, pairs: Pairs, config: dict) -> None:
    tensors = {}
    for path, shapes in pairs.items():
        for factor, shape in zip("AB", shapes, strict=True):
            suffix = f"lora_embedding_{factor}" if leaf(path) == "embed_tokens" else f"lora_{factor}.weight"
            tensors[f"base_model.model.{path}.{suffix}"] = torch.randn(shape, dtype=torch.bfloat16)
    folder.mkdir(parents=True)
    save_file(tensors, folder / "adapter_model.safetensors")
    usual = {"peft_type": "LORA", "r": RANK, "lora_alpha": 2 * RANK, "target_modules": sorted(set(map(leaf, pairs)))}
    (folder / "adapter_config.json").write_text(json.dumps(usual | config))


def write(kind: str, folder: Path) -> None:
    layouts = Layouts(kind)
    config = layouts.model.config
    if hasattr(config.get_text_config(), "linear_num_key_heads"):
        config.get_text_config().full_attention_interval = 2
    config.save_pretrained(folder / "model")
    # Published configs have the older key, which is all that some engines read.
    file = folder / "model" / "config.json"
    file.write_text(file.read_text().replace('"num_local_experts":', f'"num_experts": {EXPERTS}, "num_local_experts":'))
    if kind in ("qwen2_vl", "qwen2_5_vl"):  # vLLM reads it to build the encoder
        tf.Qwen2VLImageProcessor().save_pretrained(folder / "model")
    layouts.add_peft()
    layouts.add_unsloth()
    if layouts.experts:
        layouts.add_experts()
    if kind in TINKER:
        layouts.add_tinker()
    for name, adapter in layouts.adapters.items():
        save(folder / "adapters" / name, *adapter)


if __name__ == "__main__":
    torch.manual_seed(1)
    tf.logging.set_verbosity_error()
    for argument in sys.argv[2:]:
        write(argument, Path(sys.argv[1]) / argument)
