"""SGLang's LoRA manager and memory pool on the meta device."""

import argparse
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import MagicMock

import torch
from sglang.srt import runtime_context
from sglang.srt.configs.load_config import LoadConfig
from sglang.srt.configs.model_config import ModelConfig
from sglang.srt.distributed import bootstrap, parallel_state
from sglang.srt.distributed.device_communicators import pynccl, shm_broadcast
from sglang.srt.layers.moe.utils import initialize_moe_config
from sglang.srt.lora.lora_registry import LoRARef
from sglang.srt.model_executor import model_runner
from sglang.srt.model_loader.loader import _initialize_model
from sglang.srt.model_loader.utils import set_default_torch_dtype
from sglang.srt.server_args import ServerArgs
from tensor_bytes import allocated_bytes
from torch.testing._internal.distributed.fake_pg import FakeStore

PARSER = argparse.ArgumentParser()
ServerArgs.add_cli_args(PARSER)
COMMON = (
    "--enable-lora --max-lora-rank 16 --lora-target-modules all --lora-backend torch_native --device cpu "
    "--attention-backend intel_amx --context-length 128 --skip-tokenizer-init --disable-custom-all-reduce "
    "--disable-radix-cache"
)

# This process is one rank of groups whose other ranks do not exist.
new_group = torch.distributed.new_group
torch.distributed.new_group = lambda ranks, **_: new_group(ranks, backend="fake")
pynccl.PyNcclCommunicator = MagicMock()
shm_broadcast.MessageQueue.create_from_process_group = lambda *_, **__: None
model_runner.cuda_graph_fully_disabled = lambda: True


def settings() -> dict[str, Any]:
    actions = {flag: action for action in PARSER._actions for flag in action.option_strings}
    batch = actions["--max-loras-per-batch"]
    return {
        "names": [flag[2:].replace("-", "_") for flag in actions if "lora" in flag],
        "hostFlags": actions["--max-loaded-loras"].option_strings,
        "batchFlags": batch.option_strings,
        "batchDefault": getattr(PARSER.parse_args(["--model-path", "m"]), batch.dest),
        "hasTargetFlag": "--lora-target-modules" in actions,
    }


def join_groups(arguments: ServerArgs) -> int:
    """Returns the number of processes."""
    if torch.distributed.is_initialized():
        parallel_state.destroy_model_parallel()
        parallel_state.destroy_distributed_environment()
    runtime_context.reset_context()
    arguments.resolve_once()
    arguments.check_server_args()
    size = arguments.tp_size * arguments.pp_size
    ranks = runtime_context.SpawnRanks(world_rank=size - 1, gpu_id=0)
    runtime_context.publish(arguments, role="scheduler", ranks=ranks)
    torch.distributed.init_process_group("fake", store=FakeStore(), rank=size - 1, world_size=size)
    bootstrap._init_parallel_groups(backend="gloo", dist_init_method="", server_args=arguments, gpu_id=0)
    initialize_moe_config()
    return size


def measure(model: Path, flags: list[str], adapter: Path | None) -> dict[str, Any]:
    arguments = ServerArgs.from_cli_args(PARSER.parse_args(["--model-path", str(model), *COMMON.split(), *flags]))
    processes = join_groups(arguments)
    config = ModelConfig.from_server_args(arguments)
    with set_default_torch_dtype(config.dtype), torch.device("meta"):
        network = _initialize_model(config, LoadConfig())
    runner = SimpleNamespace(
        model=network, model_config=config, load_config=LoadConfig(), dtype=config.dtype, server_args=arguments
    )
    model_runner.ModelRunner.init_lora_manager(runner)
    manager = runner.lora_manager
    pool = manager.memory_pool
    buffers = [value for key, value in vars(pool).items() if key.endswith("_buffer")]
    answer = {"batch": allocated_bytes(buffers) // len(pool.buffer_id_to_uid)}
    if adapter:
        reference = LoRARef(lora_name="adapter", lora_path=str(adapter), pinned=False)
        answer["refuses"] = not manager._load_lora_adapter(reference).success
        if not answer["refuses"]:
            kept = [layer.weights for layer in manager.loras[reference.lora_id].layers]
            answer["host"] = allocated_bytes(kept) * processes
    return answer
