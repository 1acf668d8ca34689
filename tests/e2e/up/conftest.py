"""`dynamod up` in a folder of its own, on a free port."""

import os
import time
from pathlib import Path

import pytest

from harness.metadata import NO_METADATA
from harness.paths import DYNAMOD, REPOSITORY  # noqa: F401 (tests import DYNAMOD from here)
from harness.up import Up
from plugin_fleet import FLEET, PluginFleet

EXAMPLES = REPOSITORY / "examples"
# The page's manifests, and what stands in for Dynamo's images and for S3.
QUICKSTART = ["--gpus=4", f"--image-map={EXAMPLES}/mock/images.yaml", "-f", f"{EXAMPLES}/mock/store.yaml",
              "-f", f"{EXAMPLES}/quickstart"]
WORKERS = "-l", "nvidia.com/dynamo-component-type=worker"
START_SECONDS = 120  # of a build with sanitizers on a busy machine; usually it is one


class Machine(Up):
    """Also knows which processes its pods have left."""

    def pods(self, *selector) -> dict[str, dict]:
        return {pod["metadata"]["name"]: pod for pod in self.get("pods", *selector)["items"]}

    def processes(self, pod_uid: str = "") -> list[int]:
        """Whatever still runs of this folder's pods, or of one: their environment or command line has it."""
        sought = (pod_uid or str(self.data)).encode()
        found = []
        for entry in Path("/proc").iterdir():
            if not entry.name.isdigit():
                continue
            try:
                text = (entry / "cmdline").read_bytes() + (entry / "environ").read_bytes()
            except OSError:
                continue
            if sought in text:
                found.append(int(entry.name))
        return found

    def assert_no_pod_runs(self) -> None:
        """A supervisor closes its socket after its containers have ended, and exits just afterwards."""
        left = [line for line in map(command_line, self.processes()) if line and b"\0pod-shim\0" not in line]
        assert left == []
        eventually(lambda: self.processes() == [], "the supervisors' exit")


def command_line(pid: int) -> bytes:
    try:
        with open(f"/proc/{pid}/cmdline", "rb") as file:
            return file.read()
    except OSError:
        return b""


def pytest_configure():
    os.environ.update(NO_METADATA)


@pytest.fixture(autouse=True)
def no_runtimes(tmp_path, monkeypatch):
    """The runtimes that the user has installed must not change what a test sees."""
    monkeypatch.setenv("DYNAMOD_RUNTIME_DIR", str(tmp_path / "runtimes"))


@pytest.fixture(autouse=True)
def no_other_instances(tmp_path, monkeypatch):
    """Commands must neither find nor stop an instance of the user, or of another test."""
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))


@pytest.fixture
def machine(tmp_path):
    made = Machine(tmp_path)
    yield made
    made.clean()


@pytest.fixture(scope="session")
def plugin(tmp_path_factory):
    made = PluginFleet(tmp_path_factory.mktemp("plugin"))
    try:
        with pytest.MonkeyPatch.context() as patch:
            own = {"PATH": made.path, "DYNAMOD_RUNTIME_DIR": str(made.folder / "runtimes")}
            for name, value in own.items():
                patch.setenv(name, value)
            made.start(f"--image-map={EXAMPLES}/mock/images.yaml", "-f", FLEET)
        made.wait_printed("Ctrl-C stops everything")
        yield made
    finally:
        made.clean()


def eventually(condition, what: str, limit_seconds: float = START_SECONDS) -> None:
    deadline = time.monotonic() + limit_seconds
    while not condition():
        assert time.monotonic() < deadline, f"{what}: not within {limit_seconds:g} s"
        time.sleep(0.1)
