"""Every answer of `dynamod apiserver` is that of kube-apiserver, but for times, uids and versions."""

import json
from dataclasses import replace

import pytest
from player import Player
from script import read_scripts
from harness.servers import TOKEN, started

from harness import namespace

SCRIPTS = {script.name: script for script in read_scripts()}
SHOWN_MAX = 1200  # characters of a value in a failure


@pytest.fixture(scope="session")
def answers(tmp_path_factory) -> dict:
    """{server: {script: [Exchange]}}: one after the other, since both want the same port."""
    assert namespace.entered(), "start this with tests/apiserver/differential/run"
    out = {}
    for name in ("dynamod", "kubernetes"):
        with started(name, tmp_path_factory.mktemp(name) / "run", controllers=False) as server:
            out[name] = {script.name: Player(server.url, TOKEN, script).play() for script in SCRIPTS.values()}
    return out


def differences(ours, theirs, path: str = "") -> list[str]:
    if isinstance(ours, dict) and isinstance(theirs, dict):
        return [line for name in sorted(set(ours) | set(theirs))
                for line in _field(ours, theirs, name, f"{path}.{name}")]
    if isinstance(ours, list) and isinstance(theirs, list):
        lines = [line for index, (a, b) in enumerate(zip(ours, theirs)) for line in differences(a, b, f"{path}[{index}]")]
        if len(ours) != len(theirs):
            lines.append(f"{path}: {len(ours)} elements, Kubernetes has {len(theirs)}: "
                         f"{_shown(ours[len(theirs):])} / {_shown(theirs[len(ours):])}")
        return lines
    if type(ours) is type(theirs) and ours == theirs:
        return []
    return [f"{path}: {_shown(ours)}\n        Kubernetes: {_shown(theirs)}"]


def _field(ours: dict, theirs: dict, name: str, path: str) -> list[str]:
    if name not in theirs:
        return [f"{path}: {_shown(ours[name])}, which Kubernetes does not have"]
    if name not in ours:
        return [f"{path}: missing; Kubernetes: {_shown(theirs[name])}"]
    return differences(ours[name], theirs[name], path)


def _shown(value) -> str:
    return json.dumps(value, ensure_ascii=False)[:SHOWN_MAX]


def _name(value):
    """What an element of a list is known by."""
    if not isinstance(value, dict):
        return None
    for key in ("name", "resource", "subresource", "groupVersion", "version"):
        if isinstance(value.get(key), str):
            return value[key]
    return value["metadata"].get("name", "") if "metadata" in value else None  # the core group has none


def reduced(theirs, ours):
    """`theirs` without the named elements that `ours` lacks, in the order of ours."""
    if isinstance(theirs, dict) and isinstance(ours, dict):
        return {key: reduced(value, ours.get(key)) for key, value in theirs.items()}
    if isinstance(theirs, list) and isinstance(ours, list) and ours and _name(ours[0]) is not None:
        by_name = {_name(value): value for value in theirs}
        return [reduced(by_name[_name(value)], value) for value in ours if _name(value) in by_name]
    return theirs


def blaming_the_request(theirs, ours):
    """Kubernetes answers 500 to some mistakes of a request. Ours says the same words with 400."""
    if (theirs.code, ours.code) != (500, 400):
        return theirs
    return replace(theirs, code=400, body={**theirs.body, "reason": "BadRequest", "code": 400})


def common(warnings: list) -> list:
    """Ours also warns of kinds that it keeps and does not act on."""
    return [warning for warning in warnings if "has no effect here" not in warning]


def compare(step, ours, theirs) -> list[str]:
    theirs = blaming_the_request(theirs, ours)
    found = [] if ours.code == theirs.code else [f"code {ours.code}, Kubernetes: {theirs.code}"]
    their_body = reduced(theirs.body, ours.body) if step.subset else theirs.body
    rest = differences(ours.body, their_body, "body")
    rest += differences(common(ours.warnings), theirs.warnings, "Warning")
    rest += differences(ours.content_type, theirs.content_type, "Content-Type")
    if not step.differs:
        return found + rest
    return found if rest or not step.always else [*found, f"does not differ any more ({step.differs})"]


@pytest.mark.parametrize("name", SCRIPTS)
def test_answers_are_those_of_kubernetes(answers, name):
    found = []
    for number, step in enumerate(SCRIPTS[name].steps):
        lines = compare(step, answers["dynamod"][name][number], answers["kubernetes"][name][number])
        if lines:
            found += [f"{name} {number + 1}. {step}", *(f"    {line}" for line in lines)]
    assert not found, "answers differ:\n" + "\n".join(found)
