"""Runs in vLLM's environment, and takes command lines as far as vLLM gets without a GPU."""

import argparse
import ast
import contextlib
import importlib
import inspect
from functools import cache
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import vllm.platforms
from vllm.platforms.interface import Platform, PlatformEnum


class GpuPlatform(Platform):
    """The base class changes no setting, whereas the platform for CPUs turns features off."""

    _enum = PlatformEnum.OOT
    device_name = device_type = "cpu"

    @classmethod
    def device_count(cls):
        return 1024

    @classmethod
    def check_and_update_config(cls, config):
        config.parallel_config.worker_cls = "vllm.v1.worker.gpu_worker.Worker"

    @classmethod
    def import_kernels(cls):
        """The base class would import the kernels for AVX-512, which end the process on other CPUs."""

    @classmethod
    def supports_eplb(cls):
        return True

    @classmethod
    def is_cuda_alike(cls):
        """Older versions ask this for expert balancing. Other callers would import CUDA's kernels."""
        return inspect.currentframe().f_back.f_globals["__name__"] == "vllm.config.parallel"


vllm.platforms._current_platform = GpuPlatform()

from vllm.engine.arg_utils import AsyncEngineArgs  # noqa: E402
from vllm.entrypoints.cli import serve  # noqa: E402
from vllm.model_executor.models import registry  # noqa: E402
from vllm.utils import flashinfer  # noqa: E402
from vllm.utils.argparse_utils import FlexibleArgumentParser  # noqa: E402

registry._run_in_subprocess = lambda function: function()  # It would import vLLM again.
flashinfer.has_flashinfer_nvlink_one_sided = lambda: True  # As in vLLM's image.

PACKAGE = Path(vllm.__file__).parent


@cache
def parsers() -> tuple[argparse.ArgumentParser, argparse.ArgumentParser]:
    program = FlexibleArgumentParser()
    return program, serve.ServeSubcommand().subparser_init(program.add_subparsers(dest="subparser"))


def parser() -> argparse.ArgumentParser:
    return parsers()[1]


def swept_actions() -> list[argparse.Action]:
    groups = [group for group in parser()._action_groups if group.title in ("ParallelConfig", "LoRAConfig")]
    actions = [action for group in groups for action in group._group_actions]
    return actions + [action for action in parser()._actions if action.dest == "moe_backend"]


def knows_variable(name: str) -> bool:
    return name in vllm.envs.environment_variables


class Configured(Exception):
    pass


def configure(arguments: argparse.Namespace):
    """Runs `vllm serve` until it would start its first process."""

    def single_server(arguments):
        raise Configured(AsyncEngineArgs.from_cli_args(arguments).create_engine_config())

    def executor_of(config, **_):
        raise Configured(config)

    command = serve.ServeSubcommand()
    command.validate(arguments)
    with contextlib.ExitStack() as patches:
        patches.enter_context(mock.patch.object(serve, "run_server", single_server))
        patches.enter_context(mock.patch.object(serve, "setup_server", lambda *_, **__: ("", None)))
        patches.enter_context(mock.patch.object(serve.Executor, "get_class", executor_of))
        patches.enter_context(mock.patch.object(serve, "MultiprocExecutor", executor_of, create=True))
        patches.enter_context(mock.patch("vllm.v1.executor.multiproc_executor.MultiprocExecutor", executor_of))
        patches.enter_context(mock.patch.object(serve, "run_dp_supervisor", single_server, create=True))
        patches.enter_context(mock.patch("vllm.config.cache.get_cpu_memory", lambda: 1 << 40, create=True))
        patches.enter_context(mock.patch.object(serve.signal, "signal"))
        try:
            command.cmd(arguments)
        except Configured as done:
            return done.args[0]


@cache
def expert_checks():
    """The assertions about expert parallelism in the LoRA layer for experts, whose constructor needs a GPU."""
    file = PACKAGE / "lora/layers/fused_moe.py"
    found = [
        node
        for node in ast.walk(ast.parse(file.read_text()))
        if isinstance(node, ast.If | ast.Assert)
        and "use_ep" in ast.unparse(node.test)
        and any(isinstance(inner, ast.Assert) for inner in ast.walk(node))
    ]
    assert found
    return compile(ast.Module(found, []), str(file), "exec")


def check_experts(config) -> None:
    parallel, targets = config.parallel_config, getattr(config.lora_config, "target_modules", None)
    if targets:
        from vllm.lora.utils import is_in_target_modules

        if not is_in_target_modules("model.layers.0.mlp.experts", targets):
            return
    use_ep = parallel.enable_expert_parallel and parallel.world_size_across_dp > parallel.pipeline_parallel_size
    sizes = SimpleNamespace(
        all2all_backend=parallel.all2all_backend, is_sequence_parallel=parallel.use_sequence_parallel_moe
    )
    layer = SimpleNamespace(use_ep=use_ep, moe_config=SimpleNamespace(moe_parallel_config=sizes))
    layer.expert_placement_strategy, layer.base_layer = parallel.expert_placement_strategy, layer
    exec(expert_checks(), {"self": layer, "lora_config": config.lora_config})


def start(arguments: list[str]) -> dict[str, int]:
    config = configure(parsers()[0].parse_args(arguments))
    parallel = config.parallel_config
    if config.lora_config and config.model_config.is_moe:
        check_experts(config)
    splits_context = parallel.prefill_context_parallel_size > 1
    if config.lora_config and splits_context and (PACKAGE / "v1/worker/gpu/pcp_manager.py").exists():
        importlib.import_module("vllm.v1.worker.gpu.pcp_manager").PCPManager.validate_config(config, False)
    return {
        "loads": vllm.envs.VLLM_ALLOW_RUNTIME_LORA_UPDATING and config.lora_config is not None,
        "ranks": parallel.world_size_across_dp,
        "local_ranks": parallel.local_world_size * parallel.data_parallel_size_local,
    }
