"""SGLang's own application and collectors, with a mock in place of its scheduler."""

import asyncio
from types import SimpleNamespace
from unittest import mock

import fastapi
import sglang
import watch_common as common
from sglang.srt import runtime_context
from sglang.srt.entrypoints import http_server
from sglang.srt.lora.lora_registry import LoRARegistry
from sglang.srt.managers.tokenizer_manager import TokenizerManager
from sglang.srt.observability import metrics_collector
from sglang.srt.server_args import ServerArgs

SERVER = ServerArgs(model_path="dummy", served_model_name="base", enable_metrics=True, admin_api_key=common.ADMIN_KEY)


def scheduler_collector(rank, stage):
    """With priorities and pipeline stages, both of which repeat a rank's gauges."""
    parallel = mock.MagicMock(dp_rank=rank, pp_rank=stage, tp_rank=0, moe_ep_rank=0, attn_tp_rank=0, attn_cp_rank=0)
    with mock.patch.object(metrics_collector, "get_parallel", return_value=parallel):
        return common.call(
            metrics_collector.SchedulerMetricsCollector.init_new,
            server_args=SERVER,
            enable_priority_scheduling=True,
            enable_lora=True,
            enable_hierarchical_cache=False,
        ).collector


def observe_metrics(question):
    from prometheus_client import REGISTRY

    common.use_multiprocess_metrics()
    REGISTRY.register = lambda _: None  # each scheduler has a process, and so a registry, of its own
    for rank, load in question["ranks"].items():
        for stage in 0, 1:
            collector = scheduler_collector(int(rank), stage)
            stats = metrics_collector.SchedulerStats(num_used_tokens=5)
            stats.num_running_reqs = metrics_collector.QueueCount(load["running"], {1: load["running"]})
            stats.num_queue_reqs = metrics_collector.QueueCount(load["waiting"], {1: load["waiting"]})
            collector.log_stats(stats)
        collector.increment_realtime_tokens(None, prefill_compute_tokens=1, decode_tokens=load["tokens"] - 1)
        common.call(collector.emit_constants, max_total_num_tokens=1600, graph_memory_usage_gb={})
    labels = {"model_name": "base"}
    tokenizer = metrics_collector.TokenizerMetricsCollector(SERVER, labels)
    tokenizer.observe_one_finished_request(labels, 1, 1, 0, 0.1, False)
    app = fastapi.FastAPI()
    http_server.add_prometheus_middleware(app)
    return {"awake": common.pages(app, question["targets"])}


def observe_routes(question):
    manager = mock.MagicMock(is_pause=False, server_args=SERVER)
    manager.is_ready = lambda: TokenizerManager.is_ready(manager)
    manager.get_internal_state = mock.AsyncMock(return_value=[])
    manager.startup_time = None
    http_server.set_global_state(SimpleNamespace(tokenizer_manager=manager, scheduler_info={}))
    chat = SimpleNamespace(supports_inline_system=False, supports_mistral_common_thinking=False)
    http_server.app.state.openai_serving_chat = chat
    client = common.client_of(http_server.app)
    ready = []
    for manager.is_pause in True, False:  # noqa: B020
        ready.append(client.get(question["ready_path"]).status_code)
    try:
        asyncio.run(LoRARegistry().unregister("a"))
    except ValueError as error:
        refusal = str(error)
    bodies = {question["load_path"]: '{"lora_name":"a","lora_path":"/a"}', question["unload_path"]: '{"lora_name":"a"}'}
    changes = [{"path": path, "type": "application/json", "body": body.encode().hex()} for path, body in bodies.items()]
    paths = {getattr(route, "path", "") for route in http_server.app.routes}
    return {
        "ready": ready,
        "absent": refusal,
        "changes": common.validation_statuses(http_server.app, changes),
        "has_probe_path": question["probe_path"] in paths,
        "state_routes": sorted(path for path in paths if path.startswith("/is_")),
        "version": client.get(question["version_path"]).json()["version"],
    }


def observe(question):
    runtime_context.publish(SERVER, role="tokenizer")
    rank_of = common.find(sglang, "srt/entrypoints/openai", "extract_routed_dp_rank_from_header")
    return {
        **observe_routes(question),
        "probes": common.validation_statuses(http_server.app, question["probes"]),
        "rank": common.call(rank_of, raw_request=common.request_with(question["rank_header"], "1")),
        "multiprocess": observe_metrics(question),
    }
