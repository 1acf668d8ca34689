"""bench/gpu runs from start to end, with a tiny model and a stand-in for vLLM and PEFT. No time is judged."""

import json
import os
import subprocess
import sys

import pytest

from harness.paths import DYNAMOD, REPOSITORY, STAND_INS
from serve_test import vllm_runtime  # noqa: F401 (it is a fixture)

pytestmark = pytest.mark.usefixtures("vllm_runtime")
BRIEF = "--model=tiny --adapters=20 --probes=1 --probes-max=1 --probe-seconds=0.2 --settle-seconds=0"


@pytest.fixture
def bench(tmp_path):
    """Returns a function that runs the benchmark, and returns the finished process and its results."""
    stand_in = f"#!/bin/sh\nexec {sys.executable} {STAND_INS / 'streaming_vllm.py'}"
    for program in tmp_path.glob("runtimes/*/bin/vllm"):
        program.write_text(f'{stand_in} "$@"\n')
    (tmp_path / "peft").write_text(f'{stand_in} peft "$@"\n')
    (tmp_path / "peft").chmod(0o755)

    def run(words, **variables):
        command = [sys.executable, REPOSITORY / "bench/gpu/run", "--work-dir=work", "--peft-python=peft"]
        variables |= {"XDG_CACHE_HOME": str(tmp_path / "cache"), "HF_ENDPOINT": "http://127.0.0.1:9"}
        done = subprocess.run(
            [*command, *BRIEF.split(), *words.split()],
            cwd=tmp_path,
            env=os.environ | variables,
            capture_output=True,
            text=True,
        )
        print(done.stdout, done.stderr)
        return done, json.loads((tmp_path / "work/results/results.json").read_text())

    return run


def test_every_contender_is_measured(bench, tmp_path):
    done, results = bench(f"--baseline={DYNAMOD} --many=40 -- --max-loras 10 --max-cpu-loras 24")

    assert (done.returncode, results["failures"], results["out_of_time"]) == (0, {}, [])
    slots = {name: engine["batch_slots"] for name, engine in results["engines"].items()}
    assert len(slots) == 10
    assert [slots[name] for name in ("dynamod", "same-flags", "8-slots", "manual", "no-lora")] == [10, 10, 8, 1, 0]
    assert results["probes"].keys() == slots.keys() - {"wake"}
    assert "VLLM_ALLOW_RUNTIME_LORA_UPDATING" in results["engines"]["same-flags"]["flags"]
    assert results["figures"]["dynamod"]["answers compared with PEFT"] == 42
    assert results["figures"]["dynamod"]["adapters that were evicted between their answers"] > 0
    assert {"a swap, ms", "a load in float32, ms"} <= results["figures"]["same-flags"].keys()
    assert "not measured" not in done.stdout
    assert done.stdout.splitlines()[-1].startswith("| a wake, until the first token |")
    assert "bare vLLM, 8 slots" in (tmp_path / "work/results/plot.svg").read_text()


def test_a_wrong_answer_and_an_engine_that_does_not_start_fail_the_run_but_not_the_others(bench):
    words = "--parts answers capacity --contenders 8-slots dynamod -- --max-loras 10"
    done, results = bench(words, MIXED_UP="a0003", REFUSED_FLAG="--max-loras 8")

    assert done.returncode == 1
    assert "This engine refuses its flags." in results["failures"]["8-slots"][0]
    assert "2 answers are wrong, such as Verdict(model='a0003'" in results["failures"]["dynamod"][0]
    assert list(results["probes"]) == ["dynamod"]

    done, resumed = bench("--resume --minutes=0 --parts capacity --contenders 8-slots")
    assert (resumed["probes"], resumed["out_of_time"]) == (results["probes"], ["8-slots"])
    assert list(resumed["failures"]) == ["dynamod"]


def test_an_engine_that_ends_under_serve_is_not_awaited(bench):
    done, results = bench("--parts answers", REFUSED_FLAG="--enable-lora")

    assert done.returncode == 1
    assert "dynamod serve did not start" in results["failures"]["dynamod"][0]
