"""Managed base weights with the real operator and mock workers. Each test has a namespace and a source of its own."""

import hashlib
import json

import pytest

from conftest import EXAMPLES, START_SECONDS, Machine, eventually
from harness.base_models import (
    ModelSource,
    base_model,
    digest_of,
    sharded_model,
    size_of,
    with_flipped_bit,
    write_files,
)
from harness.paths import DYNAMOD
from harness.up import lora
from harness.weights_team import BASE, Team, is_ready, sign

FIRST, SECOND = (sharded_model(seed, shards=12, shard_bytes=20_000) for seed in (1, 2))
SHARD = min(name for name in FIRST if name.endswith(".safetensors"))
TIMEOUT = f"--timeout={START_SECONDS}s"


@pytest.fixture(scope="module")
def machine(tmp_path_factory):
    made = Machine(tmp_path_factory.mktemp("weights"))
    try:
        made.start(made.write_image_map(pattern="dynamod*", entrypoint=[str(DYNAMOD)]))
        yield made
    finally:
        made.clean()


@pytest.fixture
def team(machine, request):
    name = "team-" + hashlib.sha256(request.node.name.encode()).hexdigest()[:8]
    machine.kubectl("create", "namespace", name)
    printed = len(machine.printed())
    with ModelSource() as source:
        source.publish("first", FIRST)
        source.publish("second", SECOND)
        made = Team(machine, name, source)
        yield made
        print(machine.printed()[printed:])  # pytest shows it for a failed test
        machine.kubectl("delete", "namespace", name, "--wait=false")


def in_bucket(name):
    return base_model(name, BASE, f"s3://models/{name}")


def test_a_model_in_a_bucket_is_pinned_and_read_once(team):
    team.source.publish("first", FIRST | {"pytorch_model.bin": b"a pickle", "README.md": b"# First"})
    team.apply(in_bucket("first"), team.graph("first", replicas=2))
    team.wait_for_workers("first", FIRST, replicas=2)
    pinned = team.wait_for_reason("first", "Verified")
    assert (pinned["digest"], pinned["files"], pinned["sizeBytes"]) == (digest_of(FIRST), len(FIRST), size_of(FIRST))
    assert pinned["revision"]
    assert team.source.sent_bytes <= 1.1 * size_of(FIRST)
    record = json.loads(team.get("dynamomodel", "first")["metadata"]["annotations"]["dynamod.dev/pin"])
    assert (record["revision"], record["digest"]) == (pinned["revision"], pinned["digest"])
    team.kubectl("wait", "--for=condition=Ready", "dynamomodel/first", TIMEOUT)

    team.source.publish("first", SECOND)
    team.apply(team.graph("first", replicas=3))
    team.wait_for_workers("first", FIRST, replicas=3)


def test_a_model_in_a_directory(team, tmp_path):
    directory = write_files(tmp_path / "model", FIRST)
    team.apply(base_model("local", BASE, f"file://{directory}"), team.graph("local", replicas=2))
    team.wait_for_workers("local", FIRST, replicas=2)
    assert team.wait_for_reason("local", "Verified")["digest"] == digest_of(FIRST)

    (directory / SHARD).write_bytes(with_flipped_bit(FIRST[SHARD]))
    team.wait_for_workers("local", FIRST, replicas=2)


def test_a_source_can_be_corrected_only_until_it_is_pinned(team):
    team.apply(base_model("first", BASE, "s3://models/typo"), team.graph("first"))
    assert "revision" not in team.wait_for_reason("first", "SourceNotFound")
    team.apply(in_bucket("first"))
    team.wait_for_workers("first", FIRST)
    revision = team.status("first")["weights"]["revision"]
    for spec in (
        {"source": {"uri": "s3://models/second"}},
        {"source": {"include": ["*.txt"]}},
        {"source": {"digest": digest_of(SECOND)}},
        {"modelName": "org/other"},
    ):
        patch = ("--type=merge", "--patch", json.dumps({"spec": spec}))
        done = team.machine.execute("kubectl", "-n", team.name, "patch", "dynamomodel", "first", *patch)
        assert done.returncode != 0, spec
        assert f"the model is pinned to revision {revision}" in done.stderr
    patch = json.dumps({"spec": {"source": {"digest": digest_of(FIRST)}}})
    team.kubectl("patch", "dynamomodel", "first", "--type=merge", "--patch", patch)


def test_adapters_are_checked_against_the_verified_config(team):
    adapter = {path.name: path.read_bytes() for path in (EXAMPLES / "adapters" / "hello").glob("adapter_*")}
    team.source.publish("hello", adapter)
    wide = sharded_model(3, shards=2, shard_bytes=100, hidden_size=96)
    team.source.publish("wide", wide)
    team.apply(in_bucket("wide"), in_bucket("first"), lora("hello", BASE, "s3://models/hello"), team.graph("wide"))
    team.wait_for_workers("wide", wide)
    eventually(lambda: "InvalidAdapter" in json.dumps(team.status("hello")), "the refusal")
    assert "takes 64 values and gives 128, in the base model 96 and 128" in json.dumps(team.status("hello"))
    assert not team.status("hello").get("readyEndpoints")

    team.apply(team.graph("first"))
    team.wait_for_workers("first", FIRST)
    eventually(lambda: team.status("hello").get("readyEndpoints") == 1, "the load")


def test_only_the_signed_files_reach_a_worker(team, tmp_path):
    key, signature = sign(FIRST, tmp_path)
    signed = FIRST | {"model.sig": signature}
    team.source.publish("signed", signed)
    team.source.publish("changed", signed | {SHARD: with_flipped_bit(FIRST[SHARD])})
    models = [
        base_model(name, BASE, f"s3://models/{name}", verify={"publicKey": key}) for name in ("signed", "changed")
    ]
    team.apply(*models, team.graph("changed"))
    assert SHARD in team.wait_for_reason("changed", "DownloadFailed")["message"]
    [pod] = team.pods()
    assert not is_ready(pod)
    assert team.hub_files(pod) == {}

    team.apply(team.graph("signed"))
    team.wait_for_workers("signed", FIRST)


def test_a_second_object_rolls_the_workers_and_frees_the_first(team):
    team.apply(in_bucket("first"), in_bucket("second"), team.graph("first"))
    team.wait_for_workers("first", FIRST)
    assert "weights" not in team.status("second")
    team.apply(team.graph("second"))
    team.wait_for_workers("second", SECOND)
    team.kubectl("delete", "dynamomodel", "first", TIMEOUT)


def test_deletion_waits_for_the_workload(team):
    team.apply(in_bucket("first"), team.graph("first"))
    team.wait_for_workers("first", FIRST)
    team.kubectl("delete", "dynamomodel", "first", "--wait=false")
    eventually(lambda: "WeightsInUse" in team.kubectl("get", "events"), "the event")
    team.apply(team.graph("first", replicas=0))
    eventually(lambda: not team.pods(), "no pods")
    team.apply(team.graph("first"))
    team.wait_for_workers("first", FIRST)

    team.kubectl("delete", "dynamographdeployment", "fleet", TIMEOUT)
    eventually(lambda: not team.get("dynamomodels")["items"], "the end of the model")


def test_a_bad_upload_is_named_by_check_and_heals_when_it_is_corrected(team, tmp_path):
    directory = write_files(tmp_path / "model", FIRST | {SHARD: FIRST[SHARD][:-1], "model.gguf": b"GGUF"})
    checked = team.machine.dynamod("check", directory)
    assert checked.returncode == 1
    assert SHARD in checked.stdout + checked.stderr
    team.apply(base_model("local", BASE, f"file://{directory}"), team.graph("local"))
    assert "revision" not in team.wait_for_reason("local", "InvalidModel")

    write_files(directory, FIRST)
    assert team.machine.dynamod("check", directory).returncode == 0
    team.wait_for_workers("local", FIRST)
    assert "model.gguf" in team.machine.execute("kubectl", "dynamo", "why", "local", "-n", team.name).stdout
    refused = team.machine.execute("kubectl", "dynamo", "delete", "local", "-n", team.name)
    assert "graph fleet starts from it" in refused.stderr
    assert "deletionTimestamp" not in team.get("dynamomodel", "local")["metadata"]
