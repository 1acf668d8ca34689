"""Runs in the environment of a GPU runtime's vLLM: takes commands through its start-up checks on faked hardware.

The machine has no CUDA toolkit. Only the driver's answers and the compiled extensions are faked.
"""

import json
import logging
import multiprocessing
import os
import shutil
import sys
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest import mock

os.environ.update(VLLM_TARGET_DEVICE="cuda", FLASHINFER_WORKSPACE_BASE=str(Path.cwd()))
for extension in ("_C_stable_libtorch", "_qutlass_C", "vllm_flash_attn._vllm_fa2_C", "vllm_flash_attn._vllm_fa3_C"):
    sys.modules[f"vllm.{extension}"] = mock.MagicMock()

import torch  # noqa: E402
import vllm.platforms  # noqa: E402
from vllm.platforms.cuda import NonNvmlCudaPlatform  # noqa: E402
from vllm.platforms.interface import DeviceCapability  # noqa: E402

MIB = 1 << 20
CONTEXT_MIB = 600  # vLLM's own CUDA context exists before it measures the free memory.
ACTIVATION_MIB = 800
TRIAL: dict[str, Any] = {"capability": 89, "total": 23034}

platform = NonNvmlCudaPlatform
platform.get_device_capability = staticmethod(lambda device_id=0: DeviceCapability(*divmod(TRIAL["capability"], 10)))
platform.get_device_total_memory = staticmethod(lambda device_id=0: TRIAL["total"] * MIB)
platform.get_device_name = staticmethod(lambda device_id=0: "GPU")
platform.num_compute_units = staticmethod(lambda device_id=0: 40)
platform.device_count = staticmethod(lambda: 2)
vllm.platforms._current_platform = platform()
torch.accelerator.current_device_index = lambda: 0
torch.ops._C.cutlass_scaled_mm_supports_fp8 = torch.ops._C.cutlass_scaled_mm_supports_block_fp8 = lambda _: False

from flashinfer.jit import core, cpp_ext  # noqa: E402
from flashinfer.jit.sampling import gen_sampling_module  # noqa: E402
from vllm.compilation.caching import aot_compile_hash_factors  # noqa: E402
from vllm.config import set_current_vllm_config  # noqa: E402
from vllm.distributed.device_communicators import shm_broadcast  # noqa: E402
from vllm.engine.arg_utils import AsyncEngineArgs  # noqa: E402
from vllm.model_executor.models import registry  # noqa: E402
from vllm.utils import deep_gemm  # noqa: E402
from vllm.utils.argparse_utils import FlexibleArgumentParser  # noqa: E402
from vllm.v1 import kv_cache_interface  # noqa: E402
from vllm.v1.attention.selector import AttentionSelectorConfig  # noqa: E402
from vllm.v1.core import kv_cache_utils, single_type_kv_cache_manager  # noqa: E402
from vllm.v1.sample.ops.topk_topp_sampler import flashinfer_sampler_supported  # noqa: E402
from vllm.v1.worker.utils import request_memory  # noqa: E402

registry._run_in_subprocess = lambda function: function()  # It would import vLLM again.
PARSER = AsyncEngineArgs.add_cli_args(FlexibleArgumentParser())


def hide_toolkit() -> None:
    """A toolkit on the machine that runs the test must not count."""
    Path("bin").mkdir()
    Path("bin/which").symlink_to(shutil.which("which") or "/usr/bin/which")
    os.environ["PATH"] = str(Path("bin").resolve())
    for name in ("CUDA_HOME", "CUDA_PATH"):
        os.environ.pop(name, None)
    exists = os.path.exists
    mock.patch("os.path.exists", lambda path: path != "/usr/local/cuda" and exists(path)).start()
    mock.patch("vllm.utils.flashinfer.has_nvidia_artifactory", lambda: True).start()


def check_memory(config: Any) -> None:
    free = (TRIAL["free"] - CONTEXT_MIB) * MIB
    request_memory(
        SimpleNamespace(total_memory=TRIAL["cuda_total"] * MIB, free_memory=free, device_="cuda"), config.cache_config
    )


def share_of(config: Any) -> float:
    cache = config.cache_config
    return getattr(cache, "resolved_gpu_memory_utilization", cache.gpu_memory_utilization)


def check_context(config: Any) -> None:
    model, parallel = config.model_config, config.parallel_config
    heads, layers = model.get_num_kv_heads(parallel), model.get_num_layers(parallel)
    shape = {"block_size": 16, "num_kv_heads": heads, "head_size": model.get_head_size(), "dtype": model.dtype}
    config.cache_config.kv_cache_layout = "LBNHC"  # The engine's core asks its workers for this.
    left = TRIAL["cuda_total"] * share_of(config) - TRIAL["weights"] / parallel.world_size - ACTIVATION_MIB
    names, memory = [f"layers.{n}" for n in range(layers)], [int(left * MIB)]
    if hasattr(kv_cache_utils, "get_kv_cache_configs"):
        spec = kv_cache_interface.FullAttentionSpec(**shape)
        kv_cache_utils.get_kv_cache_configs(config, [dict.fromkeys(names, spec)], memory)
        return
    from vllm.v1.core import kv_cache_planning as planning

    layer = single_type_kv_cache_manager.FullAttentionManager.layer_config(kv_cache_interface.AttentionSpec(**shape))
    workers = [dict.fromkeys(names, layer)]
    planning.plan_kv_cache(config, workers, memory, planning.get_global_kv_cache_groups(config, workers))


def check_sampler(config: Any) -> None:
    core.current_compilation_context.TARGET_CUDA_ARCHS = {divmod(TRIAL["capability"], 10)}
    if flashinfer_sampler_supported():
        gen_sampling_module().write_ninja()


def check_attention(config: Any) -> None:
    model = config.model_config
    wanted = AttentionSelectorConfig(model.get_head_size(), model.dtype, config.cache_config.cache_dtype, None)
    if "flashinfer" in platform.get_attn_backend_cls(config.attention_config.backend, wanted):
        cpp_ext.get_cuda_path()


def check_deep_gemm(config: Any) -> None:
    """Its compiler is driven from C++, which needs a GPU. It serves FP8 models whenever it is supported."""
    assert not deep_gemm.is_deep_gemm_supported(), "DeepGEMM would look for nvcc"


def check_shm(config: Any) -> None:
    if config.parallel_config.distributed_executor_backend == "mp":
        with mock.patch("shutil.disk_usage", lambda _: SimpleNamespace(free=TRIAL["shm"] * MIB)):
            shm_broadcast.MessageQueue(1, 1, connect_ip="127.0.0.1")


CHECKS: list[Callable[[Any], None]] = [
    check_memory,
    check_context,
    check_sampler,
    check_attention,
    check_deep_gemm,
    check_shm,
]


def start(trial: dict[str, Any]) -> dict[str, Any]:
    TRIAL.update(trial)
    os.environ.update(trial["variables"])
    Path("config.yaml").write_text(trial["config"])
    Path("model/config.json").write_text(json.dumps(trial["model"]))
    arguments = PARSER.parse_args(["--model", *trial["words"][2:], "--skip-tokenizer-init"])
    config = AsyncEngineArgs.from_cli_args(arguments).create_engine_config()
    compile_key, share = repr(aot_compile_hash_factors(config)), share_of(config)
    if getattr(config.cache_config, "enable_extensible_kv_cache", False):
        check_memory(config)  # No share stops it.
        # The checks follow a driver without virtual memory, with which vLLM asks for more.
        config.cache_config.enable_extensible_kv_cache = False
    errors = {}
    with set_current_vllm_config(config):
        for check in CHECKS:
            try:
                check(config)
            except (ValueError, RuntimeError, AssertionError) as error:
                errors[check.__name__.removeprefix("check_")] = str(error)[:300]
    return {
        "errors": errors,
        "share": share,
        "context": config.model_config.max_model_len,
        "attention": getattr(config.attention_config.backend, "name", None),
        "compile_key": compile_key,
    }


def main() -> None:
    logging.disable(logging.CRITICAL)
    hide_toolkit()
    Path("model").mkdir()
    import vllm.model_executor.models.llama  # noqa: F401  # Each trial would import it again.

    # vLLM caches what it learns about the machine, so each trial has its own process.
    with multiprocessing.get_context("fork").Pool(1, maxtasksperchild=1) as pool:
        answers = pool.map(start, json.loads(Path(sys.argv[2]).read_text()), chunksize=1)
    Path(sys.argv[3]).write_text(json.dumps(answers))


if __name__ == "__main__":
    main()
