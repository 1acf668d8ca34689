"""versitygw, an S3 server that checks signatures. Go builds it on first use."""

import os
import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from . import programs, workers
from .paths import CACHE, HARNESS, REPOSITORY
from .ports import free_port
from .process import Process
from .up import WAIT_SECONDS

_KEYS = {"AWS_ACCESS_KEY_ID": "trainer", "AWS_SECRET_ACCESS_KEY": "secret-of-the-test", "AWS_REGION": "us-east-1"}


def versitygw() -> Path:
    target = CACHE / "versitygw-1.8.0" / "versitygw"
    with programs.locked(target.parent / ".lock"):
        if not target.exists():
            module = REPOSITORY / "tests/e2e/sources/build/versitygw"
            programs.build_module(module, "github.com/versity/versitygw/cmd/versitygw", target)
    return target


@contextmanager
def running_s3(directory: Path) -> Iterator[dict[str, str]]:
    """Yields the environment of a client."""
    port = free_port()
    (directory / "objects").mkdir()
    keys = "--access", _KEYS["AWS_ACCESS_KEY_ID"], "--secret", _KEYS["AWS_SECRET_ACCESS_KEY"]
    command = [versitygw(), "--port", f"127.0.0.1:{port}", *keys, "--quiet", "posix", directory / "objects"]
    server = Process("versitygw", command, directory / "versitygw.log")

    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    try:
        server.wait_until(listens, WAIT_SECONDS, "open port")
        yield _KEYS | {"AWS_ENDPOINT_URL": f"http://127.0.0.1:{port}"}
    finally:
        server.kill()


def upload(environment: dict[str, str], files: Path, bucket: str, prefix: str) -> None:
    """Copies a directory's files with boto3."""
    command = [workers.ensure_environment("s3") / "bin/python", HARNESS / "scripts/upload.py"]
    subprocess.run(
        [*command, environment["AWS_ENDPOINT_URL"], bucket, prefix, files], env=os.environ | environment, check=True
    )
