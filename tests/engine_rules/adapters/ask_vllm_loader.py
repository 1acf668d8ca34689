"""ask_vllm_loader.py FILE BASE...: as ask_vllm.py, for a wheel of vLLM whose kernels need a GPU.

The wheel's own code builds the model on the CPU, loads each adapter and activates it. Nothing is computed: "changed"
means that weights have arrived in the adapter's slot. An adapter that an engine flag or a field of the load request
is meant for is tried again with that, and the result is its "with_flag".
"""

import json
import multiprocessing
import os
import sys
import tempfile
from pathlib import Path

os.environ["VLLM_TARGET_DEVICE"] = "cpu"

import torch
from vllm.config import set_current_vllm_config
from vllm.distributed import init_distributed_environment, initialize_model_parallel
from vllm.engine.arg_utils import EngineArgs
from vllm.lora.request import LoRARequest
from vllm.lora.worker_manager import LRUCacheWorkerLoRAManager
from vllm.model_executor.model_loader.utils import initialize_model
from vllm.utils.argparse_utils import FlexibleArgumentParser
from vllm.utils.torch_utils import set_default_torch_dtype

# For a base model: the flag, and the adapters that are tried with it.
FLAGS = {
    "llama": ("--enable-lora-embedding-modules", ["embedding", "head", "fewer-tokens"]),
    "qwen3_moe": ("--enable-mixed-moe-lora-format", ["fused"]),
}
Verdict = dict[str, str]


def start(base: Path, flags: list[str]) -> LRUCacheWorkerLoRAManager:
    arguments = f"--model {base / 'model'} --enable-lora --max-lora-rank 16 --enforce-eager --max-model-len 128"
    parsed = EngineArgs.add_cli_args(FlexibleArgumentParser()).parse_args([*arguments.split(), *flags])
    config = EngineArgs.from_cli_args(parsed).create_engine_config()
    with set_current_vllm_config(config), set_default_torch_dtype(config.model_config.dtype):
        if not torch.distributed.is_initialized():
            store = tempfile.mkdtemp(dir=base)
            init_distributed_environment(1, 0, f"file://{store}/store", 0, "gloo")
            initialize_model_parallel()
        model = initialize_model(config)
        manager = LRUCacheWorkerLoRAManager(config, torch.device("cpu"), model.embedding_modules)
        manager.create_lora_manager(model, config)
    return manager


def has_weights(manager: LRUCacheWorkerLoRAManager) -> bool:
    for module in manager._adapter_manager.modules.values():
        for name in ("lora_b_stacked", "w13_lora_b_stacked", "w2_lora_b_stacked", "full_weight_stacked"):
            stacks = getattr(module, name, ())
            if any(stack.any() for stack in ([stacks] if torch.is_tensor(stacks) else stacks)):
                return True
    return False


def verdict(manager: LRUCacheWorkerLoRAManager, request: LoRARequest) -> Verdict:
    """There is one slot, which each activation overwrites."""
    try:
        manager.add_adapter(request)
        return {"verdict": "changed" if has_weights(manager) else "unchanged"}
    except Exception as error:
        return {"verdict": "refused", "error": repr(error)[:300]}
    finally:
        manager.remove_all_adapters()


def judge(base: Path, file: str) -> None:
    manager = start(base, [])
    verdicts = {
        folder.name: verdict(manager, LoRARequest(folder.name, number, str(folder)))
        for number, folder in enumerate(sorted((base / "adapters").iterdir()), 1)
    }
    if base.name in FLAGS:
        flag, names = FLAGS[base.name]
        manager = start(base, [flag])
        for name in names:
            request = LoRARequest(name, 1, str(base / "adapters" / name), is_3d_lora_weight=name == "fused")
            verdicts[name]["with_flag"] = verdict(manager, request)["verdict"]
    (base / file).write_text(json.dumps(verdicts, indent=1))


if __name__ == "__main__":
    failed = False
    for argument in sys.argv[2:]:  # a process for each model; forking saves the imports
        child = multiprocessing.get_context("fork").Process(target=judge, args=(Path(argument), sys.argv[1]))
        child.start()
        child.join()
        failed = failed or child.exitcode != 0
    sys.exit(failed)
