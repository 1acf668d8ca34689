"""Prefill and decode workers stop and wake together behind Dynamo's real frontend, on Kubernetes' own controllers."""

import itertools
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from dynamo_graph import BASE
from harness import canary
from updates_test import LONG, ONE_COPY, SHORT, Fleet

pytestmark = pytest.mark.real_controllers

IDLE_SECONDS = 10


class IdlingFleet(Fleet):
    def __init__(self, folder):
        super().__init__(folder, {"prefill": 1, "decode": 2})
        self.manifest["metadata"]["annotations"] |= {
            "dynamod.dev/idle-after": f"{IDLE_SECONDS}s",
            "dynamod.dev/gateway-args": "--drain-delay=0s",
        }

    def wait_idle(self):
        def has_stopped():
            conditions = self.conditions()
            return conditions["Idle"]["status"] == "True" and not any(self.pods(role) for role in self.roles)

        canary.wait_for(has_stopped, "the stop")
        self.url = self.urls("gateway")[0]

    def check_answers(self, tokens=SHORT):
        cases = list(itertools.product(self.adapters, [tokens], [False, True]))
        with ThreadPoolExecutor(len(cases)) as pool:
            faults = [pool.submit(self.fault_of, *case) for case in cases]
            while not all(fault.done() for fault in faults):
                assert self.conditions()["Ready"]["status"] == "True"
                time.sleep(0.5)
        assert not any(fault.result() for fault in faults), [fault.result() for fault in faults]

    def ask(self, *arguments, **options):
        return super().ask(*arguments, limit=300, **options)


@pytest.fixture(scope="module")
def graph(tmp_path_factory):
    with IdlingFleet(tmp_path_factory.mktemp("idle")) as started:
        started.add("beta", "few", placement=ONE_COPY)
        started.add("beta", "cold", placement={"policy": "OnDemand"})
        yield started


def test_all_roles_wake_for_a_request_after_restarts_of_the_operator_and_the_gateway(graph):
    graph.wait_idle()
    generation = graph.get("dgd", "fleet")["metadata"]["generation"]
    graph.operator.process.stop()
    graph.operator.start()
    graph.kubectl("delete", "pods", "-l", "nvidia.com/dynamo-component=gateway")
    canary.wait_for(lambda: graph.conditions()["Ready"]["status"] == "True", "the new gateway")
    time.sleep(IDLE_SECONDS)
    assert not graph.workers()
    graph.wait_idle()
    graph.check_answers()
    assert len(graph.workers()) == 3
    assert graph.get("dgd", "fleet")["metadata"]["generation"] == generation


@pytest.mark.parametrize("delay", [-0.5, 0.5, 1.5, 3])
def test_requests_that_race_the_stop_are_answered(graph, delay):
    assert not graph.fault_of(BASE, SHORT)
    canary.wait_for(lambda: graph.conditions()["Idle"]["reason"] == "InUse", "the end of the start")
    assert not graph.fault_of(BASE, SHORT)
    time.sleep(IDLE_SECONDS + 1 + delay)
    graph.check_answers(LONG)


def test_an_edit_wakes_the_workers_and_a_start_may_outlast_the_hold_limit(graph):
    graph.wait_idle()
    graph.main("decode")["startupProbe"]["initialDelaySeconds"] = 50
    graph.edit(*graph.roles)
    canary.wait_for(lambda: graph.conditions()["Ready"]["status"] == "False", "the start of the edited workers")
    graph.wait_for_end()
    graph.wait_idle()
    body = {"model": "support", "prompt": "hello", "max_tokens": SHORT, "stream": True}
    with graph.post("/v1/completions", body, limit=60) as response:
        lines = list(response)
    assert lines[0] == b": keep-alive\n"
    assert b"data: [DONE]\n" in lines
    assert not any(b'"error"' in line for line in lines)
