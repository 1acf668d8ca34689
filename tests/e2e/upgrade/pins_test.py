"""Pins, digests and signatures of release 0.3.0 keep their files, although new objects get more of a source."""

import json

import pytest

from harness import releases
from harness.base_models import ModelSource, base_model, digest_of, sharded_model
from harness.paths import DYNAMOD
from harness.up import Up
from harness.weights_team import BASE, Team, is_ready, sign

OLD = releases.program_of(releases.BEFORE_GENERATIONS)
KNOWN = sharded_model(1, shards=2, shard_bytes=1000)
WHOLE = KNOWN | {"mtp.safetensors": KNOWN["model-00001-of-00002.safetensors"]}
URI = "s3://models/base"


class Machine(Up):
    def set_up(self):
        self.start(self.write_image_map(pattern="dynamod*"))
        self.process.wait_until(lambda: not self.execute("kubectl", "get", "dgd,dynamomodels").returncode, 60, "CRDs")


@pytest.fixture
def source():
    with ModelSource() as made:
        made.publish("base", WHOLE)
        yield made


@pytest.fixture
def team(tmp_path, source):
    with Machine(tmp_path) as machine:
        yield Team(machine, "default", source)


def test_a_stored_pin_keeps_its_files_and_why_names_the_rest(tmp_path, source):
    with Machine(tmp_path, OLD) as machine:
        team = Team(machine, "default", source)
        team.apply(base_model("base", BASE, URI), team.graph("base", program=OLD))
        team.wait_for_workers("base", KNOWN)
        team.apply(team.graph("base", replicas=0))
        team.wait(lambda: not team.pods(), "no pods")
    source.publish("base", WHOLE | {"eval_results.json": b"{}"})
    with Machine(tmp_path) as machine:
        team = Team(machine, "default", source)
        team.apply(team.graph("base"))
        team.wait_for_workers("base", KNOWN)
        team.wait(lambda: team.status("base")["weights"].get("missing") == ["mtp.safetensors"], "the missing file")
        assert "mtp.safetensors" in machine.execute("kubectl", "dynamo", "why", "base", "-n", "default").stdout
        assert json.loads(team.get("dynamomodel", "base")["metadata"]["annotations"]["dynamod.dev/pin"])["version"] == 1


def test_the_old_rule_applies_where_an_old_agent_fetches(team):
    team.apply(base_model("base", BASE, URI), team.graph("base", program=OLD))
    team.wait_for_workers("base", KNOWN)
    team.apply(team.graph("base", replicas=2))
    team.wait(lambda: str(OLD) not in json.dumps(team.pods()), "only new agents")
    team.wait_for_workers("base", KNOWN, replicas=2)


@pytest.mark.parametrize("files", [KNOWN, WHOLE], ids=["old", "new"])
@pytest.mark.parametrize("term", ["digest", "annotation", "signature"])
def test_a_new_object_gets_the_files_that_its_terms_name(team, tmp_path, term, files):
    key, signature = sign(files, tmp_path)
    team.source.publish("base", WHOLE | {"model.sig": signature})
    terms = {"digest": {"digest": digest_of(files)}, "signature": {"verify": {"publicKey": key}}}
    reference = f"base@{digest_of(files)}" if term == "annotation" else "base"
    team.apply(base_model("base", BASE, URI, **terms.get(term, {})), team.graph(reference, 2, DYNAMOD))
    team.wait(lambda: sum(map(is_ready, team.pods())) == 2, "the workers")
    assert [team.hub_files(pod) for pod in team.pods()] == [files] * 2
    team.wait(lambda: team.status("base")["weights"]["files"] == len(files), "the pinned files")
