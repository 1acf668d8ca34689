"""Digests and signatures of release 0.3.0 keep their files, although new objects get more of a source."""

import pytest

from harness.base_models import ModelSource, base_model, digest_of, sharded_model
from harness.up import Up
from harness.weights_team import BASE, Team, is_ready, sign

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


@pytest.mark.parametrize("files", [KNOWN, WHOLE], ids=["old", "new"])
@pytest.mark.parametrize("term", ["digest", "annotation", "signature"])
def test_a_new_object_gets_the_files_that_its_terms_name(team, tmp_path, term, files):
    key, signature = sign(files, tmp_path)
    team.source.publish("base", WHOLE | {"model.sig": signature})
    terms = {"digest": {"digest": digest_of(files)}, "signature": {"verify": {"publicKey": key}}}
    reference = f"base@{digest_of(files)}" if term == "annotation" else "base"
    team.apply(base_model("base", BASE, URI, **terms.get(term, {})), team.graph(reference, 2))
    team.wait(lambda: sum(map(is_ready, team.pods())) == 2, "the workers")
    assert [team.hub_files(pod) for pod in team.pods()] == [files] * 2
    team.wait(lambda: team.status("base")["weights"]["files"] == len(files), "the pinned files")
