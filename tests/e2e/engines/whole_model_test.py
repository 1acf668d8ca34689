"""Real vLLM gives the same answers from the managed cache as from the whole repository."""

import json
import os
import subprocess
from pathlib import Path

import pytest

from harness import engine_environment as environment
from harness import hub_models, tiny_model
from harness.base_models import base_model
from weights_test import BASE, Cluster, graph

ANSWER = """
import json, sys, vllm
llm = vllm.LLM(sys.argv[1], dtype="float32", enforce_eager=True, max_model_len=128, num_gpu_blocks_override=16,
               **json.loads(sys.argv[2]))
if llm.runner_type == "pooling":
    numbers = llm.embed("hello world")[0].outputs.embedding
else:
    greedy = vllm.SamplingParams(temperature=0, max_tokens=8, logprobs=0)
    output = llm.chat([{"role": "user", "content": "hello world"}], greedy)[0].outputs[0]
    numbers = [*output.token_ids, output.cumulative_logprob]
print("\\nANSWER", json.dumps(numbers))
"""


def answer(model, options, run):
    variables = environment.CPU | {"HF_HUB_OFFLINE": "1", "VLLM_ENABLE_V1_MULTIPROCESSING": "0"}
    words = [f"{name}={value}" for name, value in variables.items()]
    done = run(*words, environment.ensure() / "python", "-c", ANSWER, model, json.dumps(options))
    assert "\nANSWER " in done.stdout, done.stdout[-2000:] + done.stderr[-2000:]
    return json.loads(done.stdout.partition("\nANSWER ")[2].splitlines()[0])


def from_whole(directory):
    return answer(
        directory, {}, lambda *words: subprocess.run(["env", *words], capture_output=True, text=True, check=False)
    )


def from_cache(folder, uri, options, **source):
    """Runs vLLM in the pod of a mock worker. Returns its answer, and the weights that were left out."""
    folder.mkdir()
    with Cluster(folder, "dynamo") as cluster:
        worker = cluster.component("worker", image="dynamod", command=["dynamod", "agent", "--engine", "mock"])
        cluster.apply(base_model("base", BASE, uri, **source), graph("fleet", "base", [worker]))
        cluster.wait_ready("dgd/fleet")
        pod = cluster.pod("fleet", "worker")["metadata"]["name"]
        inside = "kubectl", "exec", pod, "--", "env", "HF_HUB_CACHE=/dynamod/hub"
        numbers = answer(BASE, options, lambda *words: cluster.execute(*inside, *words))
        return numbers, cluster.get("dynamomodel/base")["status"]["weights"].get("leftOut", [])


@pytest.mark.parametrize("name", hub_models.NAMES)
def test_a_model_of_the_hub(name, tmp_path):
    directory = hub_models.ensure(name)
    numbers, _ = from_cache(tmp_path / "up", directory.as_uri(), {})
    assert numbers == pytest.approx(from_whole(directory), abs=1e-6)


def test_both_layouts_of_mistral(tmp_path):
    model = tmp_path / "model"
    tiny_model.write_model(model)
    command = [environment.ensure() / "python", Path(__file__).with_name("write_mistral.py"), model]
    subprocess.run(command, env=os.environ | environment.CPU, check=True)
    expected = pytest.approx(from_whole(model), abs=1e-3)
    uri = model.as_uri()
    # The operator refuses this for a vLLM worker, and names the two settings that follow.
    assert from_cache(tmp_path / "plain", uri, {})[0] != expected
    assert from_cache(tmp_path / "flag", uri, {"tokenizer_mode": "mistral"}) == (expected, ["consolidated.safetensors"])
    assert from_cache(tmp_path / "include", uri, {}, include=["consolidated*"]) == (expected, ["model.safetensors"])
