"""Jobs that give one worker far more than it can hold at once. Every request must be answered."""

import asyncio
import json
import re
import resource
import urllib.request
from collections import Counter
from pathlib import Path

from harness.mock_fleet import CHAT, WORKERS, MockFleet, chat
from harness.paths import REPOSITORY

# These are the memory limits that the operator renders.
AGENT_BYTES_MAX = 512 << 20
GATEWAY_BYTES_MAX = 1024 << 20
JOB_SECONDS_MAX = 600


def keep_one_worker(fleet):
    fleet.kubectl("delete", "pod", WORKERS[1])


async def send(fleet, body):
    reader, writer = await asyncio.open_connection("127.0.0.1", fleet.gateway.port)
    content = json.dumps(body).encode()
    head = f"POST {CHAT} HTTP/1.1\r\nHost: gateway\r\nConnection: close\r\nContent-Length: {len(content)}\r\n\r\n"
    writer.write(head.encode() + content)
    await writer.drain()
    return reader, writer


async def status_of(reader, writer):
    answer = await asyncio.wait_for(reader.read(), JOB_SECONDS_MAX)
    writer.close()
    return int(answer.split(maxsplit=2)[1])


def gauge(fleet, name):
    with urllib.request.urlopen(f"http://127.0.0.1:{fleet.gateway.metrics_port}/metrics") as page:
        return float(re.search(rf"^dynamod_gateway_{name} (\S+)$", page.read().decode(), re.MULTILINE)[1])


def peak_bytes(pid):
    return int(re.search(r"VmHWM:\s*(\d+) kB", Path(f"/proc/{pid}/status").read_text())[1]) << 10


def test_3000_queued_documents_stay_within_the_rendered_memory_limits(tmp_path):
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)

    async def run_job(fleet):
        # The only batch slot stays taken until the gateway has every document.
        reader, blocker = await send(fleet, chat("team/a0", stream=True, ignore_eos=True, max_tokens=30_000))
        await reader.readline()
        document = [{"role": "user", "content": "x" * 100_000}]
        calls = [await send(fleet, chat("team/a1", messages=document, max_tokens=1)) for _ in range(3000)]
        async with asyncio.timeout(JOB_SECONDS_MAX):
            while gauge(fleet, "body_bytes") < 3000 * 100_000:
                await asyncio.sleep(0.5)
        blocker.close()
        return await asyncio.gather(*(status_of(*call) for call in calls))

    with MockFleet(tmp_path, 2, "--host-slots=4", "--batch-slots=1", "--mock-token-rate=20") as fleet:
        keep_one_worker(fleet)
        assert Counter(asyncio.run(run_job(fleet))) == {200: 3000}
        peaks = peak_bytes(fleet.agent_pid(WORKERS[0])), peak_bytes(fleet.gateway.process.pid)
    print(f"the agent's peak is {peaks[0] >> 20} MiB, and the gateway's {peaks[1] >> 20} MiB")
    assert peaks[0] < AGENT_BYTES_MAX and peaks[1] < GATEWAY_BYTES_MAX


def test_more_adapters_than_the_cache_holds_outlast_the_hold(tmp_path):
    adapter_bytes = sum(file.stat().st_size for file in (REPOSITORY / "examples/adapters/hello").iterdir())
    flags = ["--host-slots=4", "--batch-slots=2", "--mock-token-rate=20", f"--cache-size={10 * adapter_bytes}"]

    async def run_job(fleet):
        calls = [await send(fleet, chat(name, ignore_eos=True, max_tokens=20)) for name in fleet.names]
        return await asyncio.gather(*(status_of(*call) for call in calls))

    with MockFleet(tmp_path, 60, *flags) as fleet:
        fleet.gateway = fleet.start_gateway("--hold-limit=10s")
        keep_one_worker(fleet)
        assert Counter(asyncio.run(run_job(fleet))) == {200: 60}
