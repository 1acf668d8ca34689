"""Replaces a graph's only worker, and then the pods in front of it, under streams of three minutes from real vLLM."""

import time

from . import engine_environment
from .long_stream import LongStream
from .paths import HARNESS
from .up import Up

SLOW_FLAGS = ["--scheduler-cls=slow_scheduler.SlowScheduler", "--no-async-scheduling"]
_TOKENS = 360  # of half a second each
_STREAM_INTERVAL_SECONDS = 25
_SHORT_PERIOD_SECONDS = 120
_START_SECONDS = 900


def slow_engine_path() -> str:
    """Returns the PYTHONPATH for an engine with SLOW_FLAGS."""
    return f"{engine_environment.ensure_correction()}:{HARNESS / 'scripts'}"


def check_streams_survive(up: Up, graph: dict, model: str) -> None:
    """`graph` is applied and ready. Its first component of type worker has one replica."""

    def pods() -> dict[str, dict]:
        time.sleep(1)
        selector = f"nvidia.com/dynamo-graph-deployment-name={graph['metadata']['name']}"
        return {pod["metadata"]["name"]: pod for pod in up.get("pods", "-l", selector)["items"]}

    def is_stopping(name: str) -> bool:
        return "deletionTimestamp" in pods()[name]["metadata"]

    def start_stream() -> None:
        streams.append(LongStream(url, model, _TOKENS, ignore_eos=True, temperature=0).wait_begun())

    def has_new_worker() -> bool:
        """Starts streams only while the old worker alone can take them."""
        statuses = [pod["status"] for name, pod in pods().items() if "-worker-" in name and name != worker]
        is_ready = any(one["ready"] for status in statuses for one in status.get("containerStatuses", []))
        if not is_ready and time.monotonic() - streams[-1].began > _STREAM_INTERVAL_SECONDS:
            start_stream()
        return is_stopping(worker)

    old = pods()
    [worker], [gateway] = ([name for name in old if f"-{part}-" in name] for part in ("worker", "gateway"))
    url, streams = f"http://{old[gateway]['status']['podIP']}:8000", []
    start_stream()
    components = {component["type"]: component for component in graph["spec"]["components"]}
    components["worker"]["podTemplate"]["metadata"] = {"annotations": {"edited": "true"}}
    up.apply(graph)
    up.process.wait_until(has_new_worker, _START_SECONDS, "the stop of the old worker")
    stopped_at = time.monotonic()

    graph["metadata"]["annotations"]["dynamod.dev/gateway-args"] = "--access-log"
    if "frontend" in components:
        components["frontend"]["podTemplate"]["metadata"] = {"annotations": {"edited": "true"}}
    up.apply(graph)
    for name in old:
        up.process.wait_until(lambda name=name: is_stopping(name), _START_SECONDS, f"the stop of {name}")
    assert f"The worker {worker} is stopping. It waits for" in up.dynamod("status").stdout

    assert {stream.outcome() for stream in streams} == {"whole"}
    last = streams[-1]
    print(f"{len(streams)} streams; one of {last.ended - last.began:.0f} s ended {last.ended - stopped_at:.0f} s late")
    assert last.ended - last.began >= _TOKENS / 2
    assert last.ended - stopped_at > _SHORT_PERIOD_SECONDS
    up.process.wait_until(lambda: not old.keys() & pods().keys(), _SHORT_PERIOD_SECONDS, "the end of the old pods")
