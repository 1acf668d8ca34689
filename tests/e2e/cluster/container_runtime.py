"""containerd, runc, the CNI plugins and BusyBox, unpacked from Debian's packages into the cache.

They are unpacked and not installed, because installing containerd would start a system service.
"""

import shutil
import subprocess
import tempfile
from pathlib import Path

from harness.paths import CACHE
from harness.programs import locked, say

ROOT = CACHE / "container-runtime"
_PACKAGES = ("containerd", "runc", "containernetworking-plugins", "busybox-static")


def install() -> None:
    """Fills ROOT unless it exists. Safe beside other runs."""
    with locked(CACHE / ".container-runtime.lock"):
        if ROOT.exists():
            return
        say(f"unpacking {', '.join(_PACKAGES)} (once)")
        with tempfile.TemporaryDirectory() as directory:
            download = ["apt-get", "download", "-qq", "-o", "APT::Sandbox::User=root", *_PACKAGES]
            if subprocess.run(download, cwd=directory, check=False).returncode != 0:
                subprocess.run(["apt-get", "update", "-qq"], check=True)
                subprocess.run(download, cwd=directory, check=True)
            unfinished = ROOT.with_suffix(".unfinished")
            shutil.rmtree(unfinished, ignore_errors=True)
            for package in Path(directory).glob("*.deb"):
                subprocess.run(["dpkg", "--extract", package, unfinished], check=True)
            unfinished.rename(ROOT)


def program(name: str) -> Path:
    """Returns the path of an unpacked program."""
    candidates = (ROOT / directory / name for directory in ("usr/bin", "usr/sbin", "bin"))
    return next(path for path in candidates if path.exists())
