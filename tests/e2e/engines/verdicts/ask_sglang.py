"""ask_sglang.py FILE BASE: what SGLang does with each adapter in BASE/adapters, written to BASE/FILE.

Runs in SGLang's environment. The verdicts are those of ask_vllm.py.

SGLang copies an adapter into its buffers on the first request, and an error there ends the server. To need only one
server, the same copy is also made during the load, where an error counts as a refusal.
"""

import json
import math
import sys
from pathlib import Path

import sglang
from sglang.srt.lora.lora_manager import LoRAManager

SLOTS = 4
load_into_memory = LoRAManager.load_lora_weights


def load_and_copy(manager: LoRAManager, reference) -> None:
    load_into_memory(manager, reference)
    manager.memory_pool.load_lora_weight_to_buffer(
        reference.lora_id,
        SLOTS - 1,  # a request takes the first free slot
        manager.loras[reference.lora_id],
        manager.lora_modules,
        manager.embed_tokens_module,
        manager.lm_head_module,
    )


LoRAManager.load_lora_weights = load_and_copy  # the scheduler's process imports this file, too


def judge(base: Path, file: str) -> None:
    engine = sglang.Engine(
        model_path=str(base / "model"),
        enable_lora=True,
        max_lora_rank=16,
        max_loras_per_batch=SLOTS,
        lora_target_modules=["all"],
        lora_backend="torch_native",
        device="cpu",
        attention_backend="torch_native",
        dtype="float32",
        context_length=128,
        max_total_tokens=1024,
        max_running_requests=2,
        mem_fraction_static=0.3,
        disable_overlap_schedule=True,
        disable_radix_cache=True,
        sleep_on_idle=True,
    )

    def output(name: str | None) -> list[float]:
        answer = engine.generate(
            input_ids=list(range(20, 36)),
            sampling_params={"max_new_tokens": 1, "temperature": 0},
            return_logprob=True,
            top_logprobs_num=5,
            lora_path=name,
        )
        return [math.nan if top[0] is None else top[0] for top in answer["meta_info"]["output_top_logprobs"][0]]

    plain = output(None)
    verdicts = {}
    for folder in sorted((base / "adapters").iterdir()):
        loaded = engine.load_lora_adapter(folder.name, str(folder))
        if not loaded.success:
            verdicts[folder.name] = {"verdict": "refused", "error": loaded.error_message[:300]}
            continue
        is_same = all(math.isclose(a, b, abs_tol=1e-5) for a, b in zip(output(folder.name), plain, strict=True))
        verdicts[folder.name] = {"verdict": "unchanged" if is_same else "changed"}
        engine.unload_lora_adapter(folder.name)
    (base / file).write_text(json.dumps(verdicts, indent=1))
    engine.shutdown()


if __name__ == "__main__":
    judge(Path(sys.argv[2]), sys.argv[1])
