"""SGLang's kernels, as far as it needs them on a CPU without AMX: there it computes with plain PyTorch, and imports them all the
same. No registry has a build of them for CPUs.
"""

import importlib.abc
import importlib.machinery
import sys
import types

import torch


def assign_req_to_token_pool_cpu(requests, pool, starts, ends, locations, _width) -> None:
    """Writes down where the tokens of each request are kept."""
    position = 0
    for request, start, end in zip(requests.tolist(), starts.tolist(), ends.tolist()):
        pool[request, start:end] = locations[position:position + end - start].to(pool.dtype)
        position += end - start


class _Absent:
    """What is imported and never used here."""

    def __init__(self, name: str):
        self._name = name

    def __getattr__(self, name: str):
        if name.startswith("__"):
            raise AttributeError(name)
        return _Absent(f"{self._name}.{name}")

    def __call__(self, *_arguments, **_named):
        raise RuntimeError(f"{self._name} is not there on this machine")


def _absent(module: str):
    def get(name: str):
        if name.startswith("__"):
            raise AttributeError(name)
        return _Absent(f"{module}.{name}")
    return get


class _Modules(importlib.abc.MetaPathFinder, importlib.abc.Loader):
    def find_spec(self, name, path, target=None):
        return importlib.machinery.ModuleSpec(name, self, is_package=True) if name.startswith("sgl_kernel.") else None

    def create_module(self, spec):
        module = types.ModuleType(spec.name)
        module.__getattr__ = _absent(spec.name)
        return module

    def exec_module(self, module) -> None:
        pass


def _without_pinned_memory(make):
    """LoRA asks for it whatever the device is, and it takes a GPU's driver."""
    def wrapped(*arguments, pin_memory=False, **named):
        return make(*arguments, **named)
    return wrapped


__getattr__ = _absent(__name__)
sys.meta_path.append(_Modules())
for _name in ("tensor", "empty", "zeros"):
    setattr(torch, _name, _without_pinned_memory(getattr(torch, _name)))
torch.Tensor.pin_memory = lambda tensor, _device=None: tensor
