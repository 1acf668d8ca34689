"""Keeps adapters out of the base model's answers when vLLM runs on CPUs.

vLLM gives the base model's tokens the slot number -1. Before 0.33 its CPU kernels use that as an index, which selects
the last slot. Python imports this module at its start, and it changes vLLM's modules as they are imported. It is not
one of vLLM's plugins, because VLLM_PLUGINS turns those off, and vLLM continues without one that fails to load.
"""

import functools
import importlib
import sys
from collections.abc import Callable, Sequence
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from pathlib import Path
from types import ModuleType
from typing import Any

# The kernels for prefill call these three.
KERNELS = ("bgmv_shrink", "bgmv_expand", "bgmv_expand_slice")
# In the metric vllm:cache_config_info, it tells an agent that the engine needs no warning.
CORRECTED_LABEL = "dynamod_cpu_lora"


class CorrectionError(RuntimeError):
    def __init__(self, cause: str) -> None:
        super().__init__(
            f"dynamod cannot keep adapters out of the base model's answers in the vLLM of {sys.prefix}: {cause}. "
            "Restore its packages with `dynamod runtime rm vllm` and `dynamod runtime install vllm`"
        )


def without_base_rows(kernel: Callable[..., None]) -> Callable[..., None]:
    """Leaves the output of the base model's tokens unchanged, as the kernels for GPUs do."""

    @functools.wraps(kernel)
    def corrected(inputs: Any, weights: Any, output: Any, slots: Any, *rest: Any, **named: Any) -> None:
        has_adapter = slots >= 0
        # Both cases include one slot number for many rows, which the log-probabilities of a prompt use.
        if not has_adapter.any():
            return
        if has_adapter.all():
            kernel(inputs, weights, output, slots, *rest, **named)
            return
        rows = output[has_adapter]
        kernel(inputs[has_adapter], weights, rows, slots[has_adapter], *rest, **named)
        output[has_adapter] = rows

    return corrected


def check_layers(class_name: str) -> None:
    """Runs one token of the base model and one of an adapter through the class that applies vLLM's LoRA layers."""
    import torch
    from vllm.lora.layers import LoRAMapping

    module, _, name = class_name.rpartition(".")
    layers = getattr(importlib.import_module(module), name)(2, 2, "cpu")
    inputs, weights = torch.ones(2, 1), torch.ones(1, 1, 1, 1)
    for is_prefill in (True, False):
        layers.update_metadata(LoRAMapping((0, 1), (0, 1), is_prefill), [1], 2, 1)
        outputs = {kind: torch.zeros(2, 1) for kind in ("linear", "embedding", "logits")}
        layers.add_lora_linear(outputs["linear"], inputs, (weights,), (weights,), 1.0, (1,))
        layers.add_lora_embedding(outputs["embedding"], inputs, weights)
        layers.add_lora_logits(outputs["logits"], inputs, weights, weights, 1.0)
        for kind, output in outputs.items():
            if output.tolist() != [[0], [1]]:
                raise ValueError(f"its {kind} layer uses the wrong weights")


def correct_kernels(module: ModuleType) -> None:
    for name in KERNELS:
        setattr(module, name, without_base_rows(getattr(module, name)))


def check_before_use(module: ModuleType) -> None:
    """An engine with LoRA asks its platform for that class, so it cannot start with kernels that were missed."""
    choose = module.CpuPlatform.get_punica_wrapper

    def choose_checked() -> str:
        class_name: str = choose()
        try:
            check_layers(class_name)
        except Exception as error:
            raise CorrectionError(str(error)) from error
        return class_name

    module.CpuPlatform.get_punica_wrapper = staticmethod(choose_checked)


def add_label(module: ModuleType) -> None:
    labels = module.CacheConfig.metrics_info
    module.CacheConfig.metrics_info = lambda config: {**labels(config), CORRECTED_LABEL: "True"}


def require_modules(package: ModuleType) -> None:
    """A module that has moved would never be imported, and so never be changed."""
    for name in CHANGES.keys() - {package.__name__}:
        if not Path(package.__path__[0], *name.split(".")[1:]).with_suffix(".py").exists():
            raise CorrectionError(f"it has no module {name}")


CHANGES: dict[str, Callable[[ModuleType], None]] = {
    "vllm": require_modules,
    "vllm.config.cache": add_label,
    "vllm.lora.ops.torch_ops.lora_ops": correct_kernels,
    "vllm.platforms.cpu": check_before_use,
}


class ChangingLoader(SourceFileLoader):
    def exec_module(self, module: ModuleType) -> None:
        super().exec_module(module)
        try:
            CHANGES[self.name](module)
        except AttributeError as error:
            raise CorrectionError(str(error)) from error


class ChangingFinder:
    @staticmethod
    def find_spec(name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        spec = PathFinder.find_spec(name, path, target) if name in CHANGES else None
        if spec is None or spec.origin is None:
            return None
        spec.loader = ChangingLoader(name, spec.origin)
        return spec


sys.meta_path.insert(0, ChangingFinder())
