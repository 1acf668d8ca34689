"""ask_vllm.py FILE BASE...: what vLLM does with each adapter in BASE/adapters, written to BASE/FILE.

Runs in vLLM's environment. A verdict is "refused", "unchanged" or "changed", with the engine's error if it has one.

vLLM has no CPU kernel for LoRA on a mixture of experts. For such a model the engine loads the adapter as usual, but
computes nothing: "changed" then means that weights have arrived in the adapter's slot.
"""

import json
import math
import multiprocessing
import os
import sys
from pathlib import Path

os.environ["VLLM_ENABLE_V1_MULTIPROCESSING"] = "0"

import torch
from vllm import LLM, SamplingParams
from vllm.lora.request import LoRARequest
from vllm.v1.worker.cpu_worker import CPUWorker

PROMPT = {"prompt_token_ids": list(range(20, 36))}


def slot_has_weights(model: torch.nn.Module, number: int) -> bool:
    manager = model.lora_manager
    slot = manager.lora_index_to_id.index(number)
    for module in manager.modules.values():
        for name in ("lora_b_stacked", "w13_lora_b_stacked", "w2_lora_b_stacked"):
            stacks = getattr(module, name, ())
            stacks = [stacks] if torch.is_tensor(stacks) else stacks
            if any(stack.dim() > 2 and stack[slot].any() for stack in stacks):
                return True
    return False


def judge(base: Path, file: str) -> None:
    config = json.loads((base / "model" / "config.json").read_text())
    classifies = config["architectures"][0].endswith("Classification")
    computes = "num_experts_per_tok" not in config
    if not computes:
        CPUWorker._should_warm_up_model = lambda self: False
    engine = LLM(
        str(base / "model"),
        enable_lora=True,
        max_lora_rank=16,
        max_loras=2,
        dtype="float32" if computes else "bfloat16",
        enforce_eager=True,
        max_model_len=128,
        max_num_seqs=2,
        num_gpu_blocks_override=64,
        enable_prefix_caching=False,
        skip_mm_profiling=True,
    )

    def output(request: LoRARequest | None) -> list[float]:
        if classifies:
            return engine.classify(PROMPT, lora_request=request, use_tqdm=False)[0].outputs.probs
        sampling = SamplingParams(max_tokens=1, temperature=0, logprobs=5)
        answer = engine.generate(PROMPT, sampling, lora_request=request, use_tqdm=False)[0]
        return sorted(entry.logprob for entry in answer.outputs[0].logprobs[0].values())

    def changes(request: LoRARequest) -> bool:
        if not computes:
            return engine.apply_model(lambda model: slot_has_weights(model, request.lora_int_id))[0]
        adapted = output(request)
        return len(adapted) != len(plain) or not all(
            math.isclose(a, b, abs_tol=1e-5) for a, b in zip(adapted, plain, strict=True)
        )

    plain = output(None) if computes else []
    verdicts = {}
    for number, folder in enumerate(sorted((base / "adapters").iterdir()), 1):
        request = LoRARequest(folder.name, number, str(folder))
        try:
            engine.llm_engine.add_lora(request)  # what POST /v1/load_lora_adapter calls
        except Exception as error:
            verdicts[folder.name] = {"verdict": "refused", "error": repr(error)[:300]}
        else:
            verdicts[folder.name] = {"verdict": "changed" if changes(request) else "unchanged"}
        engine.llm_engine.remove_lora(number)
    if computes:
        assert output(None) == plain, "an adapter has changed the base model"
    (base / file).write_text(json.dumps(verdicts, indent=1))


if __name__ == "__main__":
    failed = False
    for argument in sys.argv[2:]:  # a process for each engine; forking saves the imports
        child = multiprocessing.get_context("fork").Process(target=judge, args=(Path(argument), sys.argv[1]))
        child.start()
        child.join()
        failed = failed or child.exitcode != 0
    sys.exit(failed)
