"""Asks our table and a release of an engine the same question, so that a test can compare the answers."""

import hashlib
import json
import os
import subprocess
import tempfile
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from itertools import pairwise
from pathlib import Path
from typing import Any, NamedTuple

from harness import engine_environment as environment
from harness.metadata import NO_METADATA
from harness.paths import CACHE, REPOSITORY

HERE = Path(__file__).resolve().parent
BUILD = Path(os.environ.get("DYNAMOD_BUILD") or REPOSITORY / "build" / "dev")
DYNAMOD = Path(os.environ.get("DYNAMOD_BINARY") or BUILD / "src" / "cli" / "dynamod")
SGLANG_KERNELS = REPOSITORY / "tests" / "e2e" / "engines" / "sglang_cpu"


class Release(NamedTuple):
    engine: str
    version: str

    def __str__(self) -> str:
        return f"{self.engine}-{self.version}"

    @property
    def minor(self) -> tuple[int, int]:
        major, minor = self.version.split(".")[:2]
        return int(major), int(minor)


# Every supported minor version, oldest first.
VLLM = [Release("vllm", f"0.{minor}.0") for minor in range(14, 37)]
SGLANG = [Release("sglang", "0.5.23"), Release("sglang", "1.0.1")]
ALL_RELEASES = [*VLLM, *SGLANG]
# The oldest, the pinned and the newest of each engine.
MAIN_RELEASES = [VLLM[0], Release("vllm", environment.VLLM), VLLM[-1], *SGLANG]
# The builds for GPUs that dynamod installs, oldest first. The other releases up to NEWEST_VLLM are builds for CPUs.
GPU_RUNTIMES = [Release("vllm", f"{version}+cuda") for version in environment.GPU_RUNTIMES]


@cache
def table(topic: str, release: Release) -> Any:
    """What TOPIC/table.cc prints for the release."""
    program = BUILD / "tests" / "engine_rules" / f"engine_rules_{topic}"
    return json.loads(subprocess.check_output([program, *release], text=True))


def releases_of(topic: str) -> list[Release]:
    """The main releases, and those on both sides of each change in the topic's table."""
    wanted = set(MAIN_RELEASES)
    for older, newer in [*pairwise(VLLM), *pairwise(SGLANG)]:
        if table(topic, older) != table(topic, newer):
            wanted |= {older, newer}
    return [release for release in ALL_RELEASES if release in wanted]


@cache
def python_of(release: Release) -> Path:
    if release in GPU_RUNTIMES:
        return environment.ensure_gpu_runtime(release.version.removesuffix("+cuda")) / "python"
    ensure = environment.ensure_vllm if release.engine == "vllm" else environment.ensure_sglang
    return ensure(release.version) / "python"


def source_of(release: Release) -> Path:
    """The directory of the engine's package, for tests that read a syntax tree."""
    return next(python_of(release).parents[1].glob(f"lib/python*/site-packages/{release.engine}"))


def ask(release: Release, script: Path, question: Any = None) -> Any:
    """Runs `script ENGINE QUESTION_FILE ANSWER_FILE` in the release's environment; both files are JSON.

    With DYNAMOD_REUSE_ANSWERS=1, an answer is kept until the question or a script in that directory changes.
    Files that the question only names are not compared.
    """
    text = json.dumps(question)
    scripts = [path.read_text() for path in sorted(script.parent.glob("*.py")) if not path.stem.endswith("_test")]
    key = hashlib.sha256(repr((release, script.name, text, scripts)).encode()).hexdigest()
    kept = CACHE / "engine-answers" / f"{key}.json"
    reuses = os.environ.get("DYNAMOD_REUSE_ANSWERS") == "1"
    if reuses and kept.exists():
        return json.loads(kept.read_text())

    variables = {**os.environ, **environment.CPU, **NO_METADATA}
    variables["PYTHONPATH"] = str(SGLANG_KERNELS) if release.engine == "sglang" else ""
    with tempfile.TemporaryDirectory() as name:
        files = [Path(name, "question.json"), Path(name, "answer.json")]
        files[0].write_text(text)
        command = [python_of(release), script, release.engine, *files]
        done = subprocess.run(command, env=variables, cwd=name, text=True, capture_output=True, check=False)
        assert done.returncode == 0, (
            f"{script.name} on {release}: {done.returncode}\n{done.stdout[-1000:]}{done.stderr[-4000:]}"
        )
        answer = files[1].read_text()
    if reuses:
        kept.parent.mkdir(parents=True, exist_ok=True)
        kept.write_text(answer)
    return json.loads(answer)


def ask_each(
    releases: Iterable[Release], script: Path, question: Callable[[Release], Any] = lambda _: None
) -> dict[Release, Any]:
    """As `ask`, on every processor."""
    wanted = list(releases)
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        return dict(zip(wanted, pool.map(lambda release: ask(release, script, question(release)), wanted), strict=True))


def selected_releases(request: Any) -> list[Release]:
    """The `release` parameters of the module's tests that this run includes, so that `-k` saves the others' time."""
    items = [item for item in request.session.items if item.module is request.module and hasattr(item, "callspec")]
    wanted = {item.callspec.params.get("release") for item in items}
    return [release for release in ALL_RELEASES if release in wanted]
