"""NVIDIA's aiperf, unmodified, as a load generator over more adapters than the workers have slots."""

import json
import subprocess

import pytest

from harness import tiny_model, workers
from harness.mock_fleet import MockFleet
from harness.paths import CACHE

REQUESTS = 200
OUTPUT_TOKENS = 20


@pytest.fixture(scope="module")
def fleet(tmp_path_factory):
    flags = ["--host-slots=4", "--batch-slots=2", "--mock-load-time=10ms", "--mock-token-rate=500"]
    with MockFleet(tmp_path_factory.mktemp("aiperf"), 20, *flags) as started:
        yield started


@pytest.mark.parametrize("endpoint", [["chat", "--streaming"], ["completions"]], ids=" ".join)
def test_every_request_is_answered(endpoint, fleet, tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))  # for its caches
    command = [workers.ensure_environment("aiperf") / "bin" / "aiperf", "profile", "--endpoint-type", *endpoint]
    command += ["--url", fleet.gateway.url, "--model-names", ",".join(fleet.names)]
    command += ["--model-selection-strategy=random", "--random-seed=1", "--concurrency=8", "--workers-max=1"]
    command += ["--tokenizer", tiny_model.ensure(CACHE) / "model", "--use-server-token-count"]
    command += [f"--request-count={REQUESTS}", "--isl=200", f"--osl={OUTPUT_TOKENS}", "--extra-inputs=ignore_eos:true"]
    command += ["--ui-type=none", "--no-gpu-telemetry", "--no-server-metrics", "--artifact-dir", tmp_path]
    done = subprocess.run(command, text=True, capture_output=True, timeout=900, cwd=tmp_path)
    assert done.returncode == 0, done.stdout + done.stderr

    report = json.loads((tmp_path / "profile_export_aiperf.json").read_text())
    assert not report["error_summary"]
    assert report["request_count"]["avg"] == REQUESTS
    assert report["output_sequence_length"]["min"] == report["output_sequence_length"]["max"] == OUTPUT_TOKENS
