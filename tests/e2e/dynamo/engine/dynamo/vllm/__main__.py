"""The light worker with roles, a bounded batch and faults. $TEST_DIRECTORY/POD may hold `error` or `hang`.

A decode worker answers with the base model's words if other weights have prefilled the request. Each request's salt
is appended to $TEST_DIRECTORY/salts.
"""

import argparse
import asyncio
import os
from pathlib import Path

import light_worker
from dynamo import _core as core
from tiny_model import word_numbers

parser = argparse.ArgumentParser(allow_abbrev=False)
parser.add_argument("--model", dest="name")
parser.add_argument("--disaggregation-mode", dest="role", default="agg")
parser.add_argument("--sequences", type=int, default=64)  # not vLLM's flag, so that only the card tells
parser.set_defaults(model=Path(os.environ["DYNAMOD_TINY_MODEL"]), max_rank=16, load_seconds=0.2, token_seconds=0.02)
OPTIONS = parser.parse_known_args()[0]
DIRECTORY = Path(os.environ["TEST_DIRECTORY"])
COMPONENT = "prefill" if OPTIONS.role == "prefill" else "backend"


def fault():
    path = DIRECTORY / os.environ["POD_NAME"]
    return path.read_text() if path.exists() else ""


class Worker(light_worker.LightWorker):
    batch = asyncio.Semaphore(OPTIONS.sequences)

    async def register(self, **card):
        roles = core.WorkerType
        if OPTIONS.role == "agg":
            card["worker_type"] = roles.Aggregated
        else:
            own, other = (roles.Prefill, roles.Decode) if OPTIONS.role == "prefill" else (roles.Decode, roles.Prefill)
            card.update(worker_type=own, needs=[[other]])
        kind = core.ModelType.Prefill if OPTIONS.role == "prefill" else core.ModelType.Chat | core.ModelType.Completions
        config = core.ModelRuntimeConfig()
        config.total_kv_blocks, config.max_num_seqs, config.max_num_batched_tokens = 4096, OPTIONS.sequences, 2048
        card.update(kv_cache_block_size=16, runtime_config=config, max_gpu_lora_count=4)
        await core.register_model(core.ModelInput.Tokens, kind, self.endpoints["generate"], str(OPTIONS.model), **card)

    async def generate(self, request, _context=None):
        if fault() == "error":
            raise RuntimeError("the engine failed")
        while fault() == "hang":
            await asyncio.sleep(0.1)
        if salt := ((request.get("extra_args") or {}).get("nvext") or {}).get("cache_salt"):
            with (DIRECTORY / "salts").open("a") as salts:
                salts.write(salt + "\n")
        model = request.get("model") or OPTIONS.name
        if model != OPTIONS.name and model not in self.weights:
            raise ValueError(f"unknown model or LoRA adapter: '{model}'")
        mark = {"kv_transfer_params": {"weights": word_numbers(self.weights.get(model, self.base), 8, 1000)}}
        if OPTIONS.role == "prefill":
            yield {"token_ids": self.tokens[:1], "disaggregated_params": mark}
            return
        handed = (request.get("prefill_result") or {}).get("disaggregated_params") or mark
        if handed["kv_transfer_params"] != mark["kv_transfer_params"]:
            request = {**request, "model": OPTIONS.name}
        async with self.batch:
            async for piece in super().generate(request):
                yield piece


async def main():
    await Worker(OPTIONS).run()


light_worker.make_endpoint = lambda runtime, name: runtime.endpoint(f"{os.environ['DYN_NAMESPACE']}.{COMPONENT}.{name}")
asyncio.run(main())
