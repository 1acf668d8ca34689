"""The versions of vLLM whose kernels for CPUs give the base model an adapter's weights, and our correction of them."""

import os
import subprocess
from pathlib import Path
from typing import Any

import oracle
import pytest
from oracle import Release

from harness import engine_environment as environment

PINNED = Release("vllm", environment.VLLM)
RELEASES = [release for release in oracle.releases_of("cpu_lora") if release.engine == "vllm"]
FAULTY = [release for release in RELEASES if oracle.table("cpu_lora", release)["has_fault"]]
ASK = Path(__file__).with_name("ask_kernels.py")
# Only in prefill does a batch without adapters skip the kernels, and not those of the logits.
FAULTS = sorted(
    f"base tokens in {kind}, {batch} batch, {step}"
    for kind in ("linear", "embedding", "logits")
    for batch in ("mixed", "base")
    for step in ("prefill", "decode")
    if (batch, step) != ("base", "prefill") or kind == "logits"
)
# The first two are the halves of add_lora_linear. The last, for a classifier's head, leaves the base model's rows out
# itself. There is none for experts, whose LoRA layers need Triton.
OPERATIONS = {
    "add_shrink",
    "add_expand",
    "add_lora_linear",
    "add_lora_embedding",
    "add_lora_logits",
    "apply_lora_full_linear",
}

Answers = dict[Release, Any]


@pytest.fixture(scope="module")
def stock(request: pytest.FixtureRequest) -> Answers:
    return oracle.ask_each(oracle.selected_releases(request), ASK)


@pytest.fixture(scope="module")
def corrected(request: pytest.FixtureRequest) -> Answers:
    releases = [release for release in oracle.selected_releases(request) if release in FAULTY]
    return oracle.ask_each(releases, ASK, lambda _: str(environment.ensure_correction()))


@pytest.mark.parametrize("release", RELEASES, ids=str)
def test_the_table_names_the_versions_with_the_fault(release: Release, stock: Answers) -> None:
    assert stock[release]["wrong"] == (FAULTS if release in FAULTY else [])


@pytest.mark.parametrize("release", FAULTY, ids=str)
def test_with_the_correction_every_token_has_its_own_weights(release: Release, corrected: Answers) -> None:
    assert corrected[release]["wrong"] == []
    assert corrected[release]["prompts"] == [True, True]
    assert set(corrected[release]["operations"]) <= OPERATIONS


@pytest.mark.parametrize("release", FAULTY, ids=str)
def test_the_labels_show_the_platform_and_the_correction(release: Release, stock: Answers, corrected: Answers) -> None:
    rule = oracle.table("cpu_lora", release)
    assert rule["block_size"] in stock[release]["block_sizes"]
    assert stock[release]["labels"]["block_size"] == str(rule["block_size"])
    assert corrected[release]["labels"] == {**stock[release]["labels"], rule["corrected_label"]: "True"}
    if release == PINNED:
        assert stock[release]["labels"][rule["chosen_size_label"]] == "True"


@pytest.mark.parametrize(
    ("change", "cause"),
    [
        ("fix.CHANGES['vllm.lora.moved'] = print", "it has no module vllm.lora.moved"),
        ("fix.KERNELS += ('renamed',)", "has no attribute 'renamed'"),
        ("fix.KERNELS = ('bgmv_expand_slice',)", "its embedding layer uses the wrong weights"),
    ],
)
def test_an_engine_that_the_correction_does_not_fit_cannot_use_lora(change: str, cause: str) -> None:
    script = f"""import dynamod_cpu_lora as fix; {change}
from vllm.lora.punica_wrapper import get_punica_wrapper
get_punica_wrapper(1, 1, "cpu")"""
    variables = {**os.environ, **environment.CPU, "PYTHONPATH": str(environment.ensure_correction())}
    command = [str(oracle.python_of(PINNED)), "-c", script]
    done = subprocess.run(command, env=variables, text=True, capture_output=True, check=False)
    assert done.returncode == 1
    last_line = done.stderr.splitlines()[-1]
    assert cause in last_line
    assert "`dynamod runtime install vllm`" in last_line
