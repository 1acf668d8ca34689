"""Property: a real API server accepts every object of every graph that admission accepts.

DYNAMOD_E2E_GRAPHS sets how many graphs get random mutations, and DYNAMOD_E2E_SEED which ones. As many again
get a LeaderWorkerSet or an InferencePool, whose real CRDs are installed.
"""

import copy
import os
import random
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import pytest
import yaml

from conftest import beside_webhooks, wait_for
from graph_mutations import CLEAR, DOUBTFUL, SHAPES, pick_target, set_random_field
from harness import extensions, lws, workers
from harness.kube import APPLY_PATCH, ApiError, Kube
from harness.kubelet import Kubelet
from harness.operator import install
from harness.paths import REPOSITORY

_RANDOM_GRAPHS = int(os.environ.get("DYNAMOD_E2E_GRAPHS", "20"))
_SEED = int(os.environ.get("DYNAMOD_E2E_SEED", "1"))
_NAMESPACE = "a-namespace-with-a-name-of-forty-letters"  # it is part of a label value
_GRAPHS = f"/apis/nvidia.com/v1beta1/namespaces/{_NAMESPACE}/dynamographdeployments"
_DEPLOYMENTS = f"/apis/apps/v1/namespaces/{_NAMESPACE}/deployments"
_SETS = lws.sets_path(_NAMESPACE)
_POOLS = f"/apis/inference.networking.k8s.io/v1/namespaces/{_NAMESPACE}/inferencepools"


@dataclass
class Case:
    graph: dict
    mutations: list[str]
    must_be_admitted: bool


def real_manifests() -> list[dict]:
    """Dynamo's examples in our test data, and the graphs in its newest Python package."""
    package = workers.ensure_environment(f"dynamo-{workers.DYNAMO_VERSIONS[-1]}")
    paths = [
        *(REPOSITORY / "src/controllers/graph/testdata/stock").glob("*/v1*.yaml"),
        *package.glob("lib/*/site-packages/dynamo/p*er/**/*.yaml"),
    ]
    texts = [text for path in sorted(paths) if "kind: DynamoGraphDeployment\n" in (text := path.read_text())]
    documents = [document for text in texts for document in yaml.safe_load_all(text)]
    return [document for document in documents if document and document["kind"] == "DynamoGraphDeployment"]


def generate_cases(pod_schema: dict) -> Iterator[Case]:
    rng = random.Random(_SEED)
    manifests = real_manifests()
    alpha = [manifest for manifest in manifests if "services" in manifest["spec"]]
    mutations = CLEAR | DOUBTFUL
    for number, (name, mutate) in enumerate(mutations.items()):
        target = pick_target(rng.choice(alpha), f"one-{number}", rng)
        mutate(target)
        yield Case(target.graph, [name], name in CLEAR)
    for number in range(_RANDOM_GRAPHS):
        target = pick_target(rng.choice(manifests), f"mix-{number}", rng)
        names = rng.sample(sorted(CLEAR), 2) + rng.sample(sorted(DOUBTFUL), rng.random() < 0.2)
        for name in names:
            mutations[name](target)
        yield Case(target.graph, [*names, set_random_field(target, pod_schema)], False)
    for number, shape in enumerate([*SHAPES, *rng.choices(sorted(SHAPES), k=_RANDOM_GRAPHS)]):
        target = pick_target(rng.choice(manifests), f"shape-{number}", rng)
        SHAPES[shape](target)
        is_plain = number < len(SHAPES)
        names = [] if is_plain else [rng.choice(sorted(mutations))]
        for name in names:
            mutations[name](target)
        if not is_plain and rng.random() < 0.3:
            names.append(set_random_field(target, pod_schema))
        yield Case(target.graph, [shape, *names], is_plain)


def submit(api: Kube, case: Case) -> bool:
    """Creates the graph, and returns whether it was admitted."""
    path = f"/apis/{case.graph['apiVersion']}/namespaces/{_NAMESPACE}/dynamographdeployments"
    created = f"{path}/{case.graph['metadata']['name']}"
    for _ in range(10):
        try:
            api.create(path, case.graph)
        except ApiError as error:
            assert error.code == 422 and not case.must_be_admitted, f"{case.mutations}: {error}"
            return False
        if not any("could not be validated" in warning for warning in api.warnings()):
            return True
        api.delete(created)  # the dry runs timed out on a busy machine
        wait_for(lambda: not api.find(created), "the operator has removed its finalizer", 300)
    raise AssertionError(f"{case.mutations}: never validated")


def unfinished_graphs(api: Kube, cases: dict[str, Case]) -> list[str]:
    time.sleep(0.3)  # the list is large: frequent polls slow the operator down
    unfinished = []
    for graph in api.get(_GRAPHS)["items"]:
        status = graph.get("status", {})
        text = f"{cases[graph['metadata']['name']].mutations}: {status.get('conditions')}"
        assert status.get("state") != "failed" and "Failed to reconcile" not in text, text
        if status.get("state") != "successful":
            unfinished.append(text)
    return unfinished


def objects_at(api: Kube, path: str) -> list[dict]:
    found = api.get(path)
    head = {"apiVersion": found["apiVersion"], "kind": found["kind"].removesuffix("List")}
    return [head | {"metadata": {"name": item["metadata"]["name"]}, "spec": item["spec"]} for item in found["items"]]


def pod_templates(item: dict) -> list[dict]:
    if item["kind"] != "LeaderWorkerSet":
        return [item["spec"]["template"]] if item["kind"] == "Deployment" else []
    name = item["metadata"]["name"]
    templates = [copy.deepcopy(item["spec"]["leaderWorkerTemplate"][f"{r}Template"]) for r in ("leader", "worker")]
    for template in templates:  # what the StatefulSet of group 999 derives from the name
        template["metadata"]["labels"]["controller-revision-hash"] = f"{name}-999-0123456789"
        template["spec"] |= {"hostname": f"{name}-999-1", "subdomain": name}
    return templates


def later_refusal(api: Kube, item: dict) -> str:
    """Pods have rules of their own, and so has the server-side apply of the next update. Empty if both pass."""
    name = item["metadata"]["name"]
    path = f"/apis/{item['apiVersion']}/namespaces/{_NAMESPACE}/{item['kind'].lower()}s/{name}"
    try:
        for template in pod_templates(item):
            pod = {"metadata": {**template["metadata"], "name": name}, "spec": {**template["spec"]}}
            pod["spec"] |= {"serviceAccountName": "default", "serviceAccount": "default"}
            api.call("POST", f"/api/v1/namespaces/{_NAMESPACE}/pods", pod, query={"dryRun": "All"})
        api.patch(path, item, APPLY_PATCH, dryRun="All", fieldManager="test", force="true")
    except ApiError as error:
        return f"{name}: {error}"
    return ""


@pytest.mark.costly
def test_every_admitted_graph_gets_its_objects(cluster, tmp_path):
    api = cluster.api
    Kubelet(api, _NAMESPACE).prepare()
    extensions.LEADER_WORKER_SET.install(api)
    extensions.INFERENCE_POOL.install(api)
    with beside_webhooks(cluster, install(cluster), tmp_path), ThreadPoolExecutor(2) as pool:
        crd = api.get("/apis/apiextensions.k8s.io/v1/customresourcedefinitions/dynamocomponentdeployments.nvidia.com")
        schema = crd["spec"]["versions"][-1]["schema"]["openAPIV3Schema"]
        pod_schema = schema["properties"]["spec"]["properties"]["podTemplate"]["properties"]["spec"]
        cases = {case.graph["metadata"]["name"]: case for case in generate_cases(pod_schema)}
        try:
            admitted = sum(pool.map(lambda case: submit(api, case), cases.values()))
            print(f"seed {_SEED}: {admitted} of {len(cases)} graphs admitted")
            wait_for(
                lambda: not unfinished_graphs(api, cases),
                "all graphs are ready",
                300,
                explain=lambda: unfinished_graphs(api, cases)[:3],
            )
            deployments, sets, pools = (objects_at(api, path) for path in (_DEPLOYMENTS, _SETS, _POOLS))
            print(f"{len(sets)} LeaderWorkerSets, {len(pools)} InferencePools")
            components = [graph["spec"]["components"][0] for graph in api.get(_GRAPHS)["items"]]
            assert len(deployments) + len(sets) == admitted
            assert len(sets) == sum("multinode" in component for component in components) > 0
            assert len(pools) == sum(component.get("type") == "epp" for component in components) > 0
            objects = deployments + sets + pools
            refusals = [text for text in pool.map(lambda item: later_refusal(api, item), objects) if text]
            assert not refusals, "\n".join(refusals)
        finally:
            pool.shutdown(cancel_futures=True)  # after a failure, a graph may still be on its way
            api.delete(_GRAPHS)
            wait_for(
                lambda: not any(api.get(path, limit=1)["items"] for path in (_DEPLOYMENTS, _SETS, _POOLS)),
                "nothing is left",
                300,
            )
