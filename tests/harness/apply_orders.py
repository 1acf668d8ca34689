"""Applies a series of manifests with kubectl and dynamod in every order, and compares each result with kubectl's alone."""

import copy
import itertools
import json
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from harness.paths import DYNAMOD, PROGRAMS

LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
Object = dict[str, Any]


def _object(api_version: str, kind: str, metadata: Object, **fields: object) -> Object:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": "x", **metadata}, **fields}


def _model(metadata: Object, **spec: object) -> Object:
    common = {"modelName": "x", "baseModelName": "b", "modelType": "lora", "source": {"uri": "s3://bucket/a"}}
    return _object("nvidia.com/v1alpha1", "DynamoModel", metadata, spec=common | spec)


def _deployment(main: Object, *others: Object, volume: Object, **spec: object) -> Object:
    pod = {"containers": [{"name": "main", "image": "a", **main}, *others], "volumes": [{"name": "v", **volume}]}
    template = {"metadata": {"labels": {"app": "x"}}, "spec": pod}
    common = {"replicas": 0, "selector": {"matchLabels": {"app": "x"}}, "template": template}
    return _object("apps/v1", "Deployment", {}, spec=common | spec)


def _service(*ports: int) -> Object:
    return _object("v1", "Service", {}, spec={"ports": [{"name": f"p{port}", "port": port} for port in ports]})


def _environment(*names: str) -> Object:
    return {"env": [{"name": name, "value": "<a&b>"} for name in names]}


STEPS = [
    [
        _model(
            {"labels": {"a": "1", "b": "2"}}, suspend=True, canary={"weight": 50, "source": {"uri": "s3://bucket/b"}}
        ),
        _deployment(_environment("A", "B") | {"args": ["x"]}, {"name": "side", "image": "s"}, volume={"emptyDir": {}}),
        _service(80, 81),
        _object("v1", "ConfigMap", {"annotations": {"a": "1"}}, data={"a": "1", "b": "2"}),
    ],
    [
        _model({"labels": {"a": "1"}}, suspend=True, placement={"policy": "OnDemand", "maxReplicas": 2}),
        _deployment(_environment("C", "B"), volume={"secret": {"secretName": "s"}}, strategy={"type": "Recreate"}),
        _service(82, 80),
        _object("v1", "ConfigMap", {}, data={"a": "3"}),
    ],
    [
        _model({}, placement={"policy": "OnDemand"}),
        _deployment({"resources": {"limits": {"cpu": 0.5}}, "args": None}, volume={"emptyDir": {}}, minReadySeconds=3),
        _service(83),
        _object("v1", "ConfigMap", {}),
    ],
]


class ApplyOrders:
    """Each order gets its own namespace of the cluster."""

    def __init__(self, kubeconfig: Path):
        self._kubeconfig = kubeconfig

    def check(self) -> None:
        expected = list(self._states(("kubectl",) * len(STEPS)))
        assert "canary" in expected[0][0]["spec"] and "canary" not in expected[1][0]["spec"]
        later = [("kubectl", "dynamod")] * (len(STEPS) - 1)
        for order in itertools.product(("kubectl", "dynamod", "released"), *later):
            if set(order) != {"kubectl"}:
                for state, wanted in zip(self._states(order), expected, strict=True):
                    for found, one in zip(state, wanted, strict=True):
                        assert found == one, f"{order}:\n{found}\n{one}"

    def _states(self, order: tuple[str, ...]) -> Iterator[list[Object]]:
        namespace = "-".join(order)
        self._kubectl(namespace, "create", "namespace", namespace)
        for index, (program, objects) in enumerate(zip(order, STEPS, strict=True)):
            self._apply(program, namespace, objects)
            if index == 0:  # Another writer's fields must stay.
                self._kubectl(namespace, "set", "env", "deployment/x", "--containers=main", "OTHER=1")
                self._kubectl(namespace, "label", "dynamomodel/x", "configmap/x", "other=1")
            stored = self._kubectl(namespace, "get", "-o", "json", "-f", "-", objects=objects)
            yield [_comparable(item) for item in json.loads(stored)["items"]]

    def _apply(self, program: str, namespace: str, objects: list[Object]) -> None:
        if program == "kubectl":
            self._kubectl(namespace, "apply", "-f", "-", objects=objects)
        elif program == "dynamod":
            self._run(DYNAMOD, namespace, ("apply", "--wait=false", "-f", "-"), objects)
        else:
            self._apply_as_released(namespace, objects)

    def _apply_as_released(self, namespace: str, objects: list[Object]) -> None:
        """Release 0.4.0 used server-side apply, and wrote kubectl's annotation itself."""
        objects = copy.deepcopy(objects)
        for item in objects:
            item["metadata"]["namespace"] = namespace
            annotations = item["metadata"].setdefault("annotations", {})
            annotations[LAST_APPLIED] = json.dumps(item, sort_keys=True, separators=(",", ":")) + "\n"
        self._kubectl(namespace, "apply", "--server-side", "--field-manager=dynamod-up", "-f", "-", objects=objects)

    def _kubectl(self, namespace: str, *words: str, objects: list[Object] | None = None) -> str:
        return self._run(PROGRAMS / "kubectl", namespace, words, objects or [])

    def _run(self, program: Path, namespace: str, words: tuple[str, ...], objects: list[Object]) -> str:
        command = [str(program), *words, f"--kubeconfig={self._kubeconfig}", "-n", namespace]
        done = subprocess.run(command, input="\n".join(map(json.dumps, objects)), capture_output=True, text=True)
        assert done.returncode == 0, f"{command}: {done.stderr}"
        return done.stdout


def _comparable(item: Object) -> Object:
    """Leaves out what differs between namespaces, and what controllers write."""
    annotations = item["metadata"]["annotations"]
    applied = json.loads(annotations[LAST_APPLIED])
    del applied["metadata"]["namespace"]
    spec = {name: value for name, value in item.get("spec", {}).items() if not name.startswith("clusterIP")}
    labels = {name: value for name, value in item["metadata"].get("labels", {}).items() if "/" not in name}
    return {"spec": spec, "data": item.get("data"), "labels": labels, "a": annotations.get("a"), "applied": applied}


def check_refusals(kubeconfig: Path) -> None:
    """`apply` goes on after each refusal, names its cause and no Secret's value, and a dry run changes nothing."""

    def apply(*objects: Object, flag: str = "--wait=false", status: int = 0) -> str:
        command = [str(DYNAMOD), "apply", flag, f"--kubeconfig={kubeconfig}", "-n", "default", "-f", "-"]
        done = subprocess.run(command, input="\n".join(map(json.dumps, objects)), capture_output=True, text=True)
        assert done.returncode == status, done.stderr
        return done.stdout + done.stderr

    secret = _object("v1", "Secret", {}, stringData={"key": "sesame", "long": "a" * 100_000})
    settings = _object("v1", "ConfigMap", {}, data={"a": "1"})
    for flag in ("--dry-run", "--dry-run=server"):
        assert "configmap/x" in apply(settings, flag=flag) and " created (" in apply(settings, flag=flag)
    apply(secret)
    printed = apply(
        _object("monitoring.coreos.com/v1", "PodMonitor", {}),
        secret | {"imutable": True},
        secret | {"stringData": {"pin": 918273}},
        _model({"annotations": {"dynamod.dev/probe": True}}),
        settings,
        status=1,
    )
    for expected in (
        "no kind PodMonitor",
        'unknown field "imutable"',
        "stringData[pin] must be a string",
        "metadata.annotations[dynamod.dev/probe] must be a string: put its value in quotes",
        "4 of 5 objects were refused",
    ):
        assert expected in printed, printed
    assert not any(value in printed for value in ("sesame", "c2VzYW1l", "918273")), printed
    for flag in ("--dry-run", "--dry-run=server"):
        assert " configured (" in apply(settings | {"data": {}}, flag=flag)
        assert " unchanged (" in apply(settings, flag=flag)
    assert "unknown field" in apply(settings | {"dta": {}}, flag="--dry-run=server", status=1)
