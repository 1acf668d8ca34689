"""A gateway in front of Dynamo's frontend serves the adapters of a directory by name."""

import shutil
from concurrent.futures import ThreadPoolExecutor

import pytest

from dynamo_graph import AGGREGATED, DISAGGREGATED, TINY, Clients, Graph, version
from harness import canary

ALPHA, BETA = version(TINY / "adapters/alpha"), version(TINY / "adapters/beta")


@pytest.mark.parametrize(
    ("roles", "mode"), [(AGGREGATED, "round-robin"), (DISAGGREGATED, "kv")], ids=["aggregated", "disaggregated"]
)
def test_adapters_are_served_overwritten_and_deleted(tmp_path, roles, mode):
    loras = tmp_path / "loras"
    with Graph(tmp_path, roles, mode, gateway_args=f"--adapters-from=acme/={loras}") as graph:
        shutil.copytree(TINY / "adapters/alpha", loras / "retrained")
        shutil.copytree(TINY / "adapters/beta", loras / "deleted")
        with ThreadPoolExecutor(20) as pool:
            assert {reply.text for reply in pool.map(graph.ask, ["acme/retrained"] * 20)} == {ALPHA.answer}
        assert graph.ask("acme/deleted", stream=True).text == BETA.answer
        assert graph.ask("acme/none").text.startswith("404 ")
        names = sorted(model["spec"]["modelName"] for model in graph.get("dynamomodels")["items"])
        assert names == ["acme/deleted", "acme/retrained", "support"]

        with Clients(lambda _: graph.ask("acme/retrained"), count=1) as clients:
            for file in (loras / "deleted").iterdir():
                file.replace(loras / "retrained" / file.name)
            (loras / "deleted").rmdir()
            canary.wait_for(lambda: graph.ask("acme/retrained").text == BETA.answer, "the new weights")
        assert {reply.text for reply in clients.replies} <= {ALPHA.answer, BETA.answer}
        canary.wait_for(lambda: graph.ask("acme/deleted").text.startswith("404 "), "the deleted adapter's end")
