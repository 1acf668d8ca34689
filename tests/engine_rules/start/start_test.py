"""The settings that `demo`, `serve` and `up` give vLLM, before the start-up checks of the GPU runtimes' own vLLM."""

import json
import re
import subprocess
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple
from unittest import mock

import oracle
import pytest

HERE = Path(__file__).resolve().parent
# Sizes are in MiB. CUDA's total is nvidia-smi's without the driver's reserve.
T4 = {"capability": 75, "total": 15360, "cuda_total": 14913}
DESKTOP = {"capability": 89, "total": 12282, "cuda_total": 11876}
L4 = {"capability": 89, "total": 23034, "cuda_total": 22563}
H100 = {"capability": 90, "total": 81559, "cuda_total": 81079}
B200 = {"capability": 100, "total": 183359, "cuda_total": 182631}
LLAMA = {
    "architectures": ["LlamaForCausalLM"], "model_type": "llama", "torch_dtype": "bfloat16", "hidden_size": 4096,
    "intermediate_size": 14336, "num_hidden_layers": 32, "num_attention_heads": 32, "num_key_value_heads": 8,
    "vocab_size": 128256, "max_position_embeddings": 131072,
}  # fmt: skip
LARGE = {"model": LLAMA, "weights": 15316}
SMALL = {"model": {**LLAMA, "num_hidden_layers": 2, "max_position_embeddings": 8192}, "weights": 2836}
MODELOPT = {
    "quant_method": "modelopt", "quant_algo": "FP8", "kv_cache_scheme": {"dynamic": False, "num_bits": 8, "type": "float"},
}  # fmt: skip
FP8_CACHE = {"model": {**LLAMA, "num_hidden_layers": 2, "quantization_config": MODELOPT}, "weights": 2420}
# The check that each of our settings is for, and vLLM's words without it.
PURPOSES = {
    "--gpu-memory-utilization": ("memory", "less than desired GPU memory utilization"),
    "--max-model-len": ("context", "larger than the available KV cache memory"),
    "--attention-backend": ("attention", "Could not find nvcc"),
    "VLLM_USE_FLASHINFER_SAMPLER": ("sampler", "Could not find nvcc"),
    "VLLM_USE_DEEP_GEMM": ("deep_gemm", "DeepGEMM"),
}
# The newer vLLM turns these kernels off by itself if there is no nvcc at all, so our settings only repeat that.
SPARED_CHECKS = {oracle.GPU_RUNTIMES[-1]: ("sampler", "deep_gemm")}


class Case(NamedTuple):
    gpu: dict[str, int]
    model: dict[str, Any]
    stops: str  # These checks fail for the command as the user wrote it.
    used: int = 0
    flags: str = ""
    config: str = ""
    shm: int = 241
    is_refused: bool = False


CASES = {
    "t4": Case(T4, SMALL, ""),
    "t4-in-use": Case(T4, SMALL, "memory", used=5000),
    "desktop": Case(DESKTOP, SMALL, "memory sampler", used=1300),
    "l4": Case(L4, LARGE, "context sampler"),
    "l4-fp8-cache": Case(L4, SMALL, "sampler attention", flags="--kv-cache-dtype fp8"),
    "l4-checkpoint-with-fp8-cache": Case(L4, FP8_CACHE, "sampler attention"),
    "h100": Case(H100, LARGE, "sampler deep_gemm"),
    "h100-fp8-cache": Case(H100, LARGE, "sampler deep_gemm", flags="--kv-cache-dtype fp8"),
    "h100-in-use": Case(H100, LARGE, "memory sampler deep_gemm", used=55000),
    "b200": Case(B200, LARGE, "sampler attention deep_gemm"),
    "two-l4": Case(L4, LARGE, "memory sampler", used=4000, flags="-tp 2"),
    "small-shm": Case(T4, SMALL, "", shm=64),
    "two-ranks-small-shm": Case(T4, SMALL, "shm", flags="-tp 2", shm=240, is_refused=True),
    "too-small": Case(T4, LARGE, "context", is_refused=True),
    "free-but-beyond-the-share": Case(T4, {**LARGE, "weights": 14525}, "context", is_refused=True),
}
OWN_SHARE_NOT_FREE = Case(T4, SMALL, "memory", used=5000, flags="--gpu-memory-utilization 0.8")
# Each spelling sets a share of 0.5, a context of 2048 and FlashAttention.
SPELLINGS = [
    Case(B200, LARGE, "", 50000, "--gpu_memory_utilization=0.5 --max_model_len 2K --attention_backend FLASH_ATTN"),
    Case(B200, LARGE, "", 50000, "--gpu-mem .5 --max-model-l=2048 --attention-config.backend=FLASH_ATTN"),
    Case(B200, LARGE, "", 50000, "--device-memory-utilization 0.5 --max-model-len 2048 -ac.backend FLASH_ATTN"),
    Case(B200, LARGE, "", 50000, '--config config.yaml -ac {"backend":"FLASH_ATTN"}', "gpu_memory_utilization: 0.5\nmax-model-len: 2048"),
]  # fmt: skip


def written(case: Case) -> dict[str, Any]:
    words = ["vllm", "serve", "model", "--enable-lora", *case.flags.split()]
    machine = {**case.gpu, "free": case.gpu["cuda_total"] - case.used, "shm": case.shm}
    return {**machine, **case.model, "words": words, "variables": {}, "config": case.config}


@cache
def ask_planner(question: str) -> Any:
    program = oracle.BUILD / "tests" / "engine_rules" / "engine_rules_start"
    return json.loads(subprocess.check_output(program, input=question, text=True))


def without(trial: dict[str, Any], setting: str) -> dict[str, Any]:
    words = [word for word in trial["words"] if not word.startswith(f"{setting}=")]
    return trial | {"words": words, "variables": {k: v for k, v in trial["variables"].items() if k != setting}}


def stops_of(case: Case, release: oracle.Release) -> list[str]:
    return [check for check in case.stops.split() if check not in SPARED_CHECKS.get(release, ())]


def needed_settings(case: Case, release: oracle.Release) -> list[str]:
    stops = [] if case.is_refused else stops_of(case, release)
    return [setting for setting, (check, _) in PURPOSES.items() if check in stops]


class Outcomes:
    """vLLM's answer to each trial that the tests ask about."""

    def __init__(self, release: oracle.Release) -> None:
        self.release = release
        trials = [written(OWN_SHARE_NOT_FREE), *map(self.planned, SPELLINGS)]
        for case in CASES.values():
            trial = self.planned(case)
            trials += [written(case), trial, *(without(trial, name) for name in needed_settings(case, release))]
        self.trials = list({json.dumps(trial): trial for trial in trials}.values())
        self.answers = oracle.ask(release, HERE / "ask_start.py", self.trials)

    def planned(self, case: Case) -> dict[str, Any]:
        return written(case) | ask_planner(json.dumps(written(case) | {"version": self.release.version}))

    def __call__(self, trial: dict[str, Any]) -> Any:
        return self.answers[self.trials.index(trial)]


@pytest.fixture(scope="module", params=oracle.GPU_RUNTIMES, ids=str)
def runtime(request: pytest.FixtureRequest) -> oracle.Release:
    return request.param


@pytest.fixture(scope="module")
def outcome(runtime: oracle.Release) -> Outcomes:
    return Outcomes(runtime)


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_vllm_starts_with_our_settings_unless_we_refuse(case: Case, outcome: Outcomes) -> None:
    assert list(outcome(written(case))["errors"]) == stops_of(case, outcome.release)
    assert ("refusal" in outcome.planned(case)) == case.is_refused
    assert bool(outcome(outcome.planned(case))["errors"]) == case.is_refused, outcome(outcome.planned(case))


@pytest.mark.parametrize(
    "name", [name for name, case in CASES.items() if needed_settings(case, oracle.GPU_RUNTIMES[0])]
)
def test_vllm_stops_without_each_setting(name: str, outcome: Outcomes) -> None:
    for setting in needed_settings(CASES[name], outcome.release):
        check, message = PURPOSES[setting]
        assert message in outcome(without(outcome.planned(CASES[name]), setting))["errors"][check]


def test_a_share_that_is_not_free_is_refused_unless_it_is_only_a_limit(outcome: Outcomes) -> None:
    assert list(outcome(written(OWN_SHARE_NOT_FREE))["errors"]) == ["memory"]
    is_only_a_limit = outcome(written(CASES["h100"]))["share"] == 1
    assert ("refusal" in outcome.planned(OWN_SHARE_NOT_FREE)) != is_only_a_limit


def test_every_runtime_leaves_the_same_part_of_a_free_gpu_to_other_programs(outcome: Outcomes) -> None:
    assert outcome(outcome.planned(CASES["h100"]))["share"] == 0.92


def test_the_context_is_shortened_only_if_it_does_not_fit(outcome: Outcomes) -> None:
    assert outcome(outcome.planned(CASES["h100"]))["context"] == LLAMA["max_position_embeddings"]
    assert 30_000 < outcome(outcome.planned(CASES["l4"]))["context"] < 40_000


@pytest.mark.parametrize("case", SPELLINGS, ids=lambda case: case.flags)
def test_the_users_settings_arrive_in_every_spelling(case: Case, outcome: Outcomes) -> None:
    expected = {"errors": {}, "share": 0.5, "context": 2048, "attention": "FLASH_ATTN", "compile_key": mock.ANY}
    assert outcome(outcome.planned(case)) == expected


def test_the_free_memory_does_not_change_the_key_of_the_compile_cache(outcome: Outcomes) -> None:
    idle, in_use, other = (outcome(outcome.planned(CASES[name])) for name in ("h100", "h100-in-use", "h100-fp8-cache"))
    assert idle["share"] != in_use["share"]
    assert idle["compile_key"] == in_use["compile_key"] != other["compile_key"]


def test_vllm_logs_a_shortened_context_in_the_words_that_we_read(runtime: oracle.Release) -> None:
    source = "".join(path.read_text() for path in oracle.source_of(runtime).glob("v1/core/kv_cache_*.py"))
    wordings = {'"Auto-fit max_model_len: reduced from %d to %d '}
    if runtime == oracle.GPU_RUNTIMES[-1]:
        wordings.add('"--max-model-len auto reduced max_model_len from %d to %d ')
    assert set(re.findall(r'"[^"\n]*reduced[^"\n]*from %d to %d ', source)) == wordings


def test_deep_gemm_demands_the_version_of_nvcc_that_we_do(runtime: oracle.Release) -> None:
    library = next(oracle.source_of(runtime).glob("third_party/deep_gemm/_C*.so"))
    assert b"NVCC version must be at least 12.9" in library.read_bytes()
