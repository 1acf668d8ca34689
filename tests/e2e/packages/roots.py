"""Minimal Debian systems in directories, and commands that run inside them."""

import platform
import shutil
import subprocess
import sys
from pathlib import Path

USER = "tester"
HOME = f"/home/{USER}"
_LIMIT_SECONDS = 1800  # ends a hang; only a build on a busy machine takes this long


def run(*command, check=True, timeout=_LIMIT_SECONDS, **options):
    """Returns the finished process, whose `stdout` includes standard error."""
    done = subprocess.run(
        command,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=timeout,
        **options,
    )
    assert not check or done.returncode == 0, f"{command} exited with {done.returncode}:\n{done.stdout}"
    return done


class Root:
    def __init__(self, path: Path):
        self.path = path

    @classmethod
    def bootstrap(cls, path: Path, release: str = "") -> Root:
        """The essential packages of a Debian release, by default this machine's, and an unprivileged user."""
        release = release or platform.freedesktop_os_release()["VERSION_CODENAME"]
        mirrors = run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian").stdout.split()
        assert mirrors, "apt knows no Debian mirror: run `apt-get update`"
        run("debootstrap", "--variant=minbase", release, path, mirrors[0])
        root = cls(path)
        root.as_root(f"useradd --create-home {USER} && apt-get update")
        return root

    def copy(self, path: Path) -> Root:
        run("cp", "--archive", self.path, path)
        return Root(path)

    def __truediv__(self, inside: str) -> Path:
        return self.path / inside.lstrip("/")

    def install(self, *packages: str) -> None:
        self.as_root(
            f"DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends {' '.join(packages)}"
        )

    def install_engine_python(self) -> None:
        """Copies the tests' own Python, which uv would otherwise download from GitHub. Debian's brings its libraries."""
        self.install("python3-venv")
        shutil.copytree(sys.base_prefix, self / "/opt/python", symlinks=True)
        (self / "/etc/ld.so.conf.d/python.conf").write_text("/opt/python/lib\n")
        self.as_root("ldconfig && python3 -c 'import ssl, ctypes'")

    def as_root(self, script: str):
        return run(*self._sandbox("/root"), "sh", "-ec", script)

    def as_user(self, script: str, *, own_network=True, check=True):
        """With `own_network`, the script has a loopback interface and nothing else."""
        network = ["--unshare-net"] if own_network else []
        user = ["setpriv", f"--reuid={USER}", f"--regid={USER}", "--init-groups", "--inh-caps=-all"]
        return run(*self._sandbox(HOME), *network, *user, "sh", "-ec", script, check=check)

    def _sandbox(self, home: str) -> list[str]:
        # Not chroot: the kernel refuses user namespaces in one, and `dynamod up` uses them for pods.
        return [
            *("bwrap", "--bind", str(self.path), "/", "--proc", "/proc", "--dev", "/dev"),
            *("--ro-bind", "/sys", "/sys"),  # vLLM reads the CPU topology
            *("--perms", "1777", "--tmpfs", "/dev/shm", "--unshare-pid", "--die-with-parent", "--chdir", home),
            *(
                "--clearenv",
                "--setenv",
                "HOME",
                home,
                "--setenv",
                "PATH",
                f"{home}/bin:/opt/python/bin:/usr/sbin:/usr/bin",
            ),
            *("--setenv", "AWS_EC2_METADATA_DISABLED", "true"),
            *("--setenv", "NO_GCE_CHECK", "true", "--setenv", "AZURE_TOKEN_CREDENTIALS", "dev"),
        ]
