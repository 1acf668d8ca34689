"""The seed page's graph with Dynamo's real worker and frontend, and the agent that it gets by default."""

import json

from harness import port_table, seed_page
from harness.canary import wait_for
from harness.dynamo_up import DynamoUp
from harness.paths import DYNAMOD, REPOSITORY
from harness.ports import free_port

GRAPH = "dgd/my-deployment"
WORKERS = "pods", "-l", "nvidia.com/dynamo-component-type=worker"


def containers(up):
    return [len(pod["spec"]["containers"]) for pod in up.get(*WORKERS)["items"]]


def wait_until_served(up, counts):
    def is_served():
        ready = up.get("dynamomodel", "my-lora").get("status", {}).get("readyEndpoints")
        return (containers(up), ready, up.get(GRAPH)["status"]["state"]) == (counts, 2, "successful")

    wait_for(is_served, f"workers with {counts} containers")


def start_with_agents(up, **variables):
    images = json.loads((up.folder / "images.yaml").read_text())
    own = images["images"][0]["env"] | variables
    images["images"].append({"pattern": "dynamod*", "entrypoint": [str(DYNAMOD)], "env": own})
    (up.folder / "images.yaml").write_text(json.dumps(images))
    up.start("--gpus=4", "--image-map=images.yaml", "-f", REPOSITORY / "examples/mock/store.yaml")


def test_the_page_works_from_top_to_bottom(tmp_path):
    up = DynamoUp(tmp_path)
    try:
        start_with_agents(up, HF_ENDPOINT="http://store.dynamo-system:9000", HF_HUB_OFFLINE="0")
        seed_page.follow(up, patience_seconds=300)
    finally:
        up.clean()


def test_the_quick_start_and_its_ports(tmp_path):
    with DynamoUp(tmp_path) as up:
        wait_until_served(up, [2, 2])
        assert up.kubectl("get", "dynamomodel", "my-lora").splitlines()[1].split()[:3] == ["my-lora", "2", "2"]
        status = up.get("dynamomodel", "my-lora")["status"]
        assert [endpoint["address"].rpartition(":")[2] for endpoint in status["endpoints"]] == ["9090"] * 2
        assert status["accepted"]["digest"].startswith("sha256:")
        assert "my-custom-lora" in up.kubectl("logs", status["endpoints"][0]["podName"])

        pods = [pod["metadata"]["name"] for pod in up.get("pods", "-l", "app!=store")["items"]]
        callers = port_table.credentials(up.kubectl, "dynamo-system", "", "none")
        probe = port_table.Probe("my-custom-lora", "s3://my-bucket/loras/my-lora", callers)
        port_table.check("Dynamo", port_table.listeners_of(port_table.processes_of(pods)), probe)

        up.kubectl("delete", "dynamomodel", "my-lora")
        assert up.get("dynamomodels")["items"] == []


def test_an_agent_that_cannot_read_what_the_stock_worker_could_pauses_the_update(tmp_path):
    up = DynamoUp(tmp_path)
    try:
        start_with_agents(up, AWS_ENDPOINT=f"http://127.0.0.1:{free_port()}")
        words = "annotate", "--local", "-f", REPOSITORY / "examples/quickstart", "dynamod.dev/agent=false", "-o", "json"
        graph, _ = json.JSONDecoder().raw_decode(up.kubectl(*words))
        up.apply(graph)
        up.kubectl("apply", "-f", REPOSITORY / "examples/quickstart/my-lora.yaml")
        wait_until_served(up, [1, 1])

        up.kubectl("annotate", GRAPH, "dynamod.dev/agent-")
        up.kubectl("wait", "--for=condition=UpdatePaused", "--timeout=300s", GRAPH)
        [pause] = [one for one in up.get(GRAPH)["status"]["conditions"] if one["type"] == "UpdatePaused"]
        assert "SourceUnavailable" in pause["message"] and 'dynamod.dev/agent: "false"' in pause["message"]
        assert containers(up).count(1) == 2

        up.kubectl("annotate", GRAPH, "dynamod.dev/agent=false")
        wait_until_served(up, [1, 1])
    finally:
        up.clean()
