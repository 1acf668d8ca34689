"""vLLM's own application and Prometheus logger, with a mock in place of its engine core."""

import asyncio
import contextlib
import os
from types import SimpleNamespace
from unittest import mock

os.environ.update(VLLM_SERVER_DEV_MODE="1", VLLM_ALLOW_RUNTIME_LORA_UPDATING="True")

import fastapi
import torch
import vllm
import watch_common as common
from vllm.config import CacheConfig, LoRAConfig, ObservabilityConfig
from vllm.entrypoints.serve.instrumentator import metrics
from vllm.lora.ops.torch_ops import bgmv_shrink
from vllm.lora.request import LoRARequest
from vllm.utils.argparse_utils import FlexibleArgumentParser
from vllm.v1.core.kv_cache_utils import _gen_lora_extra_hash_keys
from vllm.v1.engine.async_llm import AsyncLLM
from vllm.v1.metrics.loggers import PrometheusStatLogger
from vllm.v1.metrics.stats import IterationStats, SchedulerStats

TASKS = ("generate", "transcription", "embed", "classify", "token_embed", "token_classify")


def new_logger():
    cache = CacheConfig(block_size=16, enable_prefix_caching=True)
    cache.num_gpu_blocks = 100
    config = mock.MagicMock(
        cache_config=cache,
        lora_config=LoRAConfig(),
        observability_config=ObservabilityConfig(),
        speculative_config=None,
        kv_transfer_config=None,
        ec_transfer_config=None,
    )
    config.model_config.configure_mock(served_model_name="base", max_model_len=64, is_diffusion=False)
    logger = PrometheusStatLogger(config, [0, 1])
    logger.log_engine_initialized()
    return logger


def record(logger, ranks, adapter):
    for rank, load in ranks.items():
        stats = SchedulerStats(num_running_reqs=load["running"], num_waiting_reqs=load["waiting"], kv_cache_usage=0.5)
        stats.running_lora_adapters = {adapter: 1}
        stats.num_skipped_waiting_reqs = 7  # they lack a batch slot; older versions ignore the attribute
        logger.record(stats, None, engine_idx=int(rank))


def observe_metrics(question):
    app = fastapi.FastAPI()
    metrics.attach_router(app)
    logger = new_logger()
    for rank, load in question["ranks"].items():
        step = IterationStats()
        step.num_generation_tokens = load["tokens"]
        logger.record(None, step, engine_idx=int(rank))
    record(logger, question["ranks"], "first")
    awake = common.pages(app, question["targets"])
    for number in range(3):
        record(logger, question["ranks"], str(number) * 200_000)
    later = common.pages(app, question["targets"])
    before, after = (common.series_counts(pages[question["metrics_path"]]) for pages in (awake, later))
    asyncio.run(AsyncLLM.sleep(mock.AsyncMock(logger_manager=logger), level=1))
    return {
        "awake": awake,
        "long": later,
        "growing": sorted(after - before),
        "asleep": common.pages(app, question["targets"]),
    }


def observe_routes(app, question):
    engine = mock.AsyncMock(errored=False, model_config=mock.MagicMock(max_model_len=64))
    client = common.client_of(app)
    app.state.engine_client = engine
    said = {}
    for path in question["sleep_path"], question["pause_path"]:
        for value in True, False:
            getattr(engine, path[1:]).return_value = value
            said.setdefault(path, []).append(client.get(path).json().get(path[1:]))

    models = common.find(vllm, "entrypoints/openai", "load_lora_adapter")
    owner = models.__globals__[models.__qualname__.split(".")[0]]
    base = SimpleNamespace(name="base", model_path="base")
    app.state.openai_serving_models = owner(engine_client=engine, base_model_paths=[base])
    engine.is_sleeping.return_value = True
    calls = {}
    for step, path, body in [
        ("load", question["load_path"], {"lora_name": "a", "lora_path": "/a"}),
        ("unload", question["unload_path"], {"lora_name": "a"}),
        ("unload_again", question["unload_path"], {"lora_name": "a"}),
    ]:
        engine.reset_mock()
        answer = client.post(path, json=body)
        calls[step] = {"status": answer.status_code, "text": answer.text, "core": [c[0] for c in engine.method_calls]}
    return {
        "said": said,
        "calls": calls,
        "state_routes": sorted(path for path in app.openapi()["paths"] if path.startswith("/is_")),
        "version": client.get(question["version_path"]).json()["version"],
    }


def members_for_prompt_logprobs():
    """Tries each member of the two request models that a number or a boolean can set."""
    members = set()
    for name, plain in [
        ("create_completion", {"prompt": "a", "logprobs": 1}),
        ("create_chat_completion", {"messages": [{"role": "user", "content": "a"}]}),
    ]:
        model = common.find(vllm, "entrypoints/openai", name).__annotations__["request"]
        for member in model.model_fields:
            with contextlib.suppress(Exception):
                request = model(**{**plain, member: 1})
                parameters = common.call(
                    request.to_sampling_params, max_tokens=1, default_sampling_params={}, logits_processor_pattern=None
                )
                if parameters.prompt_logprobs is not None:
                    members.add(member)
    return sorted(members)


def fits_prompt_logits(requests):
    """The LoRA layer's kernel for CPUs, on the logits of a prompt of five tokens."""
    try:
        bgmv_shrink(torch.zeros(5, 8), torch.zeros(1, 1, 4, 8), torch.zeros(5, 4), torch.zeros(requests, dtype=int))
    except RuntimeError:
        return False
    return True


def observe(question):
    arguments = common.find(vllm, "entrypoints", "make_arg_parser", "cli_args.py")(FlexibleArgumentParser()).parse_args(
        []
    )
    model = mock.MagicMock(io_processor_plugin=None)
    model.hf_config.num_labels = 1
    model.get_pooling_task.return_value = "embed"
    build = common.find(
        vllm, "entrypoints/launchers" if question["minor"] >= [0, 29] else "entrypoints/openai", "build_app"
    )
    app = common.call(build, args=arguments, supported_tasks=TASKS, model_config=model)
    keys = [_gen_lora_extra_hash_keys(SimpleNamespace(lora_request=LoRARequest("a", 1, path))) for path in ("/1", "/2")]
    rank_of = common.find(vllm, "entrypoints", "_get_data_parallel_rank")
    observed = {
        **observe_routes(app, question),
        "probes": common.validation_statuses(app, question["probes"]),
        "rank": common.call(rank_of, raw_request=common.request_with(question["rank_header"], "1")),
        "caches_by_path": keys[0] != keys[1],
        "prompt_logprobs": members_for_prompt_logprobs(),
        "fits_prompt_logits": [fits_prompt_logits(1), fits_prompt_logits(2)],
        "single": observe_metrics(question),
    }
    common.use_multiprocess_metrics()
    return {**observed, "multiprocess": observe_metrics(question)}
