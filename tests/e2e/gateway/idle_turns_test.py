"""Two base models of one graph take turns on one GPU, also while both are edited."""

import json

from harness.canary import wait_for
from harness.copying_fleet import BASE
from harness.idling_fleet import IdlingFleet
from harness.paths import REPOSITORY

OTHER = "org/other"


class SharedGpu(IdlingFleet):
    def start(self, *arguments, **options):
        super().start("--gpus=1", *arguments, **options)

    def wait_printed(self, *_):
        wait_for(lambda: self.execute("kubectl", "get", "dgd", "fleet").returncode == 0, "the graph")
        wait_for(lambda: self.addresses("gateway"), "the gateway")

    def _graph(self):
        graph = super()._graph()
        [first] = graph["spec"]["components"]
        first["podTemplate"]["spec"]["containers"][0]["resources"] = {"limits": {"nvidia.com/gpu": "1"}}
        first["podTemplate"]["metadata"] = {
            "annotations": {"nvidia.com/deployment-rolling-update-max-unavailable": "1"}
        }
        graph["spec"]["components"].append(json.loads(json.dumps(first).replace(BASE, OTHER)) | {"name": "Other"})
        return graph

    def message(self):
        return self.kubectl("get", "dgd", "fleet", '-o=jsonpath={.status.conditions[?(@.type=="Idle")].message}')


def test_an_edit_of_both_base_models_ends(tmp_path):
    with SharedGpu(tmp_path, REPOSITORY / "examples/adapters/hello", workers=1) as fleet:
        wait_for(lambda: fleet.message().count("are stopped") == 2, "both stops")
        assert [fleet.post(name).status for name in (BASE, OTHER)] == [200, 200]
        wait_for(lambda: "stop once" in fleet.message(), "the end of the start")
        change = [
            {
                "op": "add",
                "path": f"/spec/components/{i}/podTemplate/spec/containers/0/args/-",
                "value": "--host-slots=7",
            }
            for i in (0, 1)
        ]
        fleet.kubectl("patch", "dgd", "fleet", "--type=json", "-p", json.dumps(change))
        wait_for(lambda: "are waking" in fleet.message(), "the start of the edited workers")
        wait_for(lambda: fleet.message().count("are stopped") == 2, "both stops after the edit")
        assert fleet.condition("Ready")[0] == "True"
        assert [fleet.post(name).status for name in (BASE, OTHER)] == [200, 200]
