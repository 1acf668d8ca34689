"""Batch jobs that give a fleet far more work than it can run at once. A bare engine would answer all of it."""

import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

from calls import DOCUMENT_BYTES, ask, base_name, tokens_beyond_the_hold
from harness.up import lora
from judge import NEW_WORKER_TAKES_BACKLOG, WATCH_DELAY_SECONDS
from manifests import BASE, HOST_SLOTS, SEQUENCES
from record import End
from table import Asked, Clients
from versions import uri_of

# Their bodies take about 50 MB for each worker, and the last one waits for longer than a plain fleet's hold.
DOCUMENTS_PER_WORKER = 260
DOCUMENT_TOKENS = 8
# A new worker must take this much of an equal share. It takes about half, since only a clear gain moves a request.
EQUAL_SHARE_MIN = 0.2
# A pod can serve for this long before the fleet's poll shows it as ready.
READINESS_LAG_SECONDS = 3


def scale_up_under_backlog(fleet, workers, scale_up):
    """The job keeps its requests open until `scale_up` has returned, however long the new worker takes to start."""
    record, old_pods = fleet.record, {pod.name for pod in fleet.pods()}
    documents, has_scaled = DOCUMENTS_PER_WORKER * workers, threading.Event()

    def work(number):
        asked, model = (Asked.BASE, base_name(fleet.shape)) if number % 4 < 2 else (Asked.ALL, str(Asked.ALL))
        options = {"tokens": DOCUMENT_TOKENS, "stream": number % 2 == 0, "padding": DOCUMENT_BYTES}
        requests = []
        while not requests or (requests[-1].reply.end == End.ANSWERED and not has_scaled.is_set()):
            requests.append(ask(fleet, asked, model, clients=Clients.LONG, **options))
        return requests

    with _backlog(fleet, DOCUMENTS_PER_WORKER / SEQUENCES * DOCUMENT_TOKENS), ThreadPoolExecutor(documents) as pool:
        results = pool.map(work, range(documents))
        try:
            time.sleep(2 * READINESS_LAG_SECONDS)
            scale_up()
        finally:
            has_scaled.set()
        requests = [request for result in results for request in result]
    # In front of Dynamo the backlog waits in the gateway, and is bound to no worker.
    if fleet.shape.is_dynamo:
        return
    [new] = {pod.name for pod in fleet.workers()} - old_pods
    before = min(at for start, at in record.starts.items() if start.startswith(f"{new}/")) - READINESS_LAG_SECONDS
    for is_stream in (False, True):
        waiting = [one for one in requests if one.is_stream == is_stream and one.began < before < one.ended]
        taken = sum(one.reply.worker == new for one in waiting)
        record.note(f"{new} has answered {taken} of {len(waiting)} waiting {'streams' if is_stream else 'requests'}")
        record.expect(taken > EQUAL_SHARE_MIN * len(waiting) / (workers + 1), NEW_WORKER_TAKES_BACKLOG)


def evaluate_more_adapters_than_slots(fleet, workers):
    """Asks each adapter once. Every answer outlasts the hold, and so does the wait for a host slot."""
    record, tokens = fleet.record, tokens_beyond_the_hold(fleet)
    versions = {f"candidate-{number}": fleet.versions.new() for number in range((HOST_SLOTS + 1) * workers)}
    objects = [f"dynamomodel/{name}" for name in versions]
    for name, version in versions.items():
        record.weights.allow(name, version, record.now())
    fleet.apply(*(lora(name, BASE, uri_of(one), placement={"policy": "OnDemand"}) for name, one in versions.items()))
    fleet.kubectl("wait", "--for=condition=Ready", "--timeout=120s", *objects)
    time.sleep(WATCH_DELAY_SECONDS)

    def work(number, name):
        ask(fleet, Asked.ON_DEMAND, name, tokens=tokens, stream=number % 2 == 0, clients=Clients.LONG)

    with _backlog(fleet, 2 * tokens), ThreadPoolExecutor(len(versions)) as pool:
        list(pool.map(work, range(len(versions)), versions))
    fleet.kubectl("delete", "--timeout=120s", *objects)


@contextmanager
def _backlog(fleet, tokens):
    """Each place in a batch has this many tokens to generate. A flood may take as much of the engines again."""
    fleet.backlog_seconds = 2 * tokens * fleet.token_seconds
    try:
        yield
    finally:
        fleet.backlog_seconds = 0
