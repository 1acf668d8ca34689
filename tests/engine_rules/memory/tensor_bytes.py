"""Adds up the memory behind tensors."""

from typing import Any

import torch


def tensors_in(value: Any) -> list[torch.Tensor]:
    if torch.is_tensor(value):
        return [value]
    if isinstance(value, dict):
        value = list(value.values())
    return [tensor for item in value for tensor in tensors_in(item)] if isinstance(value, (list, tuple)) else []


def allocated_bytes(value: Any) -> int:
    """A view counts with the tensor that it is a view of, once."""
    owners = [tensor if tensor._base is None else tensor._base for tensor in tensors_in(value)]
    return sum(tensor.nbytes for tensor in {id(owner): owner for owner in owners}.values())
