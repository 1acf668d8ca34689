"""The images that the test node runs beside dynamod's own. They are built from local files."""

import hashlib
import io
import json
import os
import platform
import re
import subprocess
import sys
import sysconfig
import tarfile
from pathlib import Path

import container_runtime
from harness.paths import PLAIN_VLLM, REPOSITORY, STAND_INS
from variant import HAS_LWS

DYNAMOD_ARCHIVE = Path(os.environ.get("DYNAMOD_IMAGE") or REPOSITORY / "dist" / "dynamod-image.tar").absolute()
PAUSE = "localhost/pause:1"
ENGINE = "localhost/vllm-stand-in:1"
PYTHON = "docker.io/library/python:3"  # examples/mock/store.yaml runs in it.


def write_pause(archive: Path) -> Path:
    files = {"/bin/sleep": container_runtime.program("busybox")}
    return _write(archive, [PAUSE], files, {"Entrypoint": ["/bin/sleep", "2147483647"]})


def write_python(archive: Path) -> Path:
    """Writes an image with this machine's Python, whose entry point is the vLLM stand-in."""
    library = Path(sysconfig.get_path("stdlib"))
    interpreter = Path(sys.executable).resolve()
    extensions = list(library.glob("lib-dynload/*.so"))
    linked = subprocess.run(["ldd", interpreter, *extensions], capture_output=True, text=True, check=True).stdout
    # The interpreter looks for its library relative to itself, wherever it was installed.
    inside = Path("/usr", sys.platlibdir, library.name)
    names = [path.relative_to(library) for path in [*library.rglob("*.py"), *extensions]]
    files = {str(inside / name): library / name for name in names if name.parts[0] not in ("site-packages", "test")}
    files |= {f"/usr/lib/{name}": Path(path) for name, path in re.findall(r"(\S+) => (/\S+)", linked)}
    files |= {loader: Path(loader) for loader in re.findall(r"^\s+(/\S+) \(0x", linked, re.MULTILINE)}
    files["/usr/bin/python3"] = interpreter
    files["/usr/bin/env"] = Path("/usr/bin/env")
    files["/plain_vllm.py"] = PLAIN_VLLM
    files[str(inside / "engine_api.py")] = STAND_INS / "engine_api.py"
    if HAS_LWS:  # A shell passes SGLang its admin key.
        files["/bin/sh"] = container_runtime.program("busybox")
        files["/usr/bin/printenv"] = Path("/usr/bin/printenv")
        files["/usr/bin/vllm"] = files["/sglang/launch_server.py"] = STAND_INS / "ranked_engine.py"
    config = {
        "Entrypoint": ["python3", "/plain_vllm.py"],
        "Env": ["PATH=/usr/bin", "DYN_SYSTEM_HOST=0.0.0.0"],
    }
    return _write(archive, [ENGINE, PYTHON], files, config)


def _write(archive: Path, names: list[str], files: dict[str, Path], config: dict[str, list[str]]) -> Path:
    """Writes a one-layer image in the format of `docker save`. `files` maps paths to sources."""
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w", dereference=True) as tar:
        for path, source in files.items():
            if source.exists():  # The standard library links to optional files in /etc.
                tar.add(source, path)
    digest = hashlib.sha256(layer.getvalue()).hexdigest()
    description = {
        "os": "linux",
        "architecture": {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()],
        "config": config,
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]},
    }
    manifest = [{"Config": "config.json", "RepoTags": names, "Layers": ["layer.tar"]}]
    members = {
        "manifest.json": json.dumps(manifest).encode(),
        "config.json": json.dumps(description).encode(),
        "layer.tar": layer.getvalue(),
    }
    with tarfile.open(archive, "w") as tar:
        for name, content in members.items():
            member = tarfile.TarInfo(name)
            member.size = len(content)
            tar.addfile(member, io.BytesIO(content))
    return archive
