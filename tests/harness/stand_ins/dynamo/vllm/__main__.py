"""The light worker with roles, a bounded batch, and the faults of engine_setting.py.

A decode worker answers with words of their own if other weights, or a worker with another KV cache or namespace, have
prefilled the request. Each request's salt is appended to $TEST_DIRECTORY/salts.
"""

import argparse
import asyncio
import importlib.metadata
import os

import light_worker
from dynamo import _core as core
from engine_setting import DIRECTORY, MODEL, base_weights, fault
from tiny_model import word_numbers

parser = argparse.ArgumentParser(allow_abbrev=False)
parser.add_argument("--model", dest="repository")
parser.add_argument("--served-model-name", dest="name")
parser.add_argument("--disaggregation-mode", dest="role", default="agg")
parser.add_argument("--kv-cache-dtype", default="auto")
parser.add_argument("--block-size", type=int, default=16)
parser.add_argument("--max-model-len", type=int)
parser.add_argument("--max-lora-rank", dest="max_rank", type=int, default=16)
parser.add_argument("--custom-jinja-template", dest="template")
parser.add_argument("--sequences", type=int, default=64)  # not vLLM's flag, so that only the card tells
parser.add_argument("--token-seconds", type=float, default=0.02)
parser.add_argument("--load-seconds", type=float, default=0.2)
parser.add_argument("--prefill-seconds", type=float, default=0)
parser.set_defaults(model=MODEL)
OPTIONS = parser.parse_known_args()[0]
OPTIONS.name = OPTIONS.name or OPTIONS.repository
COMPONENT = "prefill" if OPTIONS.role == "prefill" else "backend"
NAMESPACE = "-".join(filter(None, map(os.environ.get, ("DYN_NAMESPACE", "DYN_NAMESPACE_WORKER_SUFFIX"))))
VERSION = tuple(map(int, importlib.metadata.version("ai-dynamo-runtime").split(".")[:2]))


async def suffer_fault():
    if fault() == "error":
        raise RuntimeError("the engine failed")
    while fault() == "hang":
        await asyncio.sleep(0.1)


class Worker(light_worker.LightWorker):
    def __init__(self):
        super().__init__(OPTIONS)
        self.base = base_weights(OPTIONS.repository)
        self.batch = asyncio.Semaphore(OPTIONS.sequences)

    async def register(self, **card):
        if "lora_name" in card and fault() == "silent":
            return
        roles = core.WorkerType
        if OPTIONS.role == "agg":
            card["worker_type"] = roles.Aggregated
        else:
            own, other = (roles.Prefill, roles.Decode) if OPTIONS.role == "prefill" else (roles.Decode, roles.Prefill)
            card.update(worker_type=own, needs=[[other]])
        kind = core.ModelType.Prefill if OPTIONS.role == "prefill" else core.ModelType.Chat | core.ModelType.Completions
        config = core.ModelRuntimeConfig()
        config.total_kv_blocks, config.max_num_seqs, config.max_num_batched_tokens = 4096, OPTIONS.sequences, 2048
        if OPTIONS.max_model_len:
            config.context_length = OPTIONS.max_model_len
        if "lora_name" not in card:  # dynamo.vllm registers an adapter without the template
            card["custom_template_path"] = OPTIONS.template
        card.update(kv_cache_block_size=OPTIONS.block_size, runtime_config=config, max_gpu_lora_count=4)
        await core.register_model(core.ModelInput.Tokens, kind, self.endpoints["generate"], str(OPTIONS.model), **card)

    async def load_one(self, name, uri):
        try:
            await suffer_fault()
        except RuntimeError as error:
            return {"status": "error", "message": f"Failed to add LoRA '{name}': {error}", "lora_name": name}
        return await super().load_one(name, uri)

    async def generate(self, request, context=None):
        await suffer_fault()
        if salt := ((request.get("extra_args") or {}).get("nvext") or {}).get("cache_salt"):
            with (DIRECTORY / "salts").open("a") as salts:
                salts.write(salt + "\n")
        weights = self.weights_of(request.get("model") or OPTIONS.name)
        own = {"weights": word_numbers(weights, 8, 1000), "cache": [OPTIONS.kv_cache_dtype, NAMESPACE]}
        if OPTIONS.role == "prefill":
            await self.compute(OPTIONS.prefill_seconds)
            yield {"token_ids": self.tokens[:1], "disaggregated_params": {"kv_transfer_params": own}}
            return
        handed = ((request.get("prefill_result") or {}).get("disaggregated_params") or {}).get(
            "kv_transfer_params", own
        )
        if handed != own:
            weights = MODEL / ("tokenizer.json" if handed["weights"] == own["weights"] else "config.json")
        count = (request.get("stop_conditions") or {}).get("max_tokens") or 16
        numbers = word_numbers(weights, count, len(self.tokens))
        async with self.batch:
            for position, number in enumerate(numbers, start=1):
                if context and context.is_stopped():
                    return
                await self.compute(OPTIONS.token_seconds)
                yield {"token_ids": [self.tokens[number]], **({"finish_reason": "length"} if position == count else {})}

    def weights_of(self, model):
        """Before 1.5, dynamo.vllm takes an unknown name for the base model."""
        if model != OPTIONS.name and model not in self.weights and VERSION >= (1, 5):
            raise ValueError(f"unknown model or LoRA adapter: '{model}'")
        return self.weights.get(model, self.base)


async def main():
    await Worker().run()


light_worker.make_endpoint = lambda runtime, name: runtime.endpoint(f"{NAMESPACE}.{COMPONENT}.{name}")
asyncio.run(main())
