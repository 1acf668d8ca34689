"""The settings with which `serve`, `demo` and `up` start vLLM. Scripts stand in for nvidia-smi, nvcc, uv and the engine."""

import json
import os
import shutil
import sys
from pathlib import Path
from typing import Any

import pytest

from conftest import DYNAMOD, Machine, eventually
from harness.paths import PLAIN_VLLM
from harness.process import Process

PROGRAMS = {
    "nvidia-smi": """n=0
for free in $(cat "$RECORDS/free"); do echo "$n, GPU-$n, 580.95.05, 23034, NVIDIA L4, 8.9, [N/A], $free"; n=$((n + 1)); done
""",
    "uv": """for last; do :; done
[ "$1" = venv ] || exit 0
[ ! -e "$RECORDS/free.later" ] || mv "$RECORDS/free.later" "$RECORDS/free"
mkdir -p "$last/bin"
printf '#!/bin/sh\\n' >"$last/bin/python"
chmod +x "$last/bin/python"
ln -s "$RECORDS/bin/engine" "$last/bin/vllm"
ln -s "$RECORDS/bin/engine" "$last/bin/python3"
""",
    "engine": """[ "$1" = serve ] || [ "$1" = -m ] || exit 1  # The probes use Python too.
basename "$VIRTUAL_ENV" >"$RECORDS/runtime"
echo "GPU=$CUDA_VISIBLE_DEVICES SAMPLER=$VLLM_USE_FLASHINFER_SAMPLER $*" >>"$RECORDS/starts"
exec sleep 1000
""",
    "old/bin/nvcc": "echo 'Cuda compilation tools, release 11.5, V11.5.119'",
    "new/bin/nvcc": "echo 'Cuda compilation tools, release 13.0, V13.0.88'",
}
LLAMA = {
    "architectures": ["LlamaForCausalLM"], "model_type": "llama", "hidden_size": 4096, "intermediate_size": 14336,
    "num_hidden_layers": 32, "num_attention_heads": 32, "num_key_value_heads": 8, "vocab_size": 128256,
}  # fmt: skip


@pytest.fixture(autouse=True)
def programs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name, text in PROGRAMS.items():
        path = tmp_path / "bin" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"#!/bin/sh\nRECORDS='{tmp_path}'\n{text}")
        path.chmod(0o755)
    (tmp_path / "starts").touch()
    (tmp_path / "base").mkdir()
    (tmp_path / "base/config.json").write_text(json.dumps(LLAMA))
    monkeypatch.setenv("PATH", f"{tmp_path / 'bin'}:{os.environ['PATH']}")
    monkeypatch.setenv("CC", "true")
    monkeypatch.setenv("CUDA_HOME", str(tmp_path / "bin/old"))
    monkeypatch.setenv("HF_HOME", str(tmp_path / "hub"))
    monkeypatch.setenv("HF_HUB_OFFLINE", "1")
    monkeypatch.delenv("CUDA_VISIBLE_DEVICES", raising=False)


def set_free(machine: Machine, *mebibytes: int) -> None:
    (machine.folder / "free.new").write_text(" ".join(map(str, mebibytes)))
    shutil.move(machine.folder / "free.new", machine.folder / "free")


def starts(machine: Machine, count: int) -> list[str]:
    path = machine.folder / "starts"
    eventually(lambda: len(path.read_text().splitlines()) >= count, "the engines' starts")
    return sorted(path.read_text().splitlines())


def serve(machine: Machine, count: int, *words: str) -> tuple[list[str], str]:
    """Returns how `count` engines were started, and what the command has printed."""
    (machine.folder / "starts").write_text("")
    log = machine.folder / "serve.txt"
    log.unlink(missing_ok=True)
    command = [DYNAMOD, "serve", "base", f"--data-dir={machine.data}", f"--port={machine.port}", *words]
    process = Process("serve", command, log, folder=machine.folder)
    try:
        process.wait_until(lambda: (machine.folder / "starts").read_text().count("\n") >= count, 120, "the engines")
    finally:
        process.stop()
    return starts(machine, count), log.read_text()


def apply_pod(machine: Machine, name: str, container: dict[str, Any], **spec: Any) -> None:
    container = {"name": "main", "resources": {"limits": {"nvidia.com/gpu": 1}}, **container}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": {"containers": [container], **spec}}
    (machine.folder / "pod.json").write_text(json.dumps(pod))
    machine.kubectl("apply", "-f", machine.folder / "pod.json")


def test_serve_takes_the_freest_gpu_and_starts_the_same_way_again(machine: Machine) -> None:
    set_free(machine, 3000, 20000)
    [start], printed = serve(machine, 1)
    assert start.startswith("GPU=1 SAMPLER=0 ")
    before_download = printed.partition("Downloading")[0]
    for flag in ("--gpu-memory-utilization=0.83", "--max-model-len=auto"):
        assert flag in start.split()
        assert flag in before_download
        assert printed.count(flag) == 1
    assert "nvcc is version 11.5" in before_download
    assert serve(machine, 1)[0] == [start]


def test_serve_installs_the_newest_vllm_and_keeps_the_older_for_models_that_need_it(machine: Machine) -> None:
    set_free(machine, 23000)
    assert machine.dynamod("runtime", "install", "vllm").returncode == 0
    [start], printed = serve(machine, 1)
    assert (machine.folder / "runtime").read_text() == "vllm-serve\n"
    assert "`dynamod runtime rm vllm` frees" in printed
    assert "embedding" not in start

    phi = LLAMA | {"architectures": ["Phi3ForCausalLM"], "model_type": "phi3"}
    (machine.folder / "base/config.json").write_text(json.dumps(phi))
    _, printed = serve(machine, 1)
    assert (machine.folder / "runtime").read_text() == "vllm\n"
    assert "Using vLLM 0.31.0, because 0.36.0 applies no LoRA to this model's qkv_proj." in printed
    assert "Downloading" not in printed


def test_an_adapter_for_the_vocabulary_gets_its_flag_here_and_on_a_cluster(machine: Machine) -> None:
    set_free(machine, 23000)
    adapter = machine.folder / "head"
    adapter.mkdir()
    config = {"peft_type": "LORA", "r": 1, "lora_alpha": 1, "target_modules": ["lm_head"]}
    (adapter / "adapter_config.json").write_text(json.dumps(config))
    header, end = {}, 0
    for factor, shape in (("A", [1, LLAMA["hidden_size"]]), ("B", [LLAMA["vocab_size"], 1])):
        start, end = end, end + 2 * max(shape)
        name = f"base_model.model.lm_head.lora_{factor}.weight"
        header[name] = {"dtype": "BF16", "shape": shape, "data_offsets": [start, end]}
    text = json.dumps(header).encode()
    (adapter / "adapter_model.safetensors").write_bytes(len(text).to_bytes(8, "little") + text + b"\x3c" * end)

    [command], printed = serve(machine, 1, "head")
    assert "--enable-lora-embedding-modules" in command.split()
    assert "ok       head" in printed
    manifests = machine.dynamod("serve", machine.folder / "base", adapter, "--dry-run", "-o", "yaml").stdout
    assert "vllm/vllm-openai:v0.36.0" in manifests
    assert "--enable-lora-embedding-modules" in manifests


def test_each_worker_gets_the_share_of_its_own_gpu_and_the_users_file_is_kept(machine: Machine) -> None:
    set_free(machine, 3000, 20000, 23000)
    (machine.folder / "own.yaml").write_text("max_model_len: 4096")
    (first, second), _ = serve(machine, 2, "--workers=2", "--", "--config", "own.yaml")
    assert first.startswith("GPU=1 ") and "--gpu-memory-utilization=0.83" in first
    assert second.startswith("GPU=2 ") and "--gpu-memory-utilization=0.92" in second
    assert "--max-model-len" not in first + second


def test_a_config_file_keeps_its_rank_and_slots_and_gets_those_that_it_lacks(machine: Machine) -> None:
    set_free(machine, 23000)
    for text, expected in {
        "seed: 1": {"--max-lora-rank=16", "--max-loras=8", "--max-cpu-loras=32"},
        "max-lora-rank: 64\nmax_loras: 2": {"--max-lora-rank=64", "--max-loras=2", "--max-cpu-loras=32"},
    }.items():
        (machine.folder / "own.yaml").write_text(text)
        [start], printed = serve(machine, 1, "--", "--config", "own.yaml")
        assert {word for word in start.split() if "lora" in word and word.startswith("--max")} == expected
        assert "batch slots" in printed


def test_nothing_is_downloaded_for_a_gpu_that_is_too_full(machine: Machine) -> None:
    set_free(machine, 9000)
    refused = machine.dynamod("serve", machine.folder / "base", f"--data-dir={machine.data}", f"--port={machine.port}")
    assert refused.returncode == 1
    assert "GPU 0 has 9.4 GB of 24.2 GB free" in refused.stderr
    set_free(machine, 500)
    demo = machine.dynamod("demo", "--engine=vllm", f"--data-dir={machine.folder / 'demo'}")
    assert demo.returncode == 1
    assert "stop the other processes" in demo.stderr
    assert "Downloading" not in refused.stdout + demo.stdout


def test_serve_fails_if_another_job_takes_the_gpu_during_the_download(machine: Machine) -> None:
    set_free(machine, 23000)
    (machine.folder / "free.later").write_text("9000")
    refused = machine.dynamod("serve", machine.folder / "base", f"--data-dir={machine.data}", f"--port={machine.port}")
    assert refused.returncode == 1
    assert "Downloading" in refused.stdout
    assert "vLLM cannot start: GPU 0 has 9.4 GB of 24.2 GB free" in refused.stderr


def test_an_older_modelopt_checkpoint_gets_attention_that_needs_no_nvcc(machine: Machine) -> None:
    set_free(machine, 23000)
    quantization = {"producer": {"name": "modelopt"}, "quantization": {"kv_cache_quant_algo": "FP8"}}
    (machine.folder / "base/hf_quant_config.json").write_text(json.dumps(quantization))
    [start], _ = serve(machine, 1)
    assert "--attention-backend=TRITON_ATTN" in start.split()


def test_serve_prints_a_shortened_context(machine: Machine) -> None:
    set_free(machine, 23000)
    (machine.folder / "bin/engine").write_text(f"""#!/bin/sh
[ "$1" = serve ] || exec {sys.executable} "$@"
shift
echo 'INFO Auto-fit max_model_len: reduced from 131072 to 1904 to fit in available GPU memory'
seq 1000
GPU_ROOM_BYTES=56000000000 exec {sys.executable} {PLAIN_VLLM.with_name("slotted_vllm.py")} "$@"
""")
    place = [f"--data-dir={machine.data}", f"--port={machine.port}"]
    try:
        served = machine.dynamod("serve", machine.folder / "base", "--detach", *place)
    finally:
        machine.dynamod("down", place[0])
    assert served.returncode == 0, served.stderr
    assert "The context is 1904 tokens in place of the model's 131072" in served.stdout


def test_printed_manifests_have_nothing_of_this_machine(machine: Machine) -> None:
    printed = set()
    for free in (500, 20000, 23000):
        set_free(machine, free)
        printed.add(machine.dynamod("serve", machine.folder / "base", "--dry-run", "-o", "yaml").stdout)
    [manifests] = printed
    assert "DynamoGraphDeployment" in manifests
    assert not [word for word in ("utilization", "max-model-len", "VLLM_USE", "CUDA") if word in manifests]


def test_up_fits_each_pod_and_lets_one_wait_for_memory(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    set_free(machine, 9000, 20000)
    monkeypatch.setenv("CUDA_HOME", str(machine.folder / "bin/new"))
    assert machine.dynamod("runtime", "install", "vllm").returncode == 0
    machine.start()
    script = "export CUDA_HOME=/none; python3 -m dynamo.vllm --model org/model --max_model_len 9"
    apply_pod(machine, "dynamo", {"image": "ai-dynamo/vllm-runtime", "command": ["sh", "-c", script]})
    assert starts(machine, 1) == [
        "GPU=1 SAMPLER=0 -m dynamo.vllm --gpu-memory-utilization=0.83 --model org/model --max_model_len 9"
    ]
    eventually(lambda: "pod/dynamo: vLLM gets --gpu-memory-utilization=0.83" in machine.printed(), "the line")
    eventually(lambda: "EngineSettings" in machine.kubectl("get", "events"), "the event")
    assert machine.get("pod", "dynamo")["spec"]["containers"][0]["command"][2] == script

    apply_pod(machine, "plain", {"image": "vllm/vllm-openai", "args": [str(machine.folder / "base")]})
    eventually(lambda: "16.1 GB of weights" in json.dumps(machine.get("pod", "plain")["status"]), "the refusal")
    set_free(machine, 23000, 0)
    assert starts(machine, 2)[0].startswith(f"GPU=0 SAMPLER= serve {machine.folder}/base --max-model-len=auto ")
