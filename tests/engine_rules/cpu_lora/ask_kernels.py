"""ask_kernels.py ENGINE QUESTION ANSWER: which weights vLLM's LoRA layers for CPUs apply, with every slot full.

The question may name the directory of our correction, which is then imported first.
"""

import ast
import inspect
import itertools
import json
import sys
from pathlib import Path
from typing import Any

QUESTION = json.loads(Path(sys.argv[2]).read_text())
if QUESTION:
    sys.path.insert(0, QUESTION)
    import dynamod_cpu_lora  # noqa: F401

import torch  # noqa: E402
from vllm.config import CacheConfig  # noqa: E402
from vllm.lora.layers import LoRAMapping  # noqa: E402
from vllm.lora.punica_wrapper import get_punica_wrapper  # noqa: E402
from vllm.platforms.cpu import CpuPlatform  # noqa: E402

SLOTS, WIDTH, RANK = 3, 8, 4
# The adapter of each token, which is its slot plus one. 0 is the base model.
BATCHES = {"mixed": (0, 0, 3, 1, 0, 2, 2), "base": (0, 0), "adapters": (1, 2, 3)}


def wrong_tokens(adapters: tuple[int, ...], is_prefill: bool) -> dict[str, set[str]]:
    """For each kind of layer, the owners of the tokens whose output is not x + x A B with their own A and B."""
    layers = get_punica_wrapper(len(adapters), len(adapters), "cpu")
    layers.update_metadata(LoRAMapping(adapters, adapters, is_prefill), list(range(1, SLOTS + 1)), SLOTS + 1, WIDTH)
    down, up = torch.randn(SLOTS, 1, RANK, WIDTH), torch.randn(SLOTS, 1, WIDTH, RANK)
    inputs = torch.randn(len(adapters), WIDTH)
    # An embedding layer looks its rows of A up itself, those of the base model's tokens in slot 0.
    looked_up = torch.stack([down[max(adapter - 1, 0), 0] @ row for adapter, row in zip(adapters, inputs, strict=True)])
    outputs = {kind: inputs.clone() for kind in ("linear", "embedding", "logits")}
    halves = tuple(up.chunk(2, dim=2))  # as for a layer that merges two projections
    layers.add_lora_linear(outputs["linear"], inputs, (down, down), halves, 1.0, (WIDTH // 2, WIDTH // 2))
    layers.add_lora_embedding(outputs["embedding"], looked_up, up)
    layers.add_lora_logits(outputs["logits"], inputs, down, up, 1.0)

    wrong: dict[str, set[str]] = {kind: set() for kind in outputs}
    for (kind, output), (token, adapter) in itertools.product(outputs.items(), enumerate(adapters)):
        expected = inputs[token] + (up[adapter - 1, 0] @ looked_up[token] if adapter else 0)
        if not torch.allclose(output[token], expected, atol=1e-4):
            wrong[kind].add("adapter" if adapter else "base")
    return wrong


def is_prompt_right(adapter: int) -> bool:
    """The log-probabilities of a prompt have a row for each token, and one slot number for all of them."""
    layers = get_punica_wrapper(5, 1, "cpu")
    layers.update_metadata(LoRAMapping((adapter,) * 5, (adapter,), True), [1], 2, 1)
    logits, weights = torch.zeros(5, 1), torch.ones(1, 1, 1, 1)
    layers.add_lora_logits(logits, torch.ones(5, 1), weights, weights, 1.0)
    return bool((logits == adapter).all())


def block_sizes() -> list[Any]:
    """The numbers that the platform assigns to the size of the KV cache's blocks."""
    tree = ast.parse(inspect.getsource(CpuPlatform))
    assignments = [node for node in ast.walk(tree) if isinstance(node, ast.Assign)]
    values = [node.value for node in assignments if ast.unparse(node.targets[0]) == "cache_config.block_size"]
    return [value.value for value in values if isinstance(value, ast.Constant)]


if __name__ == "__main__":
    torch.manual_seed(1)
    answer = {
        "wrong": sorted(
            f"{owner} tokens in {kind}, {batch} batch, {'prefill' if is_prefill else 'decode'}"
            for (batch, adapters), is_prefill in itertools.product(BATCHES.items(), (True, False))
            for kind, owners in wrong_tokens(adapters, is_prefill).items()
            for owner in owners
        ),
        "prompts": [is_prompt_right(0), is_prompt_right(1)],
        "operations": [name for name in vars(type(get_punica_wrapper(1, 1, "cpu"))) if not name.startswith("_")],
        "block_sizes": block_sizes(),
        "labels": CacheConfig(block_size=128).metrics_info(),
    }
    Path(sys.argv[3]).write_text(json.dumps(answer))
