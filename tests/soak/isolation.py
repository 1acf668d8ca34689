"""Runs each fleet in a process with network, mount and PID namespaces of its own.

So no traffic leaves a fleet, a fault can hit no other process, and nothing outlives the run.
"""

import os
import pickle
import shutil
import subprocess
import sys
import traceback
from pathlib import Path

from harness import namespace
from record import Record


def run_isolated(directory, shape, function, *arguments):
    """Calls `function(directory, record, *arguments)` there, and returns the record."""
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    (directory / "task.pickle").write_bytes(pickle.dumps((shape, function, arguments)))
    user = [] if os.geteuid() == 0 else ["--map-root-user"]
    unshare = ["setpriv", "--pdeathsig=KILL", "unshare", *user, "--pid", "--kill-child", "--mount-proc"]
    # The shell stays as the first process, and reaps the orphans.
    command = [*unshare, "sh", "-c", '"$@"; exit', "sh", sys.executable, __file__, directory]
    with (directory / "harness.log").open("w") as log:
        done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    if done.returncode != 0:
        raise SystemExit(f"The fleet in {directory} did not run:\n{(directory / 'harness.log').read_text()}")
    return pickle.loads((directory / "record.pickle").read_bytes())


def _run_task(directory):
    namespace.enter()
    os.setsid()  # Linux shares the CPUs among sessions, and each pod has its own.
    shape, function, arguments = pickle.loads((directory / "task.pickle").read_bytes())
    record = Record(shape)
    try:
        function(directory, record, *arguments)
    except Exception:
        record.expect(False, f"the scenario runs to its end:\n{traceback.format_exc()}")
    (directory / "record.pickle").write_bytes(pickle.dumps(record))


if __name__ == "__main__":
    _run_task(Path(sys.argv[1]))
