"""Records dynamod's objects in each state of their life from a real operator, for the tests of Argo CD and Flux."""

import json
from pathlib import Path

import yaml

import demo
from harness.paths import REPOSITORY

RECORDED = Path(__file__).resolve().parent / "states"
# What each tool must say about each state: Argo CD's health, a part of its message, and the status of Flux's kstatus.
VERDICTS = yaml.safe_load((RECORDED.parent / "verdicts.yaml").read_text())
_EXAMPLES = REPOSITORY / "examples" / "mock"
_OTHER = "team"


class _Recorder:
    def __init__(self, machine: demo.Api, directory: Path):
        self.machine = machine
        self._directory = directory

    def save(self, state: str, item: dict) -> None:
        (self._directory / f"{state}.json").write_text(json.dumps(item, separators=(",", ":")) + "\n")

    def wait(self, name: str, *texts: str) -> dict:
        """Until the conditions of the current generation, as TYPE=STATUS:REASON:MESSAGE, have all the texts."""
        item = {}

        def has_texts() -> bool:
            item.update(self.machine.get(name))
            current = [
                "{type}={status}:{reason}:{message}".format_map(one)
                for one in item["status"].get("conditions", [])
                if one["observedGeneration"] == item["metadata"]["generation"]
            ]
            return all(text in " " + " ".join(current) for text in texts)

        self.machine.wait_until(has_texts, f"{texts} in {name}")
        return item

    def record(self, state: str, name: str, *texts: str) -> None:
        self.save(state, self.wait(name, *texts))


def _graph(name: str, base: str, load_time: str) -> dict:
    text = (_EXAMPLES / "my-fleet.yaml").read_text().replace("my-fleet", name).replace(demo.BASE, base)
    return yaml.safe_load(text.replace("200ms", load_time))


def _record_graphs(recorder: _Recorder) -> None:
    machine = recorder.machine
    graph = _graph("fleet", demo.BASE, "0s")
    graph["spec"]["components"][0]["scalingAdapter"] = {}
    machine.create(graph)
    recorder.record("graph-ready", "dgd/fleet", " Ready=True")
    recorder.record("component-ready", "dcd/fleet-worker", "Available=True")
    recorder.save("scaling-adapter-ready", machine.get("dgdsa/fleet-worker"))

    stuck = _graph("stuck", "stuck", "0s")
    del stuck["metadata"]["annotations"]
    worker = stuck["spec"]["components"][0]
    worker["scalingAdapter"] = {}
    worker["podTemplate"]["spec"]["nodeSelector"] = {"no": "node"}
    machine.create(stuck)
    recorder.record("graph-pending", "dgd/stuck", " Ready=False", "cannot be scheduled")
    recorder.record("component-pending", "dcd/stuck-worker", "Available=False", "cannot be scheduled")
    recorder.save("scaling-adapter-stale", machine.patch("dgdsa/stuck-worker", {"spec": {"replicas": 1}}))
    recorder.save("graph-stale", machine.patch("dgd/fleet", {"spec": {"backendFramework": "vllm"}}))


def _record_paused_graph(recorder: _Recorder) -> None:
    machine = recorder.machine
    graph = _graph("paused", "paused", "0s")
    machine.create(graph)
    machine.create(demo.model("big", demo.PIRATE, baseModelName="paused"))
    recorder.wait("dgd/paused", " Ready=True")
    recorder.wait("dm/big", " Ready=True")
    graph["spec"]["components"][0]["podTemplate"]["spec"]["containers"][0]["args"].append("--max-lora-rank=1")
    machine.patch("dgd/paused", {"spec": graph["spec"]})
    recorder.record("graph-update-paused", "dgd/paused", "UpdatePaused=True:ModelNotServed")


def _record_idle_graph(recorder: _Recorder) -> None:
    machine = recorder.machine
    graph = _graph("night", "night", "0s")
    graph["metadata"]["annotations"]["dynamod.dev/idle-after"] = "5s"
    # The worker needs this ConfigMap to start, and the node's label to be scheduled.
    pod = graph["spec"]["components"][0]["podTemplate"]["spec"]
    pod["containers"][0]["envFrom"] = [{"configMapRef": {"name": "night"}}]
    pod["nodeSelector"] = {"night": "yes"}
    machine.create({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "night"}})
    machine.kubectl("label", "nodes", "--all", "night=yes")
    machine.create(demo.model("owl", demo.PIRATE, baseModelName="night"))
    machine.create(graph)
    recorder.record("model-idle", "dm/owl", " Ready=True:Idle")
    recorder.record("graph-idle", "dgd/night", " Ready=True", " Idle=True:Idle")
    recorder.record("component-idle", "dcd/night-worker", "Available=")

    machine.kubectl("label", "nodes", "--all", "night-")
    machine.create(demo.model("late", demo.ROBOT, baseModelName="night"))
    recorder.record("model-new-while-idle", "dm/late", " Ready=False:Waking")
    recorder.record("model-waking", "dm/owl", " Ready=True:Waking")
    recorder.record("graph-waking", "dgd/night", " Ready=True", ":Waking:")
    recorder.record("component-waking", "dcd/night-worker", "Available=False")

    machine.kubectl("delete", "configmap/night")
    machine.kubectl("label", "nodes", "--all", "night=yes")
    recorder.record("graph-wake-failed", "dgd/night", ":WakeFailed:")
    recorder.record("component-wake-failed", "dcd/night-worker", "Available=False")


def _record_models(recorder: _Recorder) -> None:
    machine = recorder.machine
    machine.create(demo.model("shop", demo.PIRATE))
    recorder.record("model-ready", "dm/shop", " Ready=True")
    recorder.save("model-stale", machine.patch("dm/shop", {"spec": {"source": {"uri": demo.MISSING}}}))
    recorder.record("model-update-paused", "dm/shop", " Ready=False", "paused")
    machine.patch("dm/shop", {"spec": {"source": {"uri": demo.PIRATE}, "canary": demo.canary(demo.MISSING)}})
    recorder.record("model-canary-failing", "dm/shop", " Ready=True", "CanaryReady=False:SourceNotFound")
    machine.patch("dm/shop", {"spec": {"canary": demo.canary(demo.ROBOT)}})
    recorder.record("model-canary-ready", "dm/shop", " Ready=True", "CanaryReady=True")
    machine.patch("dm/shop", {"spec": {"canary": None, "suspend": True}})
    recorder.record("model-suspended", "dm/shop", " Ready=True")
    machine.patch("dm/shop", {"spec": {"source": {"uri": demo.ROBOT}}})
    recorder.record("model-suspended-with-edit", "dm/shop", " Ready=False", "Suspended")

    on_demand = {"placement": {"policy": "OnDemand"}}
    for state, uri, spec, *texts in (
        ("source-failed", demo.MISSING, {}, " Ready=False", "SourceNotFound"),
        ("name-conflict", demo.PIRATE, {"modelName": "shop"}, "Stalled=True:NameConflict"),
        ("no-workers", demo.PIRATE, {"baseModelName": "other"}, " Ready=False:NoEndpoints"),
        ("loading", demo.PIRATE, {"baseModelName": "slow"}, " Ready=False", ": Loading"),
        ("on-demand-ready", demo.PIRATE, on_demand, " Ready=True"),
        ("on-demand-source-failed", demo.MISSING, on_demand, " Ready=False:SourceNotFound"),
        ("scaled-to-zero", demo.PIRATE, {"placement": {"policy": "Replicas", "replicas": 0}}, "ScaledToZero"),
    ):
        machine.create(demo.model(state, uri, **spec))
        recorder.record(f"model-{state}", f"dm/{state}", *texts)
    machine.kubectl("delete", "dm/loading", "--wait=false")
    recorder.save("model-deleting", machine.get("dm/loading"))


def _record_failed_graphs(recorder: _Recorder) -> None:
    machine = recorder.machine
    invalid = _graph("invalid", demo.BASE, "0s")
    invalid["metadata"]["annotations"] = {"nvidia.com/workload-provider": "grove"}
    machine.create(invalid)
    recorder.record("graph-invalid", "dgd/invalid", " Ready=False:ValidationFailed")

    refused = _graph("refused", demo.BASE, "0s")
    worker = refused["spec"]["components"][0]
    worker["podTemplate"]["spec"]["hostname"] = "not a name"
    machine.create(refused)
    recorder.wait("dgd/refused", " Ready=False", "Failed to reconcile")
    recorder.record("component-refused", "dcd/refused-worker", "Available=False:Reconciling")
    # No controller fills the quota's status here.
    full = {"count/dynamocomponentdeployments.nvidia.com": "1"}
    machine.create({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "full"}, "spec": {"hard": full}})
    machine.patch("resourcequota/full", {"status": {"hard": full, "used": full}}, "--subresource=status")
    machine.patch("dgd/refused", {"spec": {"components": [worker, worker | {"name": "Second"}]}})
    recorder.record("graph-refused", "dgd/refused", " Ready=False:failed_to_reconcile_the_resources")


def record(directory: Path, scratch: Path) -> None:
    """Writes STATE.json for each state of VERDICTS. Needs a network namespace and Kubernetes' programs."""
    arguments = ["up", f"--image-map={_EXAMPLES}/images.yaml", "-f", f"{_EXAMPLES}/store.yaml"]
    with demo.start(scratch, arguments, "export KUBECONFIG") as machine:
        recorder = _Recorder(machine, directory)
        machine.create(_graph("slow", "slow", "1h"))
        _record_graphs(recorder)
        recorder.wait("dgd/fleet", " Ready=True")
        _record_models(recorder)
        _record_paused_graph(recorder)
        _record_idle_graph(recorder)

        parts = {"component": machine.get("dcd/fleet-worker"), "scaling-adapter": machine.get("dgdsa/fleet-worker")}

    # Admission keeps failed graphs out, so they need a cluster without webhooks.
    with demo.kube_apiserver(scratch, _OTHER, [REPOSITORY / "deploy" / "namespaced-cluster.yaml"]) as machine:
        recorder = _Recorder(machine, directory)
        for kind, item in (
            parts | {"model": demo.model("new", demo.PIRATE), "graph": _graph("new", "new", "0s")}
        ).items():
            created = machine.create(item | {"metadata": {"name": "new"}})
            recorder.save(f"{kind}-new", created)
            machine.kubectl("delete", "-f", "-", stdin=created)
        with machine.operator(_OTHER):
            _record_failed_graphs(recorder)
