"""`dynamod check` takes a directory for a base model only if no flag asks about an adapter."""

import json
import shutil
import subprocess

import pytest

from cache_test import dynamod
from harness.paths import DYNAMOD, REPOSITORY

BASE_MODEL = REPOSITORY / "examples/mock/base-model"
ADAPTER = REPOSITORY / "examples/adapters/pirate"
ADAPTER_FLAGS = [
    "--max-lora-rank=16",
    "--max-lora-rank=0",
    "--engine=vllm",
    "--engine=sglang",
    "--engine-version=0.36",
    "--engine-flags=--max-loras 4",
]


@pytest.mark.parametrize("flag", [*ADAPTER_FLAGS, f"--base={BASE_MODEL}"])
def test_a_merged_model_fails_a_check_for_an_adapter(tmp_path, flag):
    ran = dynamod(tmp_path, "check", BASE_MODEL, flag, "--output=json")
    assert ran.returncode == 1
    assert [problem["reason"] for problem in json.loads(ran.stdout)["problems"]] == ["InvalidAdapter"]
    assert ("merged model" in ran.stderr) == (flag in ADAPTER_FLAGS)


def test_an_adapter_passes_with_those_flags_and_a_base_model_without(tmp_path):
    assert [dynamod(tmp_path, "check", ADAPTER, flag).returncode for flag in ADAPTER_FLAGS] == [0] * len(ADAPTER_FLAGS)
    assert json.loads(dynamod(tmp_path, "check", BASE_MODEL, "--output=json").stdout)["ok"]


def test_a_directory_that_is_too_large_to_list_is_reported(tmp_path):
    model = shutil.copytree(BASE_MODEL, tmp_path / "model")
    (model / "samples").mkdir()
    for number in range(50_001):
        (model / "samples" / str(number)).touch()
    ran = dynamod(tmp_path, "check", model)
    assert (ran.returncode, "has more than 50000 files" in ran.stderr) == (1, True), ran.stderr


@pytest.mark.parametrize("name", ["empty", "missing", "broken.tgz", "adapter_model.safetensors"])
def test_other_errors_do_not_speak_of_a_base_model(tmp_path, name):
    (tmp_path / "empty").mkdir()
    for file in ("broken.tgz", "adapter_model.safetensors"):
        (tmp_path / file).write_text("damaged")
    ran = dynamod(tmp_path, "check", f"file://{tmp_path}/{name}")
    assert (ran.returncode, "base model" in ran.stderr) == (1, False), ran.stderr


def test_the_default_cache_is_its_users_alone(tmp_path):
    variables = {"HOME": str(tmp_path), "AWS_EC2_METADATA_DISABLED": "true"}
    subprocess.run([DYNAMOD, "check", ADAPTER], env=variables, check=True)
    assert (tmp_path / ".cache/dynamod/adapters").stat().st_mode & 0o777 == 0o700
