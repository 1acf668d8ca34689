"""Imports most of what an engine imports at its start, so that Python writes the bytecode of those modules.

That is a fraction of a runtime's files, and includes the standard library, which a downloaded Python has not compiled.
"""

import contextlib
import importlib

for module in (
    "vllm.entrypoints.cli.serve",
    "vllm.v1.engine.core",
    "vllm.v1.worker.gpu_worker",
    "vllm.v1.worker.gpu_model_runner",
    "vllm.v1.worker.gpu.model_runner",
    "vllm.compilation.backends",
    "vllm.model_executor.models.transformers",
    "dynamo.vllm.main",
):
    # No runtime has all of these, and the machine that builds an image may lack a driver.
    with contextlib.suppress(Exception):
        importlib.import_module(module)
