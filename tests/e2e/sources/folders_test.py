"""--adapters-from on each kind of source that has directories, with the servers and clients of the other tests."""

import functools
import http.server
import shutil
import sys
import threading
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

import pytest

from clients import HERE
from clouds_test import az, gs, local, under  # noqa: F401 (the first three are fixtures)
from harness.folder_fleet import FolderFleet, files_digest, trained_files
from harness.ports import free_port
from harness.up import WAIT_SECONDS
from oci_test import User
from registry import Registry
from sources_test import S3, s3_python, start  # noqa: F401 (s3_python is a fixture)

KINDS = "s3", "gs", "az", "hf", "oci", "http", "file"


@dataclass
class Source:
    uri: str
    copy: Callable[[str, Path], object]  # It copies a directory's files to a name under `uri`.


def on_disk(uri: str, root: Path) -> Source:
    root.mkdir(parents=True)
    return Source(uri, lambda name, files: shutil.copytree(files, root / name, dirs_exist_ok=True))


def in_cloud(cloud) -> Source:
    return Source(f"{cloud.root}served/", lambda name, files: cloud.upload(under(f"served/{name}", files)))


def in_registry(user: User) -> Source:
    root = f"{user.registry.host}/team"

    def copy(name: str, files: Path) -> None:
        user.oras("push", f"{root}/{name}:latest", *(file.name for file in files.iterdir()), cwd=files)

    return Source(f"oci://{root}", copy)


@pytest.fixture(scope="module")
def fleet(tmp_path_factory, gs, az, s3_python):  # noqa: F811
    directory = tmp_path_factory.mktemp("folders")
    with ExitStack() as stack:
        s3 = S3("versitygw", directory, s3_python)
        stack.callback(s3.process.kill)
        port = free_port()
        stack.callback(start("hub", [sys.executable, HERE / "hub.py", port, directory / "hub"], port, directory).kill)
        registry = Registry("anonymous", tmp_path_factory.mktemp("registry"))
        stack.callback(registry.stop)
        handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=directory / "web")
        web = stack.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler))
        threading.Thread(target=web.serve_forever, daemon=True).start()
        stack.callback(web.shutdown)
        sources = {
            "s3": Source("s3://loras/served/", lambda name, files: s3.upload(f"served/{name}", files)),
            "gs": in_cloud(gs),
            "az": in_cloud(az),
            "hf": on_disk("hf://org", directory / "hub/org"),
            "oci": in_registry(User(tmp_path_factory.mktemp("home"), registry)),
            "http": on_disk(f"http://127.0.0.1:{web.server_port}/served/", directory / "web/served"),
            "file": on_disk(str(directory / "disk"), directory / "disk"),
        }
        # Without a token, the hub answers for a missing repository as it does for a private one.
        hub = {"HF_ENDPOINT": f"http://127.0.0.1:{port}", "HF_TOKEN": "hf_secret"}
        variables = s3.environment | gs.environment() | az.environment() | hub
        flags = [f"--adapters-from={kind}/={source.uri}" for kind, source in sources.items()]
        started = stack.enter_context(FolderFleet(directory, variables, *flags))
        started.sources = sources
        yield started


def copy(fleet, kind: str, name: str, version: int) -> str:
    """Returns the digest, which differs for each kind, name and version."""
    files = trained_files(version)
    files["adapter_config.json"] += b" " * KINDS.index(kind) + b"\n" * len(name)
    directory = fleet.folder / "uploads" / kind / name
    directory.mkdir(parents=True, exist_ok=True)
    for file, data in files.items():
        (directory / file).write_bytes(data)
    fleet.sources[kind].copy(name, directory)
    return files_digest(files)


@pytest.mark.parametrize("kind", KINDS)
def test_an_adapter_is_served_by_name_and_a_missing_one_leaves_no_model(fleet, kind):
    digest = copy(fleet, kind, "support", 1)
    assert fleet.served(f"{kind}/support") == digest, fleet.request(f"{kind}/support").body
    # A store that lists by prefix must not take the second name for the adapter above.
    for name in (f"{kind}/none", f"{kind}/supp"):
        assert fleet.served(name) == "404", fleet.request(name).body
        assert fleet.models(name) == []


def test_overwritten_files_roll_out(fleet):
    def served() -> dict[str, str]:
        return {kind: fleet.served(f"{kind}/retrained") for kind in KINDS}

    old = {kind: copy(fleet, kind, "retrained", 1) for kind in KINDS}
    assert served() == old
    new = {kind: copy(fleet, kind, "retrained", 100) for kind in KINDS}

    def has_rolled_out() -> bool:
        now = served()
        assert all(now[kind] in (old[kind], new[kind]) for kind in KINDS), now
        return now == new

    fleet.process.wait_until(has_rolled_out, WAIT_SECONDS, "the new files")


def test_the_directories_of_a_hub_repository_are_served_by_name(tmp_path, stores):
    with FolderFleet(tmp_path, {"HF_ENDPOINT": stores.url}, "--adapters-from=run-=hf://org/model/runs@main") as started:
        assert started.served("run-1") == files_digest(stores.files)
        assert started.served("run-2") == "404"
