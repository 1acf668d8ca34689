"""Canary, promotion, rollback and update under traffic, behind a gateway on two real workers: vLLM, or dynamo.vllm.

PEFT computes each version's answer beforehand, so a completion proves which weights answered.
"""

from functools import partial

import pytest

from harness import canary
from on_demand_test import PROMPT, START_SECONDS, TOKENS, Fleet, write_reference

LOAD_LINES = {"vllm": "POST /v1/load_lora_adapter", "dynamo": "Successfully published LoRA"}


def use_versioned_names(worker: dict) -> None:
    worker["podTemplate"]["metadata"] = {"annotations": {"dynamod.dev/versioned-names": "true"}}


def engine_loads(fleet: Fleet, kind: str) -> int:
    """From the engine's own log."""
    pods = fleet.get("pods", "-l", "nvidia.com/dynamo-component-type=worker")
    logs = [fleet.kubectl("logs", pod["metadata"]["name"], "-c", "main") for pod in pods]
    return sum(log.count(LOAD_LINES[kind]) for log in logs)


@pytest.mark.parametrize("kind", LOAD_LINES)
def test_a_release_and_its_rollback_fail_no_request(kind, tmp_path):
    reference = write_reference(tmp_path, 3)
    fleet = Fleet(kind, reference, tmp_path, 1, use_versioned_names)
    try:
        fleet.wait_ready(1)
        subject = canary.Subject(
            kubectl=fleet.kubectl,
            name="a0",
            gateway_url=fleet.url,
            metrics_url=fleet.url.replace(":8000", ":8080/metrics"),
            completion={"prompt": PROMPT, "max_tokens": TOKENS, "temperature": 0},
            old=canary.Version(reference.uri(0), reference.answers[0]),
            new=canary.Version(reference.uri(1), reference.answers[1]),
            engine_loads=partial(engine_loads, fleet, kind),
            sessions=60 if kind == "vllm" else 12,
        )
        subject.patch(placement={"policy": "All"})
        canary.wait_for(lambda: subject.get()["status"].get("readyEndpoints") == 2, "the kept copies")
        print(f"right answers: {dict(canary.check_release(subject))}")

        with canary.Traffic(subject) as traffic:
            subject.patch(source={"uri": reference.uri(2)})
            canary.wait_for(lambda: traffic.forced("stable").text == reference.answers[2], "the update")
            traffic.sweep()
        texts = {answer.text for answers in traffic.history.values() for answer in answers}
        assert texts - {reference.answers[0]} == {reference.answers[2]}
    finally:
        fleet.up.stop(START_SECONDS)
