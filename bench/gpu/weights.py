"""Writes a model of Llama's kind and LoRA adapters with random weights. It needs only NumPy."""

import json
import math
import os
import zlib
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from statistics import NormalDist
from typing import Any, Literal

import numpy

Dtype = Literal["BF16", "F32"]
ADAPTER_FILE, ADAPTER_CONFIG = "adapter_model.safetensors", "adapter_config.json"
RANK = 16  # It is also vLLM's default limit.
ITEM_BYTES: dict[Dtype, int] = {"BF16": 2, "F32": 4}
# A linear layer multiplies the size of its input by this, as Llama 8B's does with the usual deviation of 0.02.
LAYER_GAIN = 1.28
# An adapter adds a change of this size for an input of size 1, which is enough to tell any two adapters apart.
ADAPTER_GAIN = 0.16
# Each random byte selects one of these values, which is many times quicker than drawing normal numbers.
QUANTILES = numpy.array([NormalDist().inv_cdf((n + 0.5) / 256) for n in range(256)], dtype=numpy.float32)
BLOCK_VALUES = 1 << 20


@dataclass(frozen=True)
class Shape:
    hidden: int
    inner: int
    layers: int
    heads: int
    kv_heads: int
    head_size: int
    vocabulary: int
    context: int

    def linears(self) -> dict[str, tuple[int, int]]:
        """Returns the outputs and inputs of each linear module of a layer."""
        queries, keys = self.heads * self.head_size, self.kv_heads * self.head_size
        return {
            "self_attn.q_proj": (queries, self.hidden),
            "self_attn.k_proj": (keys, self.hidden),
            "self_attn.v_proj": (keys, self.hidden),
            "self_attn.o_proj": (self.hidden, queries),
            "mlp.gate_proj": (self.inner, self.hidden),
            "mlp.up_proj": (self.inner, self.hidden),
            "mlp.down_proj": (self.hidden, self.inner),
        }


SHAPES = {
    "llama-8b": Shape(4096, 14336, 32, heads=32, kv_heads=8, head_size=128, vocabulary=128_256, context=131_072),
    "tiny": Shape(128, 256, 2, heads=2, kv_heads=2, head_size=64, vocabulary=2000, context=16_384),
}


@dataclass(frozen=True)
class Tensor:
    shape: tuple[int, ...]
    deviation: float
    mean: float = 0


def read_shape(model: Path) -> Shape:
    """Raises KeyError if the model's config is not of Llama's kind."""
    config = json.loads((model / "config.json").read_text())
    heads = config["num_attention_heads"]
    return Shape(
        hidden=config["hidden_size"],
        inner=config["intermediate_size"],
        layers=config["num_hidden_layers"],
        heads=heads,
        kv_heads=config.get("num_key_value_heads") or heads,
        head_size=config.get("head_dim") or config["hidden_size"] // heads,
        vocabulary=config["vocab_size"],
        context=config["max_position_embeddings"],
    )


def write_model(directory: Path, shape: Shape) -> None:
    norm, table = Tensor((shape.hidden,), deviation=0, mean=1), (shape.vocabulary, shape.hidden)
    layer = {name: Tensor(size, LAYER_GAIN / shape.hidden**0.5) for name, size in shape.linears().items()}
    layer |= {"input_layernorm": norm, "post_attention_layernorm": norm}
    shards = [
        {"model.embed_tokens.weight": Tensor(table, deviation=1), "model.norm.weight": norm},
        {"lm_head.weight": Tensor(table, LAYER_GAIN / shape.hidden**0.5)},
        *({f"model.layers.{n}.{name}.weight": tensor for name, tensor in layer.items()} for n in range(shape.layers)),
    ]
    files = {f"model-{n:05}-of-{len(shards):05}.safetensors": shard for n, shard in enumerate(shards, start=1)}
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        sizes = list(pool.map(lambda name: _write_tensors(directory / name, files[name], "BF16", name), files))
    weight_map = {tensor: name for name, shard in files.items() for tensor in shard}
    index = {"metadata": {"total_size": sum(sizes)}, "weight_map": weight_map}
    _write_json(directory / "model.safetensors.index.json", index)
    _write_config(directory, shape)
    _write_tokenizer(directory, shape.vocabulary)


def write_adapter(directory: Path, shape: Shape, dtype: Dtype, seed: str) -> None:
    """The adapter changes every linear module, and its alpha is twice its rank, as is common."""
    _write_lora(directory, shape.linears(), range(shape.layers), dtype, seed)


def write_small_adapter(directory: Path, shape: Shape) -> None:
    """The adapter has one module, so it takes a slot at almost no cost."""
    name, size = next(iter(shape.linears().items()))
    _write_lora(directory, {name: size}, range(1), "BF16", "small")


def link_adapter(directory: Path, original: Path, number: int) -> None:
    """Makes an adapter that shares the original's weights file. Each number gives another digest."""
    os.link(original / ADAPTER_FILE, directory / ADAPTER_FILE)
    config = json.loads((original / ADAPTER_CONFIG).read_text())
    _write_json(directory / ADAPTER_CONFIG, config | {"lora_dropout": (number + 1) / 1e6})  # Inference ignores it.


def _write_lora(
    directory: Path, modules: Mapping[str, tuple[int, int]], layers: range, dtype: Dtype, seed: str
) -> None:
    scale, tensors = 2, {}
    for layer in layers:
        for name, (outputs, inputs) in modules.items():
            prefix = f"base_model.model.model.layers.{layer}.{name}"
            tensors[f"{prefix}.lora_A.weight"] = Tensor((RANK, inputs), inputs**-0.5)
            tensors[f"{prefix}.lora_B.weight"] = Tensor((outputs, RANK), ADAPTER_GAIN / scale / RANK**0.5)
    _write_tensors(directory / ADAPTER_FILE, tensors, dtype, seed)
    config = {"peft_type": "LORA", "task_type": "CAUSAL_LM", "r": RANK, "lora_alpha": scale * RANK, "bias": "none"}
    _write_json(directory / ADAPTER_CONFIG, config | {"target_modules": [name.split(".")[1] for name in modules]})


def _write_tensors(path: Path, tensors: Mapping[str, Tensor], dtype: Dtype, seed: str) -> int:
    """Writes a safetensors file block by block, and returns the size of its values."""
    entries: dict[str, Any] = {"__metadata__": {"format": "pt"}}
    size = 0
    for name, tensor in tensors.items():
        end = size + math.prod(tensor.shape) * ITEM_BYTES[dtype]
        entries[name] = {"dtype": dtype, "shape": tensor.shape, "data_offsets": [size, end]}
        size = end
    header = json.dumps(entries).encode()
    header += b" " * (-len(header) % 8)
    random = numpy.random.default_rng(zlib.crc32(seed.encode()))
    with path.open("wb") as file:
        file.write(len(header).to_bytes(8, "little") + header)
        for tensor in tensors.values():
            floats = (QUANTILES * tensor.deviation + tensor.mean).astype("<f4")
            values = floats if dtype == "F32" else (floats.view("<u4") >> 16).astype("<u2")
            for left in range(math.prod(tensor.shape), 0, -BLOCK_VALUES):
                file.write(values.take(random.integers(256, size=min(left, BLOCK_VALUES), dtype=numpy.uint8)).data)
    return size


def _write_config(directory: Path, shape: Shape) -> None:
    config = {
        "architectures": ["LlamaForCausalLM"],
        "model_type": "llama",
        "hidden_size": shape.hidden,
        "intermediate_size": shape.inner,
        "num_hidden_layers": shape.layers,
        "num_attention_heads": shape.heads,
        "num_key_value_heads": shape.kv_heads,
        "head_dim": shape.head_size,
        "vocab_size": shape.vocabulary,
        "max_position_embeddings": shape.context,
        "rms_norm_eps": 1e-5,
        "rope_theta": 500_000.0,
        "hidden_act": "silu",
        "tie_word_embeddings": False,
        "torch_dtype": "bfloat16",
        "bos_token_id": 1,
        "eos_token_id": 2,
    }
    _write_json(directory / "config.json", config)


def _write_tokenizer(directory: Path, vocabulary: int) -> None:
    """Apart from three special tokens, token N is the word `tN`."""
    words = {"<unk>": 0, "<s>": 1, "</s>": 2} | {f"t{n}": n for n in range(3, vocabulary)}
    model = {"type": "WordLevel", "vocab": words, "unk_token": "<unk>"}
    tokenizer = {"version": "1.0", "added_tokens": [], "pre_tokenizer": {"type": "WhitespaceSplit"}, "model": model}
    _write_json(directory / "tokenizer.json", tokenizer)
    config = {
        "tokenizer_class": "PreTrainedTokenizerFast",
        "unk_token": "<unk>",
        "bos_token": "<s>",
        "eos_token": "</s>",
        "chat_template": "{% for message in messages %}t3 {{ message.content }} t4 {% endfor %}",
    }
    _write_json(directory / "tokenizer_config.json", config)


def _write_json(path: Path, document: Mapping[str, Any]) -> None:
    path.write_text(json.dumps(document))
