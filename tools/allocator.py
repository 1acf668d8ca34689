"""The environment in which a compiler gets its memory in huge pages, as cmake/Toolchain.cmake arranges for builds."""

import ctypes.util
import os
from functools import cache


@cache
def compiler_environment() -> dict[str, str]:
    """Returns this process's environment, with jemalloc preloaded if it is installed."""
    if not (library := ctypes.util.find_library("jemalloc")):
        return dict(os.environ)
    return {**os.environ, "LD_PRELOAD": library, "MALLOC_CONF": "thp:always,dirty_decay_ms:-1,muzzy_decay_ms:-1"}
