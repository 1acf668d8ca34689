"""Runs in an engine's environment: starts each worker as the user wrote it, and as the operator renders it.

The engine's parser supplies further settings to try, so this script calls the renderer itself.
"""

import argparse
import contextlib
import importlib
import io
import json
import logging
import os
import re
import shlex
import subprocess
import sys
from functools import cache
from pathlib import Path
from unittest import mock

ENGINE = sys.argv[1]
QUESTION = json.loads(Path(sys.argv[2]).read_text())
engine = importlib.import_module(f"start_{ENGINE}")


def arguments_of(container: dict, variables: dict[str, str]) -> list[str]:
    """What the engine's program receives from a kubelet, through any shell around it."""
    words = [*container.get("command", [ENGINE, "serve"]), *container["args"]]
    words = [re.sub(r"\$(\$)|\$\((\w+)\)", lambda m: m[1] or variables.get(m[2], m[0]), word) for word in words]
    if words[0] == ENGINE:
        return words[1:]
    output = subprocess.check_output(words, env={**variables, "PATH": f"{Path.cwd()}:/usr/bin:/bin"}, text=True)
    return output.split("\0")[:-1]


@cache
def outcome(arguments: tuple[str, ...], variables: tuple[tuple[str, str], ...]) -> dict:
    try:
        with mock.patch.dict(os.environ, variables), contextlib.redirect_stderr(io.StringIO()):
            return engine.start(list(arguments))
    except (Exception, SystemExit) as error:
        return {"error": repr(error)[:300]}


def start(container: dict, index: int = 0) -> dict:
    own = {entry["name"]: entry["value"] for entry in container.get("env", []) if "value" in entry}
    arguments = arguments_of(container, {**own, "LWS_LEADER_ADDRESS": "127.0.0.1", "LWS_WORKER_INDEX": str(index)})
    variables = tuple((name, value) for name, value in own.items() if name.startswith(ENGINE.upper()))
    return {
        "arguments": shlex.join(arguments),
        "variables": dict(variables),
        "unknown_variables": [name for name, _ in variables if not engine.knows_variable(name)],
        **outcome(tuple(arguments), variables),
    }


def render(workers: list[dict]) -> list[dict]:
    lines = "".join(json.dumps(worker) + "\n" for worker in workers)
    return [
        json.loads(line) for line in subprocess.check_output(QUESTION["renderer"], input=lines, text=True).splitlines()
    ]


def with_flags(worker: dict, flags: list[str]) -> dict:
    worker = json.loads(json.dumps(worker))
    engine_of(worker)["args"] += flags
    return worker


def engine_of(worker: dict) -> dict:
    return worker["podTemplate"]["spec"]["containers"][0]


def values_of(action: argparse.Action) -> list[list[str]]:
    """Each switch, each choice, and a 2 for each parallel size."""
    flag = next((name for name in action.option_strings if name.startswith("--")), None)
    if flag is None:
        return []
    if action.nargs == 0:
        return [[flag]]
    if action.choices is not None:
        return [[flag, str(choice)] for choice in action.choices]
    is_size = any(re.search(r"parallel-size$|p-size$", name) for name in action.option_strings)
    return [[flag, "2"]] if is_size else []


def trial(worker: dict, rendered: dict, plain: dict) -> dict:
    """`plain` is a rendered engine without settings, whose additions are forced on the worker."""
    written = engine_of(worker)
    result = {"worker": worker, "warning": rendered["warning"], "ranks": rendered["ranks"], "written": start(written)}
    if "error" in result["written"] and "nodes" not in worker:
        return result
    result["rendered"] = [start(container, index) for index, container in enumerate(rendered["containers"])]
    if rendered["warning"]:
        added = plain["args"][len(engine_of(QUESTION["plain"])["args"]) :] + QUESTION["forced_flags"]
        count = len(engine_of(QUESTION["plain"])["args"])
        result["forced"] = start({**plain, "args": [*written["args"][:count], *added, *written["args"][count:]]})
    return result


def main() -> None:
    logging.disable(logging.CRITICAL)
    Path(ENGINE).write_text("#!/bin/sh\nprintf '%s\\0' \"$@\"\n")
    Path(ENGINE).chmod(0o755)
    Path("model").mkdir()
    Path("model/config.json").write_text(json.dumps(QUESTION["model"]))

    flags = {flag: action.dest for action in engine.parser()._actions for flag in action.option_strings}
    [plain] = render([{**QUESTION["plain"], "flags": list(flags)}])
    workers = QUESTION["workers"]
    for base in QUESTION["sweep_from"]:
        workers += [with_flags(base, values) for action in engine.swept_actions() for values in values_of(action)]
    trials = [trial(*pair, plain["containers"][0]) for pair in zip(workers, render(workers), strict=True)]
    injected = [start(container) for container in QUESTION["injected"]]
    answer = {"flags": flags, "options": plain["options"], "trials": trials, "injected": injected}
    Path(sys.argv[3]).write_text(json.dumps(answer))


if __name__ == "__main__":
    main()
