"""bench/gpu runs with a tiny model on real vLLM for CPUs, whose answers agree with PEFT's. No time is judged."""

import json
import subprocess
import sys

from harness import engine_environment
from harness.paths import REPOSITORY

# The other contenders differ from these only in numbers, and each start takes a minute.
CONTENDERS = ["dynamod", "same-flags", "folder", "wake", "no-lora"]
OPTIONS = "--model=tiny --probes=2 --probes-max=2 --probe-seconds=2 --settle-seconds=1 --minutes=120"


def test_the_benchmark_measures_real_vllm_and_finds_its_answers_right(tmp_path):
    command = [sys.executable, REPOSITORY / "bench/gpu/run", *OPTIONS.split(), f"--work-dir={tmp_path}"]
    command += [f"--peft-python={engine_environment.ensure_trl() / 'python'}", "--contenders", *CONTENDERS]
    command += ["--first-rates", "dynamod=2", "same-flags=2", "folder=2", "no-lora=2"]
    subprocess.run([*command, "--", "--enforce-eager", "--max-loras=8", "--max-cpu-loras=32"], check=True)

    results = json.loads((tmp_path / "results/results.json").read_text())
    assert list(results["engines"]) == CONTENDERS
    compared = {name: figures.get("answers compared with PEFT") for name, figures in results["figures"].items()}
    assert compared == {"dynamod": 202, "same-flags": None, "folder": 9, "wake": 9, "no-lora": None}
    assert results["figures"]["dynamod"]["adapters that were evicted between their answers"] > 0
    assert not any(probe["errors"] for search in results["probes"].values() for probe in search)
