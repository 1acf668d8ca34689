"""Runs in a new environment for GPUs, before its packages are downloaded.

Triton compiles a Python extension when the engine starts, for which a distribution's Python may lack the headers.
"""

import os
import shutil
import subprocess
import sys
import sysconfig

compiler = os.environ.get("CC") or shutil.which("gcc") or shutil.which("clang")
if compiler and shutil.which(compiler):
    command = [compiler, "-E", "-I", sysconfig.get_paths()["include"], "-x", "c", "-"]
    done = subprocess.run(command, input="#include <Python.h>\n", capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(
            f"{done.stderr}\nTriton needs the headers of Python and of the C library. Install python3.14-dev and "
            "libc6-dev (Fedora, RHEL: python3.14-devel and glibc-devel), or set UV_MANAGED_PYTHON=1 for a Python "
            "that has its own."
        )
