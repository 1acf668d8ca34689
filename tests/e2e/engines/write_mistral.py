"""write_mistral.py DIRECTORY: replaces a tiny model's config and weights with a Mistral in both of its layouts."""

import json
import shutil
import sys
from pathlib import Path

import mistral_common
import torch
from safetensors.torch import save_file
from transformers import MistralConfig, MistralForCausalLM

HEAD = 32
# Each setting has Transformers' name, Mistral's name and a value.
SETTINGS = [
    ("hidden_size", "dim", 128),
    ("intermediate_size", "hidden_dim", 256),
    ("num_hidden_layers", "n_layers", 2),
    ("num_attention_heads", "n_heads", 4),
    ("num_key_value_heads", "n_kv_heads", 2),
    ("head_dim", "head_dim", HEAD),
    ("rms_norm_eps", "norm_eps", 1e-5),
    ("vocab_size", "vocab_size", 32768),
    ("rope_theta", "rope_theta", 1e4),
    ("max_position_embeddings", "max_position_embeddings", 512),
]
NAMES = {
    "embed_tokens": "tok_embeddings",
    "lm_head": "output",
    "self_attn": "attention",
    "mlp": "feed_forward",
    "input_layernorm": "attention_norm",
    "post_attention_layernorm": "ffn_norm",
    "gate_proj": "w1",
    "down_proj": "w2",
    "up_proj": "w3",
} | {f"{letter}_proj": f"w{letter}" for letter in "qkvo"}

directory = Path(sys.argv[1])
torch.manual_seed(1)
settings = {name: value for name, _, value in SETTINGS}
model = MistralForCausalLM(MistralConfig(**settings, initializer_range=0.2, sliding_window=None))
model.save_pretrained(directory)
tensors = {}
for name, tensor in model.state_dict().items():
    # Mistral interleaves the halves that the rotary embedding pairs.
    is_rotated = "q_proj" in name or "k_proj" in name
    ordered = tensor.view(-1, 2, HEAD // 2, tensor.shape[1]).transpose(1, 2) if is_rotated else tensor
    parts = (NAMES.get(part, part) for part in name.removeprefix("model.").split("."))
    tensors[".".join(parts)] = ordered.reshape(tensor.shape).contiguous()
save_file(tensors, directory / "consolidated.safetensors")
(directory / "params.json").write_text(json.dumps({name: value for _, name, value in SETTINGS}))
tokenizer = Path(mistral_common.__file__).with_name("data") / "mistral_instruct_tokenizer_240323.model.v3"
shutil.copy(tokenizer, directory / "tokenizer.model.v3")
