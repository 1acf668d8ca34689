"""vLLM's own model and LoRA manager on the CPU, without weights or kernels. Runs in vLLM's environment."""
# ruff: noqa: E402

import inspect
from pathlib import Path
from unittest.mock import MagicMock

import torch
from vllm import platforms
from vllm.platforms.cpu import CpuPlatform

platforms.current_platform = CpuPlatform()  # a wheel for GPUs would find no device
CpuPlatform.check_and_update_config = classmethod(lambda *_: None)  # it demands kernels

from vllm.config import set_current_vllm_config
from vllm.distributed import destroy_model_parallel, init_distributed_environment, initialize_model_parallel
from vllm.engine.arg_utils import EngineArgs
from vllm.lora.layers import fused_moe
from vllm.lora.request import LoRARequest
from vllm.lora.worker_manager import LRUCacheWorkerLoRAManager
from vllm.model_executor.layers.fused_moe import unquantized_fused_moe_method
from vllm.model_executor.model_loader.utils import initialize_model
from vllm.model_executor.models import registry, supports_lora
from vllm.utils.torch_utils import set_default_torch_dtype

registry._run_in_subprocess = lambda inspect_class: inspect_class()  # saves an import of vLLM for each model

# Some layers look up their kernels when they are built.
for kernel in ("silu_and_mul", "gelu_and_mul", "gelu_tanh_and_mul", "gelu_quick", "gelu_new", "gelu_fast"):
    if not hasattr(torch.ops._C, kernel):
        setattr(torch.ops._C, kernel, None)
if hasattr(unquantized_fused_moe_method, "select_unquantized_moe_backend"):
    unquantized_fused_moe_method.select_unquantized_moe_backend = lambda *_, **__: (MagicMock(), MagicMock())


def replace_expert_kernels(model: torch.nn.Module) -> None:
    """The experts' LoRA layer attaches itself to a kernel that only a GPU has. Loading does not use it."""
    fused_moe.FusedMoEWithLoRA._inject_lora_into_fused_moe = lambda _: None
    fused_moe.FusedMoEWithLoRA.set_mapping = lambda *_: None
    fused_moe.FusedMoEKernelModularImpl = object
    fused_moe.FusedMoEModularMethod = lambda method, *_: method
    members = {"is_monolithic": False, "supports_internal_mk": True, "moe_kernel": property(lambda _: MagicMock())}
    for module in model.modules():
        if getattr(module, "_is_mixtral_format", False) is None:  # it learns this from the base model's weights
            module._is_mixtral_format = False
        if (kind := type(module)).__name__ == "UnquantizedFusedMoEMethod":
            module.__class__ = type(kind.__name__, (kind,), members)


class Loader:
    """Has one slot, which each adapter overwrites."""

    def __init__(self, model_directory: Path, options: dict):
        arguments = EngineArgs(
            model=str(model_directory),
            enable_lora=True,
            max_lora_rank=16,
            dtype="bfloat16",
            enforce_eager=True,
            max_model_len=128,
            block_size=32,
            skip_tokenizer_init=True,
            **options,
        )
        config = arguments.create_engine_config()
        with set_current_vllm_config(config), set_default_torch_dtype(torch.bfloat16):
            if not torch.distributed.is_initialized():
                init_distributed_environment(1, 0, f"file://{Path.cwd()}/store", 0, "gloo")
            destroy_model_parallel()
            initialize_model_parallel()  # the groups depend on the model
            model = initialize_model(config)
            replace_expert_kernels(model)
            self.supports_lora = supports_lora(model)
            if self.supports_lora:
                self.worker = LRUCacheWorkerLoRAManager(config, torch.device("cpu"), model.embedding_modules)
                self.worker.create_lora_manager(model, config)

    def module_names(self) -> set[str]:
        """The names by which an adapter reaches the LoRA layers of the decoder."""
        manager = self.worker._adapter_manager
        paths = [part for path in manager.modules for part in manager.packed_modules.get(path, [path])]
        return {path.rpartition(".")[2] for path in paths if "layers." in path and ".experts" not in path}

    def load(self, directory: Path, is_fused: bool) -> None:
        self.worker.remove_all_adapters()
        # The agent sends this field for fused experts.
        has_field = "is_3d_lora_weight" in inspect.signature(LoRARequest).parameters
        fields = {"is_3d_lora_weight": is_fused} if has_field else {}
        self.worker.add_adapter(LoRARequest(directory.name, 1, str(directory), **fields))

    def slot(self, factor: str) -> list[torch.Tensor]:
        found = []
        for module in self.worker._adapter_manager.modules.values():
            names = [f"{part}lora_{factor.lower()}_stacked" for part in ("w13_", "w2_")]
            if not hasattr(module, names[0]):
                names = [f"lora_{factor.lower()}_stacked", *(["full_weight_stacked"] if factor == "B" else [])]
            for name in names:
                stacks = getattr(module, name, ())
                found += [stacks] if torch.is_tensor(stacks) else stacks
        return found
