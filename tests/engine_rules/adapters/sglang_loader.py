"""SGLang's own model and LoRA manager on the CPU, without weights or kernels. Runs in SGLang's environment."""

import os
from pathlib import Path
from types import SimpleNamespace

import sglang.srt.utils
import torch
from sglang.srt import runtime_context
from sglang.srt.configs.load_config import LoadConfig
from sglang.srt.configs.model_config import ModelConfig
from sglang.srt.distributed import bootstrap, parallel_state
from sglang.srt.layers.moe.utils import initialize_moe_config
from sglang.srt.lora import utils
from sglang.srt.lora.lora_registry import LoRARef
from sglang.srt.model_executor import model_runner
from sglang.srt.model_loader.loader import _initialize_model
from sglang.srt.model_loader.utils import set_default_torch_dtype
from sglang.srt.server_args import ServerArgs

model_runner.cuda_graph_fully_disabled = lambda: True
sglang.srt.utils.get_device = lambda *_: "cpu"
torch.jit.script = lambda function, **_: function  # it cannot compile what sglang_cpu has wrapped


class Loader:
    """Adapters go into the last slot, which each one overwrites."""

    def __init__(self, model_directory: Path, options: dict):
        arguments = ServerArgs(
            model_path=str(model_directory),
            enable_lora=True,
            max_lora_rank=16,
            lora_target_modules=["all"],
            lora_backend="torch_native",
            device="cpu",
            attention_backend="triton",  # some models demand it; nothing is computed
            disable_radix_cache=True,
            dtype="bfloat16",
            context_length=128,
            skip_tokenizer_init=True,
            **options,
        )
        if torch.distributed.is_initialized():
            parallel_state.destroy_model_parallel()
            parallel_state.destroy_distributed_environment()
        runtime_context.reset_context()
        arguments.resolve_once()
        arguments.check_server_args()
        runtime_context.publish(arguments, role="scheduler", ranks=runtime_context.SpawnRanks(world_rank=0, gpu_id=0))
        store = f"file://{Path.cwd()}/store-{os.urandom(4).hex()}"
        bootstrap._init_parallel_groups(backend="gloo", dist_init_method=store, server_args=arguments, gpu_id=0)
        initialize_moe_config()
        config = ModelConfig.from_server_args(arguments)
        with set_default_torch_dtype(torch.bfloat16):
            model = _initialize_model(config, LoadConfig())
        runner = SimpleNamespace(
            model=model, model_config=config, load_config=LoadConfig(), dtype=torch.bfloat16, server_args=arguments
        )
        try:
            model_runner.ModelRunner.init_lora_manager(runner)
        except Exception as error:
            self.supports_lora, self.error = False, repr(error)
        else:
            self.supports_lora, self.manager = True, runner.lora_manager

    def module_names(self) -> set[str]:
        """SGLang has one list for all models."""
        return set(utils._KNOWN_LORA_TARGET_MODULES)

    def load(self, directory: Path, is_fused: bool) -> None:
        """Also makes the copy that SGLang makes for the first request, where an error ends the server."""
        manager = self.manager
        for earlier in list(manager.lora_refs.values()):
            manager._unload_lora_adapter(earlier)
        for buffer in [*self.slot("A"), *self.slot("B")]:
            buffer.zero_()
        reference = LoRARef(lora_name=directory.name, lora_path=str(directory), pinned=False)
        result = manager._load_lora_adapter(reference)
        if not result.success:
            raise ValueError(result.error_message)
        adapter, outer = manager.loras[reference.lora_id], (manager.embed_tokens_module, manager.lm_head_module)
        manager.memory_pool.load_lora_weight_to_buffer(reference.lora_id, -1, adapter, manager.lora_modules, *outer)

    def slot(self, factor: str) -> list[torch.Tensor]:
        pool = self.manager.memory_pool
        buffers = [buffer for layers in getattr(pool, f"{factor}_buffer").values() for buffer in layers]
        # Before 1.0 it also fills a buffer that no layer reads.
        for name, layer in ("embedding", self.manager.embed_tokens_module), ("lm_head", self.manager.lm_head_module):
            buffers += getattr(pool, f"{name}_{factor}_buffer").values() if layer is not None else []
        return [buffer[-1] for buffer in buffers if buffer is not None]
