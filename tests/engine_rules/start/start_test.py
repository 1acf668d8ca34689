"""The settings that `demo`, `serve` and `up` give vLLM, before the start-up checks of the GPU runtime's own vLLM."""

import json
import subprocess
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

import oracle
import pytest

from harness import engine_environment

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
    "own-share-not-free": Case(T4, SMALL, "memory", used=5000, flags="--gpu-memory-utilization 0.8", is_refused=True),
}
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


def planned(case: Case) -> dict[str, Any]:
    return {**written(case), **ask_planner(json.dumps(written(case)))}


def without(trial: dict[str, Any], setting: str) -> dict[str, Any]:
    words = [word for word in trial["words"] if not word.startswith(f"{setting}=")]
    return trial | {"words": words, "variables": {k: v for k, v in trial["variables"].items() if k != setting}}


def needed_settings(case: Case) -> list[str]:
    return [setting for setting, (check, _) in PURPOSES.items() if check in case.stops.split() and not case.is_refused]


class Outcomes:
    """vLLM's answer to each trial that the tests ask about."""

    def __init__(self) -> None:
        trials = [planned(case) for case in SPELLINGS]
        for case in CASES.values():
            trials += [written(case), planned(case), *(without(planned(case), name) for name in needed_settings(case))]
        self.trials = list({json.dumps(trial): trial for trial in trials}.values())
        self.answers = oracle.ask(oracle.GPU_RUNTIME, HERE / "ask_start.py", self.trials)

    def __call__(self, trial: dict[str, Any]) -> Any:
        return self.answers[self.trials.index(trial)]


@pytest.fixture(scope="module")
def outcome() -> Outcomes:
    return Outcomes()


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_vllm_starts_with_our_settings_unless_we_refuse(case: Case, outcome: Outcomes) -> None:
    assert list(outcome(written(case))["errors"]) == case.stops.split()
    assert ("refusal" in planned(case)) == case.is_refused
    assert bool(outcome(planned(case))["errors"]) == case.is_refused, outcome(planned(case))


@pytest.mark.parametrize("name", [name for name, case in CASES.items() if needed_settings(case)])
def test_vllm_stops_without_each_setting(name: str, outcome: Outcomes) -> None:
    for setting in needed_settings(CASES[name]):
        check, message = PURPOSES[setting]
        assert message in outcome(without(planned(CASES[name]), setting))["errors"][check]


def test_the_context_is_shortened_only_if_it_does_not_fit(outcome: Outcomes) -> None:
    assert outcome(planned(CASES["h100"]))["context"] == LLAMA["max_position_embeddings"]
    assert 30_000 < outcome(planned(CASES["l4"]))["context"] < 40_000


@pytest.mark.parametrize("case", SPELLINGS, ids=lambda case: case.flags)
def test_the_users_settings_arrive_in_every_spelling(case: Case, outcome: Outcomes) -> None:
    assert outcome(planned(case)) == {"errors": {}, "share": 0.5, "context": 2048, "attention": "FLASH_ATTN"}


def vllm_directory() -> Path:
    return next(engine_environment.ensure_gpu_runtime().parent.glob("lib/python*/site-packages/vllm"))


def test_vllm_logs_a_shortened_context_in_the_words_that_we_read() -> None:
    source = (vllm_directory() / "v1/core/kv_cache_utils.py").read_text()
    assert '"Auto-fit max_model_len: reduced from %d to %d ' in source


def test_deep_gemm_demands_the_version_of_nvcc_that_we_do() -> None:
    library = next(vllm_directory().glob("third_party/deep_gemm/_C.*.so"))
    assert b"NVCC version must be at least 12.9" in library.read_bytes()
