"""vLLM's LoRA layers and model manager on the meta device."""

# ruff: noqa: E402
import copy
import dataclasses
import sys
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock, patch

import torch
from tensor_bytes import allocated_bytes
from vllm import platforms
from vllm.platforms.cpu import CpuPlatform

platforms.current_platform = CpuPlatform()  # a wheel for GPUs would find no device

from vllm.config import LoRAConfig, set_current_vllm_config
from vllm.distributed import init_distributed_environment, initialize_model_parallel, parallel_state
from vllm.engine.arg_utils import EngineArgs
from vllm.lora.layers import fused_moe
from vllm.lora.request import LoRARequest
from vllm.lora.worker_manager import LRUCacheWorkerLoRAManager
from vllm.model_executor.layers.fused_moe import unquantized_fused_moe_method as unquantized
from vllm.model_executor.layers.rotary_embedding import DeepseekScalingRotaryEmbedding as DeepseekRope
from vllm.model_executor.model_loader.utils import initialize_model
from vllm.model_executor.models import registry
from vllm.utils.argparse_utils import FlexibleArgumentParser
from vllm.utils.torch_utils import set_default_torch_dtype

registry._run_in_subprocess = lambda inspect: inspect()  # a new process would import everything again
PARSER = EngineArgs.add_cli_args(FlexibleArgumentParser())
KERNEL = MagicMock()
COMMON = "--enable-lora --enforce-eager --max-model-len 128 --skip-tokenizer-init"


def on_cpu(function: Any) -> Any:
    def wrapper(*arguments: Any, **named: Any) -> Any:
        with torch.device("cpu"):
            return function(*arguments, **named)

    return wrapper


# The map of a rank's experts is read while the model is built, so it needs values.
for module in list(sys.modules.values()):
    if "determine_expert_map" in getattr(module, "__dict__", {}):
        module.determine_expert_map = on_cpu(module.determine_expert_map)
DeepseekRope._compute_cos_sin_cache = on_cpu(DeepseekRope._compute_cos_sin_cache)
torch.ops._C.gelu_tanh_and_mul = None  # older versions look it up, and their kernels need an older torch


def select_any_backend(*arguments: Any, **named: Any) -> Any:
    """Newer versions have no kernel for experts with LoRA on a CPU."""
    try:
        return select_backend(*arguments, **named)
    except ValueError:
        return unquantized.UnquantizedMoeBackend.TRITON, MagicMock(is_monolithic=lambda: False)


select_backend = getattr(unquantized, "select_unquantized_moe_backend", None)
unquantized.select_unquantized_moe_backend = select_any_backend


def select_any_attention(*arguments: Any, **named: Any) -> str:
    """Older versions have no latent attention for CPUs."""
    try:
        return select_attention(*arguments, **named)
    except NotImplementedError:
        return f"{__name__}.ABSENT_ATTENTION"


ABSENT_ATTENTION = MagicMock(get_required_kv_cache_layout=lambda: None, get_name=lambda: "TRITON_MLA")
select_attention = CpuPlatform.get_attn_backend_cls
CpuPlatform.get_attn_backend_cls = staticmethod(select_any_attention)


def settings() -> dict[str, Any]:
    flags = {action.dest: action.option_strings for action in PARSER._actions}
    return {
        "names": [field.name for field in dataclasses.fields(LoRAConfig)],
        "hostFlags": flags["max_cpu_loras"],
        "batchFlags": flags["max_loras"],
        "batchDefault": PARSER.get_default("max_loras"),
        "hasTargetFlag": "lora_target_modules" in flags,
    }


def join_groups(config: Any, sizes: dict[str, int]) -> None:
    """Layers only ask their groups for a size and a rank, so groups of one process can pose as larger ones."""
    parallel = config.parallel_config
    if not torch.distributed.is_initialized():
        init_distributed_environment(1, 0, f"file://{Path.cwd()}/store", 0, "gloo")
        initialize_model_parallel()
        parallel_state._EP = copy.copy(parallel_state._TP)  # a dense model gets no group for experts
    for name, size in sizes.items():
        setattr(parallel, f"{name}_parallel_size", size)
    tensor, pipeline, data = sizes["tensor"], sizes["pipeline"], sizes["data"]
    for name, size in ("_TP", tensor), ("_PP", pipeline), ("_DP", data), ("_EP", tensor * data):
        group = getattr(parallel_state, name)
        group.world_size, group.ranks = size, list(range(size))
        group.rank = group.rank_in_group = size - 1


def replace_expert_kernels(network: torch.nn.Module) -> None:
    """The experts' LoRA layer attaches itself to a kernel that only a GPU has. Its buffers do not depend on that."""
    fused_moe.FusedMoEWithLoRA._inject_lora_into_fused_moe = lambda _: None
    fused_moe.FusedMoEWithLoRA.set_mapping = lambda *_: None
    fused_moe.FusedMoEKernelModularImpl = object
    fused_moe.FusedMoEModularMethod = lambda method, _: method
    for module in network.modules():
        if (kind := type(module)).__name__ == "UnquantizedFusedMoEMethod":
            members = {"is_monolithic": False, "supports_internal_mk": True, "moe_kernel": property(lambda _: KERNEL)}
            module.__class__ = type(kind.__name__, (kind,), members)


def build(model: Path, flags: list[str]) -> tuple[Any, Any, dict[str, int]]:
    """Returns the config, the worker's manager of adapters, and the parallel sizes."""
    arguments = EngineArgs.from_cli_args(PARSER.parse_args(["--model", str(model), *COMMON.split(), *flags]))
    sizes = {name: getattr(arguments, f"{name}_parallel_size") for name in ("tensor", "pipeline", "data")}
    for name in sizes:
        setattr(arguments, f"{name}_parallel_size", 1)
    with patch("vllm.triton_utils.HAS_TRITON", True):  # newer versions require it on CPUs
        config = arguments.create_engine_config()
    with set_current_vllm_config(config), set_default_torch_dtype(config.model_config.dtype):
        join_groups(config, sizes)
        with torch.device("meta"):
            network = initialize_model(config)
        replace_expert_kernels(network)
        worker = LRUCacheWorkerLoRAManager(config, torch.device("meta"), network.embedding_modules)
        worker.create_lora_manager(network, config)
    return config, worker, sizes


def measure(model: Path, flags: list[str], adapter: Path | None) -> dict[str, Any]:
    config, worker, sizes = build(model, flags)
    manager = worker._adapter_manager
    buffers = [
        value for layer in manager.modules.values() for key, value in vars(layer).items() if key.endswith("_stacked")
    ]
    parts = [part for packed in manager.packed_modules.values() for part in packed]
    answer = {
        "batch": allocated_bytes(buffers) // config.lora_config.max_loras,
        "selected": sorted(
            {"experts" if ".experts" in n else n.rpartition(".")[2] for n in [*manager.modules, *parts]}
        ),
    }
    if adapter:
        loaded = worker._load_adapter(LoRARequest("adapter", 1, str(adapter)))
        manager.add_adapter(loaded)
        kept = [[pair.lora_a, pair.lora_b] for pair in loaded.loras.values()]
        answer["host"] = allocated_bytes(kept) * sizes["tensor"] * sizes["pipeline"] * sizes["data"]
    return answer
