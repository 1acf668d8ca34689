"""Dynamo's DynamoModel page as a transcript for one machine."""

import shutil

from .paths import REPOSITORY
from .transcript import Transcript
from .up import Up

_TESTDATA = REPOSITORY / "tests/e2e/up/testdata"
_MANIFESTS = REPOSITORY / "examples/quickstart", REPOSITORY / "tests/e2e/kubernetes/testdata/page", _TESTDATA / "page"


def follow(machine: Up, patience_seconds: float) -> None:
    """The machine must run the mock store, and have four GPUs."""
    manifests = machine.folder / "manifests"
    for folder in _MANIFESTS:
        shutil.copytree(folder, manifests, dirs_exist_ok=True)
    Transcript(_TESTDATA / "page.txt", manifests, machine.environment(), patience_seconds=patience_seconds).run()
