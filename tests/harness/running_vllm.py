"""Real vLLM on this machine's CPUs, ready to load adapters."""

import os
import signal
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from . import engine_environment
from .ports import free_port
from .process import Process
from .programs import python_tools

_START_SECONDS = 900


@contextmanager
def running_vllm(model: Path, logs: Path, flags: str, **variables: str) -> Iterator[str]:
    """Yields its URL."""
    port = free_port()
    own = f"--host=127.0.0.1 --port={port} --enable-lora --max-model-len=512 --enforce-eager {flags}"
    environment = engine_environment.CPU | {"VLLM_ALLOW_RUNTIME_LORA_UPDATING": "1"} | variables
    # Its /server_info runs uv.
    environment["PATH"] = f"{os.environ['PATH']}:{python_tools()}"
    environment["VIRTUAL_ENV"] = str(engine_environment.ensure().parent)
    command = ["env", *map("=".join, environment.items()), engine_environment.ensure() / "vllm", "serve", model]
    engine = Process("vllm", [*command, *own.split()], logs / f"vllm-{port}.log")
    try:
        engine.wait_until(lambda: "startup complete" in engine.log.read_text(), _START_SECONDS, "its start")
        yield f"http://127.0.0.1:{port}"
    finally:
        with suppress(ProcessLookupError):
            os.killpg(engine.pid, signal.SIGKILL)  # with the processes that it has started
        engine.kill()
