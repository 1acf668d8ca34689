"""Answers which files of weights the engine's own loader opens, for each directory and load format."""

import inspect
import json
import sys
from pathlib import Path
from unittest import mock

engine, question, answer = sys.argv[1:]
if engine == "vllm":
    from vllm.config.load import LoadConfig
    from vllm.model_executor.model_loader import default_loader as loaders
else:
    from sglang.srt.configs.load_config import LoadConfig
    from sglang.srt.model_loader import loader as loaders

    # These return the settings of a running server.
    for name in ("get_global_server_args", "get_server_args"):
        mock.patch.object(loaders, name, lambda: None, create=True).start()


def opened(directory, load_format):
    prepare = loaders.DefaultModelLoader(LoadConfig(load_format=load_format))._prepare_weights
    _, *others = (one.name for one in inspect.signature(prepare).parameters.values() if one.default is one.empty)
    return sorted(str(Path(path).relative_to(directory)) for path in prepare(directory, **dict.fromkeys(others))[1])


Path(answer).write_text(json.dumps([opened(*one) for one in json.loads(Path(question).read_text())]))
