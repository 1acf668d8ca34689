"""Real vLLM as three nodes with separate disks, and adapters from S3 through the gateway.

`dynamod up` has no LeaderWorkerSet controller, so the leader is a graph's worker and the test creates the followers'
pods. Each rank applies a third of an adapter, so PEFT's answer proves that all of them have read it.
"""

import contextlib
import json
import threading

from harness.copying_fleet import CountedStore
from on_demand_test import START_SECONDS, Fleet, write_reference
from rollback_test import KEPT, ON_DEMAND, WORKERS, patch, rollout

NODES = 3
LAUNCH = f"""--tensor-parallel-size {NODES} --distributed-executor-backend mp --nnodes {NODES}
    --master-addr 127.0.0.1 --master-port 29500""".split()
FOLLOWERS = "127.0.0.1{rank}"
CACHE = {"name": "cache", "mountPath": "/dynamod/adapters"}


def make_leader(component: dict) -> None:
    component["replicas"] = 1
    containers = component["podTemplate"]["spec"]["containers"]
    containers[0]["args"] += LAUNCH
    variables = [
        {"name": "DYNAMOD_GROUP_SIZE", "value": str(NODES)},
        {"name": "DYNAMOD_GROUP_LEADER", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}},
        {"name": "DYNAMOD_GROUP_FOLLOWERS", "value": FOLLOWERS},
    ]
    containers.append({"name": "dynamod-agent", "image": "dynamod", "env": variables})


def follower(leader: dict, rank: int) -> dict:
    engine = {key: leader["spec"]["containers"][0][key] for key in ("name", "image", "command", "args")}
    engine["args"] = [*engine["args"], "--node-rank", str(rank), "--headless"]
    flags = f"""agent --engine=vllm --cache-dir={CACHE["mountPath"]} --host={FOLLOWERS.format(rank=rank)}
        --group-size={NODES} --group-rank={rank} --group-leader={leader["status"]["podIP"]}
        --group-followers={FOLLOWERS}"""
    agent = {"name": "dynamod-agent", "image": "dynamod", "args": flags.split()}
    spec = {
        "containers": [container | {"volumeMounts": [CACHE]} for container in (engine, agent)],
        "volumes": [{"name": "cache", "emptyDir": {}}],
    }
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": f"follower-{rank}"}, "spec": spec}


def start_followers(fleet: Fleet) -> None:
    fleet.wait_for(lambda: "dynamomodel/a1 applied" in fleet.up.log.read_text(), "the objects")
    fleet.wait_for(lambda: any("podIP" in pod["status"] for pod in fleet.get("pods", WORKERS)), "the leader's pod")
    [leader] = fleet.get("pods", WORKERS)
    manifest = fleet.directory / "followers.json"
    manifest.write_text("\n".join(json.dumps(follower(leader, rank)) for rank in range(1, NODES)))
    fleet.kubectl("apply", "-f", str(manifest))


def test_adapters_from_s3_answer_on_three_nodes(tmp_path):
    reference = write_reference(tmp_path, 3, width=NODES)
    store = CountedStore(tmp_path / "adapters/0")
    for directory in (tmp_path / "adapters").iterdir():
        store.others[directory.name] = {path.name: path.read_bytes() for path in directory.glob("adapter_*")}
    threading.Thread(target=store.serve_forever, daemon=True).start()
    fleet = Fleet("vllm", reference, tmp_path, 2, make_leader, store.variables() | {"GLOO_SOCKET_IFNAME": "lo"})

    with contextlib.ExitStack() as stack:
        stack.callback(store.shutdown)
        stack.callback(fleet.up.stop, START_SECONDS)
        start_followers(fleet)
        # Before the engine is ready, so that no adapter ever comes from a file:// source.
        patch(fleet, KEPT, source={"uri": "s3://b/0"}, placement={"policy": "All"})
        patch(fleet, ON_DEMAND, source={"uri": "s3://b/1"})
        fleet.wait_ready(2)
        assert fleet.ask(f"team/{KEPT}") == reference.answers[0]
        assert fleet.ask(f"team/{ON_DEMAND}", stream=True) == reference.answers[1]

        patch(fleet, KEPT, source={"uri": "s3://b/2"})
        done = rollout(fleet, "status", KEPT)
        assert done.returncode == 0, done.stderr
        fleet.wait_for(lambda: fleet.ask(f"team/{KEPT}") == reference.answers[2], "the update")

        copies = (tmp_path / "data").glob(f"**/adapters/{'?' * 64}/adapter_model.safetensors")
        assert len({path.stat().st_ino for path in copies}) == 3 * NODES
        assert 3 * store.size <= sum(store.sent) < 6 * store.size  # the leader alone reads the store
        statuses = [status for pod in fleet.get("pods") for status in pod["status"]["containerStatuses"]]
        assert {status["restartCount"] for status in statuses} == {0}
