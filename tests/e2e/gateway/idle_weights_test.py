"""Workers with managed base weights stop and wake without a warning about their models."""

from harness.base_models import ModelSource, base_model, sharded_model
from harness.canary import wait_for
from harness.mock_fleet import chat
from harness.paths import DYNAMOD
from harness.up import Up
from harness.weights_team import BASE, Team
from harness.workers import call

FIRST = sharded_model(1, shards=3, shard_bytes=20_000)


class Machine(Up):
    def set_up(self):
        self.start(self.write_image_map(pattern="dynamod*", entrypoint=[str(DYNAMOD)]))
        wait_for(lambda: self.execute("kubectl", "create", "namespace", "team").returncode == 0, "the API server")


def test_they_wake_with_the_pinned_weights(tmp_path):
    with Machine(tmp_path) as machine, ModelSource() as source:
        source.publish("first", FIRST)
        team = Team(machine, "team", source)
        graph = team.graph("first")
        graph["metadata"]["annotations"] |= {"dynamod.dev/gateway": "true", "dynamod.dev/idle-after": "5s"}
        team.apply(base_model("first", BASE, "s3://models/first"), graph)
        pinned = team.wait_for_reason("first", "Verified")["digest"]

        def pods(kind):
            return team.get("pods", "-l", f"nvidia.com/dynamo-component-type={kind}")["items"]

        def ready():
            [found] = (one for one in team.status("first")["conditions"] if one["type"] == "Ready")
            return found["status"], found["reason"]

        def warnings():
            events = team.get("events", "--field-selector=type=Warning")["items"]
            return [(one["reason"], one.get("count")) for one in events if one["involvedObject"]["name"] == "first"]

        wait_for(lambda: ready()[0] == "True", "the first start")
        before = warnings()
        for _ in range(2):
            wait_for(lambda: not pods("worker"), "the stop")
            assert ready() == ("True", "Idle")
            url = f"http://{pods('gateway')[0]['status']['podIP']}:8000/v1/chat/completions"
            assert call("POST", url, chat(BASE))[0] == 200
        assert team.status("first")["weights"]["digest"] == pinned
        assert warnings() == before
