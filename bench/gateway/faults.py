"""The fault runs of bench/gateway: under steady traffic, one of a proxy's four engines fails.

Each fault gets new processes, so that no proxy remembers the last one. The proxies run at once, each with its own engines.
"""

import json
import sys
import time
import urllib.request
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from dataclasses import dataclass, replace
from pathlib import Path

import request_costs as costs
from benchlib.proxies import API_KEY, BASE_MODEL, NGINX_WITH_RETRIES, Proxy, Site
from harness.process import Process

FAULTS = {
    "500": "answers 500",
    "503": "is busy: answers 503",
    "hung": "hangs",
    "killed": "is killed",
    "dropping": "drops connections",
    "poison": "gets a request that ends any engine",
}
ENGINES = 4
# There are enough connections for every request to hang until its deadline.
TRAFFIC = costs.Load(requests=1500, connections=400, rate=100, deadline_seconds=3)
WARM_UP = replace(TRAFFIC, requests=100, deadline_seconds=30)
FAULT_AT_SECONDS = 1


@dataclass
class Subject:
    proxy: Proxy
    engines: dict[int, Process]  # by port


def start_engines(site: Site, *flags: str) -> dict[int, Process]:
    command = sys.executable, str(Path(__file__).resolve().with_name("faulty_engine.py")), *flags
    return {
        port: site.serve(f"engine-{port}", f"http://127.0.0.1:{port}/health", *command, str(port), BASE_MODEL)
        for port in site.engine_ports
    }


def post(port: int, path: str, body: object) -> None:
    headers = {"Content-Type": "application/json", "Authorization": f"Bearer {API_KEY}"}
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", json.dumps(body).encode(), headers)
    urllib.request.urlopen(request, timeout=10).close()


def answered(port: int) -> int:
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=10) as answer:
        return int(answer.read().split()[-1])


def inject(subject: Subject, fault: str) -> None:
    busiest = max(subject.engines, key=answered)
    if fault == "killed":
        subject.engines[busiest].kill()
    elif fault == "poison":
        body = {"model": "adapters/m-0", "messages": [{"role": "user", "content": "Hello"}], "user": "poison"}
        with suppress(OSError):  # no engine answers it
            post(subject.proxy.port, "/v1/chat/completions", body)
    else:
        post(busiest, "/fault", {"fault": fault})


def measure(subject: Subject, fault: str) -> str:
    """Returns a cell of the table."""
    costs.run(subject.proxy, WARM_UP)
    with ThreadPoolExecutor(1) as pool:
        traffic = pool.submit(costs.run, subject.proxy, TRAFFIC, costs.ANY_ANSWER)
        time.sleep(FAULT_AT_SECONDS)
        inject(subject, fault)
        outcome = traffic.result()
    cell = f"{sum(outcome.failures.values()):,}"
    if outcome.failures:
        cell += f", the last after {max(outcome.last_failure_seconds - FAULT_AT_SECONDS, 0):.0f} s"
    if fault == "poison":
        ended = sum(engine.exit_code is not None for engine in subject.engines.values())
        if ended == 0:
            raise RuntimeError(f"the poison request to port {subject.proxy.port} reached no engine")
        cell += f"; {ended} engines ended"
    return cell


def start_subjects(stack: ExitStack, directory: Path, sources: str, programs: dict[str, Path]) -> list[Subject]:
    subjects: list[Subject] = []
    for name in ("nginx", "vllm-router"):
        site = stack.enter_context(Site(directory / name, len(subjects), ENGINES))
        engines = start_engines(site)
        proxy = site.start_nginx(NGINX_WITH_RETRIES) if name == "nginx" else site.start_router()
        subjects.append(Subject(proxy, engines))
    for name, program in programs.items():
        site = stack.enter_context(Site(directory / name, len(subjects), ENGINES, program))
        engines = start_engines(site)
        subjects.append(Subject(site.start_dynamod(name, sources, len(TRAFFIC.models)), engines))
    return subjects


def print_table(directory: Path, sources: str, programs: dict[str, Path], faults: Sequence[str]) -> None:
    """`programs` are builds of dynamod, by the name of their column."""
    title = f"failed requests of {TRAFFIC.requests:,}, when one of {ENGINES} engines"
    print(f"\n| {title} | nginx | vllm-router | {' | '.join(programs)} |\n" + "|---" * (len(programs) + 3) + "|")
    for fault in faults:
        with ExitStack() as stack:
            subjects = start_subjects(stack, directory / fault, sources, programs)
            with ThreadPoolExecutor(len(subjects)) as pool:
                cells = pool.map(measure, subjects, [fault] * len(subjects))
                print(f"| {FAULTS[fault]} | {' | '.join(cells)} |", flush=True)
