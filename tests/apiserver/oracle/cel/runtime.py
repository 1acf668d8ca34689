"""Google's CEL runtime for Python, installed once into the user's cache folder.

A test may not fail because a package could not be had: whatever goes wrong here is told, and the test is skipped.
"""

import os
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

PACKAGE = "cel-expr-python==0.1.4"
INSTALL_SECONDS_MAX = 50  # 20 MB; `make test` waits no longer for them
_CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "dynamod" / "tools"


def prepare():
    """Makes `import cel_expr_python` give exactly this release. Returns why it does not, or None."""
    folder = _CACHE / f"{PACKAGE.replace('==', '-')}-{sys.implementation.cache_tag}"
    try:
        if not folder.exists():
            _install(folder)
    except subprocess.TimeoutExpired:
        return f"{PACKAGE} was not installed within {INSTALL_SECONDS_MAX} s"
    except subprocess.CalledProcessError as error:
        return f"{PACKAGE} cannot be installed: {(error.stdout.strip() or str(error)).splitlines()[-1]}"
    except OSError as error:
        return f"{PACKAGE} cannot be installed: {error}"
    if not _works(folder):
        return f"{PACKAGE} does not run on this machine"
    sys.path.insert(0, str(folder))
    return None


def _works(folder):
    """Tried in a process of its own: a library made for another machine may end it."""
    environment = dict(os.environ, PYTHONPATH=str(folder))
    code = "import os; from cel_expr_python import cel; cel.NewEnv(); os._exit(0)"
    return subprocess.run([sys.executable, "-c", code], env=environment, stderr=subprocess.DEVNULL).returncode == 0


def _install(folder):
    deadline = time.monotonic() + INSTALL_SECONDS_MAX
    folder.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=folder.parent, prefix=".cel-", ignore_cleanup_errors=True) as unfinished:
        _run([sys.executable, "-m", "venv", f"{unfinished}/pip"], deadline)
        _run([f"{unfinished}/pip/bin/pip", "install", "--quiet", "--disable-pip-version-check", "--no-deps",
              "--only-binary=:all:", "--retries=1", "--target", f"{unfinished}/packages", PACKAGE], deadline)
        try:
            os.rename(f"{unfinished}/packages", folder)
        except OSError:
            if not folder.exists():  # another run was faster
                raise


def _run(command, deadline):
    """Ends the command with all it started when time is up, or when the test is interrupted."""
    with subprocess.Popen(command, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True) as process:
        try:
            output, _ = process.communicate(timeout=max(0, deadline - time.monotonic()))
        except BaseException:
            os.killpg(process.pid, signal.SIGKILL)
            raise
    if process.returncode != 0:
        raise subprocess.CalledProcessError(process.returncode, command, output)
