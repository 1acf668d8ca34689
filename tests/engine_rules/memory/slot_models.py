"""Base models with the widths of published ones, and adapters for them.

They have fewer layers, experts and tokens, in about the real proportions, because building a layer takes time even on
the meta device.
"""

import json
import math
import struct
from pathlib import Path
from typing import Any

Config = dict[str, Any]
LAYERS, EXPERTS = 4, 16


def decoder(kind: str, name: str, hidden: int, mlp: int, heads: tuple[int, int, int], **more: Any) -> Config:
    return {
        "model_type": kind,
        "architectures": [name],
        "hidden_size": hidden,
        "intermediate_size": mlp,
        "num_attention_heads": heads[0],
        "num_key_value_heads": heads[1],
        "head_dim": heads[2],
        "num_hidden_layers": LAYERS,
        "vocab_size": 32768,
        "max_position_embeddings": 4096,
        "torch_dtype": "bfloat16",
        "tie_word_embeddings": False,
        "pad_token_id": 0,
        "bos_token_id": 1,
        "eos_token_id": 2,
    } | more


def wrapped(kind: str, name: str, text: Config, vision: Config) -> Config:
    inner = {key: value for key, value in text.items() if key != "architectures"}
    outer = {"model_type": kind, "architectures": [name], "torch_dtype": "bfloat16", "tie_word_embeddings": False}
    return outer | {"text_config": inner, "vision_config": vision}


ROUTED = {"num_experts": EXPERTS, "num_experts_per_tok": 2}
LOCAL = {"num_local_experts": EXPERTS, "num_experts_per_tok": 2}
GROUPED = {
    "n_routed_experts": EXPERTS,
    "num_experts_per_tok": 2,
    "first_k_dense_replace": 1,
    "moe_layer_freq": 1,
    "n_group": 1,
    "topk_group": 1,
    "scoring_func": "sigmoid",
    "topk_method": "noaux_tc",
}
LATENT = GROUPED | {"kv_lora_rank": 512, "qk_nope_head_dim": 128, "qk_rope_head_dim": 64, "v_head_dim": 128}
LATENT["rope_scaling"] = {"type": "yarn", "factor": 2.0, "original_max_position_embeddings": 2048}
LINEAR = {
    "full_attention_interval": 4,
    "linear_num_key_heads": 16,
    "linear_key_head_dim": 128,
    "linear_num_value_heads": 32,
    "linear_value_head_dim": 128,
}
SHARED = ROUTED | {"moe_intermediate_size": 512, "shared_expert_intermediate_size": 512}
MROPE = {"rope_scaling": {"rope_type": "default", "mrope_section": [24, 20, 20], "mrope_interleaved": True}}
PARTIAL_ROPE = {"rope_parameters": {"rope_type": "default", "rope_theta": 1e7, "partial_rotary_factor": 0.25}}
QWEN_TOWER = {"depth": 1, "deepstack_visual_indexes": []}
SIGLIP = {"model_type": "siglip_vision_model", "num_hidden_layers": 1, "image_size": 896, "patch_size": 14}

MODELS: dict[str, Config] = {
    "llama": decoder("llama", "LlamaForCausalLM", 4096, 14336, (32, 8, 128)),
    "qwen2": decoder("qwen2", "Qwen2ForCausalLM", 3584, 18944, (28, 4, 128)),
    "qwen3": decoder("qwen3", "Qwen3ForCausalLM", 1024, 3072, (16, 8, 128), tie_word_embeddings=True),
    "mistral": decoder("mistral", "MistralForCausalLM", 5120, 14336, (32, 8, 128)),
    "gemma2": decoder("gemma2", "Gemma2ForCausalLM", 3584, 14336, (16, 8, 256), tie_word_embeddings=True)
    | {"hidden_act": "gelu_pytorch_tanh"},
    "phi3": decoder("phi3", "Phi3ForCausalLM", 3072, 8192, (32, 32, 96)),
    "qwen3_moe": decoder(
        "qwen3_moe", "Qwen3MoeForCausalLM", 2048, 6144, (32, 4, 128), moe_intermediate_size=768, **ROUTED
    ),
    "mixtral": decoder("mixtral", "MixtralForCausalLM", 4096, 14336, (32, 8, 128), **LOCAL),
    "gpt_oss": decoder("gpt_oss", "GptOssForCausalLM", 2880, 2880, (64, 8, 64), swiglu_limit=7.0, **LOCAL),
    "glm4_moe": decoder(
        "glm4_moe", "Glm4MoeForCausalLM", 4096, 10944, (96, 8, 128), moe_intermediate_size=1408, **GROUPED
    )
    | {"n_shared_experts": 1},
    "deepseek_v2": decoder("deepseek_v2", "DeepseekV2ForCausalLM", 2048, 10944, (16, 16, 64), **LATENT)
    | {"q_lora_rank": None, "moe_intermediate_size": 1408, "n_shared_experts": 2},
    "deepseek_v3": decoder("deepseek_v3", "DeepseekV3ForCausalLM", 7168, 18432, (128, 128, 64), **LATENT)
    | {"q_lora_rank": 1536, "moe_intermediate_size": 2048, "n_shared_experts": 1},
    "qwen3_next": decoder("qwen3_next", "Qwen3NextForCausalLM", 2048, 5120, (16, 2, 256), **LINEAR, **SHARED),
    "qwen3_5": wrapped(
        "qwen3_5",
        "Qwen3_5ForConditionalGeneration",
        decoder("qwen3_5_text", "", 4096, 12288, (16, 4, 256), **LINEAR, **PARTIAL_ROPE),
        QWEN_TOWER | {"out_hidden_size": 4096},
    ),
    "qwen3_5_moe": wrapped(
        "qwen3_5_moe",
        "Qwen3_5MoeForConditionalGeneration",
        decoder("qwen3_5_moe_text", "", 2048, 5120, (16, 2, 256), **LINEAR, **SHARED, **PARTIAL_ROPE),
        QWEN_TOWER | {"out_hidden_size": 2048},
    ),
    "qwen3_vl": wrapped(
        "qwen3_vl",
        "Qwen3VLForConditionalGeneration",
        decoder("qwen3_vl_text", "", 4096, 12288, (32, 8, 128), **MROPE),
        QWEN_TOWER | {"out_hidden_size": 4096},
    ),
    "gemma3": wrapped(
        "gemma3", "Gemma3ForConditionalGeneration", decoder("gemma3_text", "", 3840, 15360, (16, 8, 256)), SIGLIP
    )
    | {"tie_word_embeddings": True},
}


def write_model(directory: Path, config: Config) -> Path:
    directory.mkdir(parents=True, exist_ok=True)
    (directory / "config.json").write_text(json.dumps(config))
    return directory


def module_widths(config: Config, names: list[str]) -> dict[str, tuple[int, int]]:
    """The input and output of each module of a layer, for a model with plain attention."""
    hidden, mlp = config["hidden_size"], config["intermediate_size"]
    queries, keys = (config[key] * config["head_dim"] for key in ("num_attention_heads", "num_key_value_heads"))
    widths = {
        "self_attn.q_proj": (hidden, queries),
        "self_attn.k_proj": (hidden, keys),
        "self_attn.v_proj": (hidden, keys),
        "self_attn.qkv_proj": (hidden, queries + 2 * keys),
        "self_attn.o_proj": (queries, hidden),
        "mlp.gate_proj": (hidden, mlp),
        "mlp.up_proj": (hidden, mlp),
        "mlp.gate_up_proj": (hidden, 2 * mlp),
        "mlp.down_proj": (mlp, hidden),
    }
    chosen = {path: sizes for path, sizes in widths.items() if path.rpartition(".")[2] in names}
    for expert in range(EXPERTS if "experts" in names else 0):
        width = config["moe_intermediate_size"]
        for name, sizes in ("gate", (hidden, width)), ("up", (hidden, width)), ("down", (width, hidden)):
            chosen[f"mlp.experts.{expert}.{name}_proj"] = sizes
    return chosen


def write_adapter(directory: Path, config: Config, names: list[str], dtype: str = "BF16") -> Path:
    """Of rank 8, and all zeros."""
    rank, header, end = 8, {}, 0
    modules = module_widths(config, names)
    for layer in range(LAYERS):
        for path, (inputs, outputs) in modules.items():
            for factor, shape in ("A", [rank, inputs]), ("B", [outputs, rank]):
                start, end = end, end + math.prod(shape) * (4 if dtype == "F32" else 2)
                name = f"base_model.model.model.layers.{layer}.{path}.lora_{factor}.weight"
                header[name] = {"dtype": dtype, "shape": shape, "data_offsets": [start, end]}
    text = json.dumps(header).encode()
    text += b" " * (-len(text) % 8)
    directory.mkdir(parents=True, exist_ok=True)
    with (directory / "adapter_model.safetensors").open("wb") as file:
        file.write(struct.pack("<Q", len(text)) + text)
        file.truncate(8 + len(text) + end)
    targets = sorted({path.rpartition(".")[2] for path in modules})
    settings = {"peft_type": "LORA", "task_type": "CAUSAL_LM", "r": rank, "lora_alpha": 16, "target_modules": targets}
    (directory / "adapter_config.json").write_text(json.dumps(settings))
    return directory
