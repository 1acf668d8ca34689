"""Measures a first start and a restart of `dynamod serve` with many adapters on its command line, on the mock engine."""

import tempfile
import time
from pathlib import Path

from following import cpu_seconds, served
from harness.folder_fleet import files_digest, trained_files
from harness.up import Up

START_SECONDS_MAX = 900


def write_adapters(directory: Path, count: int) -> dict[str, str]:
    """Returns the digest of each adapter by its name."""
    digests = {}
    for number in range(count):
        adapter, files = directory / f"a{number:05}", trained_files(number)
        adapter.mkdir(parents=True)
        for name, content in files.items():
            (adapter / name).write_bytes(content)
        digests[adapter.name] = files_digest(files)
    return digests


def measure_starts(count: int) -> None:
    print(f"\n| `serve` with {count:,} adapters | until the last one answers | CPU time |\n|---|---|---|")
    with tempfile.TemporaryDirectory() as directory:
        adapters, instance = Path(directory, "adapters"), Up(Path(directory))
        name, digest = write_adapters(adapters, count).popitem()
        try:
            for label in ("a first start", "a restart"):
                began = time.monotonic()
                arguments = "Qwen/Qwen3-0.6B", adapters, "--engine=mock"
                instance.start(*arguments, verb="serve", limit_seconds=START_SECONDS_MAX)
                instance.wait_printed("Ctrl-C stops everything", START_SECONDS_MAX)
                if (answer := served(instance, name)) != digest:
                    raise RuntimeError(f"{name} has answered with {answer or 'nothing'}")
                assert instance.process
                seconds, cpu = time.monotonic() - began, cpu_seconds(instance.process.pid)
                print(f"| {label} | {seconds:.1f} s | {cpu:.1f} s |", flush=True)
                instance.stop()
        finally:
            instance.clean()
