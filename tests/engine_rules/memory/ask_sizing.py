"""ask_sizing.py vllm QUESTION ANSWER: the KV cache of each model, and what the number of batch slots changes at a start."""

import json
import sys
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import vllm_slots
from slot_models import write_model
from tensor_bytes import allocated_bytes
from vllm.config import set_current_vllm_config
from vllm.lora.request import LoRARequest
from vllm.v1.cudagraph_dispatcher import CudagraphDispatcher
from vllm.v1.kv_cache_interface import AttentionSpec, FullAttentionSpec
from vllm.v1.worker.gpu.lora_utils import get_lora_capture_cases


def cache_of(model: Path, flags: str) -> dict[str, int]:
    config, _, _ = vllm_slots.build(model, flags.split())
    with set_current_vllm_config(config):
        layers = config.compilation_config.static_forward_context.values()
        specs = [layer.get_kv_cache_spec(config) for layer in layers if hasattr(layer, "get_kv_cache_spec")]

    def token_bytes(kind: type) -> int:
        return sum(spec.real_page_size_bytes // spec.block_size for spec in specs if isinstance(spec, kind))

    context = config.model_config.get_and_verify_max_len(None)
    return {"full": token_bytes(FullAttentionSpec), "all": token_bytes(AttentionSpec), "context": context}


def start_of(model: Path, flags: str) -> dict[str, Any]:
    config, worker, _ = vllm_slots.build(model, flags.split())
    lora, compilation = config.lora_config, config.compilation_config
    dispatcher = SimpleNamespace(
        vllm_config=config, compilation_config=compilation, specialize_lora_count=lora.specialize_active_lora
    )
    with worker.dummy_lora_cache():  # as the profile run and the capture of graphs do
        for number in range(1, lora.max_loras + 1):
            worker.add_dummy_lora(LoRARequest(f"warmup_{number}", number, "/absent"), rank=8)
        adapters = worker._adapter_manager.list_adapters().values()
        dummies = allocated_bytes([[pair.lora_a, pair.lora_b] for each in adapters for pair in each.loras.values()])
    return {
        # vLLM has two model runners.
        "graphs": [
            len(CudagraphDispatcher._get_lora_cases(dispatcher)),
            len(get_lora_capture_cases(lora, compilation)),
        ],
        "dummies": dummies,
    }


if __name__ == "__main__":
    question = json.loads(Path(sys.argv[2]).read_text())
    models = [write_model(Path(str(n)).absolute(), config) for n, (config, _) in enumerate(question["caches"])]
    answer = {
        "caches": [cache_of(model, flags) for model, (_, flags) in zip(models, question["caches"], strict=True)],
        "starts": {flags: start_of(models[0], flags) for flags in question["starts"]},
    }
    Path(sys.argv[3]).write_text(json.dumps(answer))
