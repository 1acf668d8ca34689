"""Ten times the capacity in front of Dynamo's frontend, with two prefill and two decode workers."""

import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from dynamo_graph import DISAGGREGATED, TINY, Clients, Graph, version

ALPHA = version(TINY / "adapters/alpha")
TOKENS, TIMEOUT, WARM_UP, COUNTED = 50, 5, 25, 20


def ended_within(replies, start):
    return [reply for reply in replies if start <= reply.began + reply.seconds < start + COUNTED]


def offer(pool, send, per_second, seconds):
    start, futures = time.monotonic(), []
    for number in range(int(per_second * seconds)):
        time.sleep(max(0, start + number / per_second - time.monotonic()))
        futures.append(pool.submit(send))
    return futures


@pytest.mark.parametrize(("mode", "arguments"), [("round-robin", ""), ("kv", ""), ("kv", "--no-fair-queue")])
def test_a_flood_gets_most_of_the_capacity_and_a_patient_client_every_answer(tmp_path, mode, arguments):
    with Graph(tmp_path, DISAGGREGATED, mode, sequences=3, gateway_args=arguments) as graph:
        with Clients(lambda _: graph.ask(tokens=TOKENS), 18) as control:
            control.wait_for_more(12)
            start = time.monotonic()
            time.sleep(COUNTED)
        assert all(reply.text.startswith(ALPHA.answer) for reply in control.replies)
        capacity = len(ended_within(control.replies, start))

        with ThreadPoolExecutor(1000) as pool:
            flood = (pool, lambda: graph.ask(tokens=TOKENS, limit=TIMEOUT), 10 * capacity / COUNTED)
            futures = offer(*flood, WARM_UP)
            start = time.monotonic()
            with Clients(lambda _: graph.ask(tokens=TOKENS, stream=True)) as patient:
                futures += offer(*flood, COUNTED)

    replies = ended_within([future.result() for future in futures] + patient.replies, start)
    answered = sum(reply.text.startswith(ALPHA.answer) for reply in replies)
    refused = sum(reply.text.startswith("429") and '"overloaded"' in reply.text for reply in replies)
    print(f"{answered / capacity:.0%} of the capacity answered, {refused / len(replies):.0%} of the requests refused")
    assert answered >= 0.85 * capacity
    assert refused > len(replies) / 2
    assert len(patient.replies) >= 8
    assert [reply.text for reply in patient.replies if not reply.text.startswith(ALPHA.answer)] == []
