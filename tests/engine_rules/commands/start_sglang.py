"""Runs in SGLang's environment, and takes command lines as far as SGLang gets without a GPU."""

import argparse
import ast
import importlib.util
from functools import cache
from pathlib import Path
from types import SimpleNamespace

from sglang.srt.arg_groups.model_override_base import resolving_view
from sglang.srt.environ import envs
from sglang.srt.lora.backend.lora_registry import get_backend_from_name
from sglang.srt.lora.mem_pool import LoRAMemoryPool
from sglang.srt.server_args import ServerArgs, compute_world_size

PACKAGE = Path(importlib.util.find_spec("sglang").origin).parent / "srt"


@cache
def parser() -> argparse.ArgumentParser:
    made = argparse.ArgumentParser()
    ServerArgs.add_cli_args(made)
    return made


def swept_actions() -> list[argparse.Action]:
    return [action for action in parser()._actions if action.dest not in ("help", "device")]


def knows_variable(name: str) -> bool:
    return hasattr(envs, name)


@cache
def checks_in(file: str, subject: str):
    """The statements that refuse something because of `subject`, in code that needs a loaded model."""
    found = [
        node
        for function in ast.walk(ast.parse((PACKAGE / file).read_text()))
        if isinstance(function, ast.FunctionDef | ast.AsyncFunctionDef)
        and (function.name == "__init__" or "load_lora" in function.name or "lora_update" in function.name)
        for node in ast.walk(function)
        if (isinstance(node, ast.Assert) or (isinstance(node, ast.If) and isinstance(node.body[0], ast.Raise)))
        and subject in ast.unparse(node.test)
    ]
    assert found
    return compile(ast.Module(found, []), file, "exec")


def check_lora_manager(settings) -> None:
    if settings.attn_dp_size == 1:
        return
    manager = SimpleNamespace(
        attn_dp_enabled=True,
        attn_tp_size=settings.tp_size // settings.attn_dp_size // settings.attn_cp_size,
        enable_lora_overlap_loading=settings.enable_lora_overlap_loading,
        lora_backend=get_backend_from_name(settings.lora_backend),
    )
    names = {"get_parallel": lambda: settings, "LoRAMemoryPool": LoRAMemoryPool, "lora_backend": settings.lora_backend}
    exec(checks_in("lora/lora_manager.py", "attn_dp_enabled and"), {"self": manager, **names})


def takes_loads(settings) -> bool:
    try:
        exec(checks_in("managers/tokenizer_control_mixin.py", ".dp_size"), {"get_parallel": lambda: settings})
    except (AssertionError, ValueError):
        return False
    return bool(settings.enable_lora)


def start(arguments: list[str]) -> dict[str, int]:
    server = ServerArgs.from_cli_args(parser().parse_args(["--device", "cuda", *arguments[1:]]))
    server.resolve_once()
    server.check_server_args()
    settings = resolving_view(server)
    if settings.enable_lora:
        check_lora_manager(settings)
    ranks = compute_world_size(dp_size=settings.dp_size, tp_size=settings.tp_size, pp_size=settings.pp_size)
    return {"loads": takes_loads(settings), "ranks": ranks, "local_ranks": ranks // settings.nnodes}
