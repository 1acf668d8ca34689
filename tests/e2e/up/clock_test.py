"""A machine that has slept, or whose clock was set. A preloaded library moves the wall clock of all processes."""

import json
import os
import shutil
import subprocess
import urllib.request

import pytest

from conftest import EXAMPLES, eventually

HOUR = 3600
UNMOVED = 1_000_000_000  # the time of the file SHIFT, less this, is added to the wall clock
LIBRARY = r"""
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
int clock_gettime(clockid_t id, struct timespec *now) {
  struct stat file;
  int result = syscall(SYS_clock_gettime, id, now);
  if (id == CLOCK_REALTIME && stat(SHIFT, &file) == 0) now->tv_sec += file.st_mtime - UNMOVED;
  return result;
}
time_t time(time_t *out) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  return out ? *out = now.tv_sec : now.tv_sec;
}
"""


def digest_of_answer(port):
    body = json.dumps({"model": "policy", "prompt": "Hello"}).encode()
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/v1/completions", body, timeout=60) as answer:
            return answer.headers["x-dynamod-digest"]
    except OSError:
        return None


@pytest.mark.parametrize("seconds", [8 * HOUR, -8 * HOUR, 800 * 24 * HOUR])
def test_serve_answers_and_follows_a_trainer_after_the_clock_has_moved(machine, monkeypatch, seconds):
    shift, library, policy = (machine.folder / name for name in ("shift", "clock.so", "policy"))
    shift.touch()
    os.utime(shift, (UNMOVED, UNMOVED))
    compile_it = ["cc", "-shared", "-fPIC", f'-DSHIFT="{shift}"', f"-DUNMOVED={UNMOVED}", "-o", library, "-xc", "-"]
    subprocess.run(compile_it, input=LIBRARY, text=True, check=True)
    monkeypatch.setenv("LD_PRELOAD", str(library))
    shutil.copytree(EXAMPLES / "adapters/robot", policy)
    machine.start("org/base", policy, "--engine=mock", "--watch", verb="serve")
    first = digest_of_answer(machine.port)
    assert first

    os.utime(shift, (UNMOVED + seconds, UNMOVED + seconds))
    shutil.copytree(EXAMPLES / "adapters/pirate", policy, dirs_exist_ok=True)
    eventually(lambda: digest_of_answer(machine.port) not in (None, first), "the new weights")
    eventually(lambda: "Nothing needs attention" in machine.dynamod("kubectl", "status").stdout, "a calm status")
