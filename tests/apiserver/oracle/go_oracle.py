"""Builds the programs that answer with Kubernetes' own Go packages.

A test may not fail because Go or its modules could not be had: that is told, and the test is skipped. Go code that does
not compile is a failure like any other.
"""

import os
import shutil
import subprocess

SKIPPED = 77  # the exit status that ctest knows
ENVIRONMENT = dict(os.environ, GOFLAGS="-mod=mod")
_FETCH_SECONDS_MAX = 150


def missing(module):
    """Why the program in folder `module` cannot be built on this machine, or None. Fetches what it needs, once."""
    if not shutil.which("go"):
        return "Go is not on PATH"
    try:
        subprocess.run(["go", "list", "-deps", "."], cwd=module, env=ENVIRONMENT, check=True, text=True,
                       stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, timeout=_FETCH_SECONDS_MAX)
    except subprocess.TimeoutExpired:
        return f"Go's modules were not fetched within {_FETCH_SECONDS_MAX} s"
    except subprocess.CalledProcessError as error:
        return f"Go's modules cannot be had ({(error.stderr.strip() or str(error)).splitlines()[-1]})"
    return None


def build(module, program):
    subprocess.run(["go", "build", "-o", program, "."], cwd=module, env=ENVIRONMENT, check=True)
