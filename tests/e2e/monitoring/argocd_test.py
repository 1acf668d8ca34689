"""Argo CD's view of the recorded states."""

import json

import pytest
import yaml

import argocd
from harness.paths import REPOSITORY
from states import RECORDED, VERDICTS


def recorded(state: str) -> dict:
    return json.loads((RECORDED / f"{state}.json").read_text())


@pytest.mark.parametrize("state", VERDICTS)
def test_health(state):
    status, message = argocd.health(recorded(state))
    assert status == VERDICTS[state]["argo"], message
    assert VERDICTS[state]["message"] in message


@pytest.mark.parametrize("state", [state for state in VERDICTS if state.endswith("-new")])
def test_an_object_without_a_status_is_progressing(state):
    """Older CRDs have no default for it."""
    item = recorded(state)
    del item["status"]
    assert argocd.health(item)[0] == "Progressing"


def test_a_paused_update_is_progressing_once_the_spec_changes():
    graph = recorded("graph-update-paused")
    graph["metadata"]["generation"] += 1
    assert argocd.health(graph)[0] == "Progressing"


def test_other_base_weights_leave_a_ready_graph_healthy():
    graph = recorded("graph-ready")
    graph["status"]["conditions"].append({"type": "BaseWeightsChanged", "status": "True", "message": "other weights"})
    assert argocd.health(graph)[0] == "Healthy"


def test_every_kind_with_a_status_has_a_check_and_recorded_states():
    specs = [yaml.load(path.read_text(), yaml.CSafeLoader)["spec"] for path in (REPOSITORY / "deploy/crds").iterdir()]
    kinds = {spec["names"]["kind"] for spec in specs if "subresources" in spec["versions"][0]}
    assert {argocd.key("nvidia.com", kind) for kind in kinds} == argocd.SCRIPTS.keys()
    assert {recorded(state)["kind"] for state in VERDICTS} == kinds
    assert {path.stem for path in RECORDED.iterdir()} == VERDICTS.keys()
