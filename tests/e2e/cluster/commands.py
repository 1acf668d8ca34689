"""Runs kubectl, Helm and dynamod as a user of the cluster does."""

import json
import os
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from harness.paths import DYNAMOD, PROGRAMS, REPOSITORY

Object = dict[str, Any]

CHART = REPOSITORY / "deploy" / "chart"
HELM = Path(os.environ.get("DYNAMOD_HELM") or PROGRAMS / "helm")
# A limit for steps that take seconds. It only ends a test that would hang.
LIMIT_SECONDS = int(os.environ.get("DYNAMOD_LIMIT_SECONDS", "300"))
TIMEOUT = f"--timeout={LIMIT_SECONDS}s"


class CommandError(Exception):
    """A command failed. The message contains its output."""


def run(*command: str | Path, stdin: str = "") -> str:
    """Returns the standard output of the command."""
    started = time.monotonic()
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=2 * LIMIT_SECONDS, check=False)
    if (seconds := time.monotonic() - started) > 1:  # pytest shows this for a failed test, and with -rP.
        print(f"{seconds:5.1f} s  {' '.join(map(str, command))}")
    if done.returncode != 0:
        raise CommandError(f"{' '.join(map(str, command))}\n{done.stdout}{done.stderr}")
    return done.stdout


def kubectl(*arguments: str, stdin: str = "") -> str:
    return run(PROGRAMS / "kubectl", *arguments, stdin=stdin)


def helm(*arguments: str | Path, stdin: str = "") -> str:
    return run(HELM, *arguments, stdin=stdin)


def dynamod(*arguments: str, stdin: str = "") -> str:
    return run(DYNAMOD, *arguments, stdin=stdin)


def get(namespace: str, *arguments: str) -> Object:
    found: Object = json.loads(kubectl("get", "-n", namespace, *arguments, "--output=json"))
    return found


def apply(namespace: str, *objects: Object, flags: tuple[str, ...] = ()) -> str:
    manifest = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})
    return kubectl("apply", "-n", namespace, *flags, "-f", "-", stdin=manifest)


def parse_manifests(text: str) -> list[Object]:
    """Parses a YAML stream with kubectl, which needs no cluster for it."""
    as_json = ("patch", "--local", "--type=merge", "--patch={}", "--output=json", "-f", "-")
    rest = kubectl(*as_json, stdin=text).strip()
    objects = []
    while rest:
        found, end = json.JSONDecoder().raw_decode(rest)
        objects.append(found)
        rest = rest[end:].lstrip()
    return objects


def eventually(condition: Callable[[], object], what: str) -> None:
    """Polls until the condition is true. A command that fails counts as false."""
    deadline = time.monotonic() + LIMIT_SECONDS
    while True:
        failure = ""
        try:
            if condition():
                return
        except CommandError as error:
            failure = f"\n{error}"
        if time.monotonic() > deadline:
            raise TimeoutError(f"{what}: not within {LIMIT_SECONDS} s{failure}")
        time.sleep(0.3)
