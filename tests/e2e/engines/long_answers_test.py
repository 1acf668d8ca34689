"""Answers of three minutes from real vLLM, while its worker and its gateway are replaced."""

import json

from harness import long_roll, tiny_model
from harness.up import Up
from on_demand_test import BASE, START_SECONDS, graph, image_map


def test_a_stream_survives_a_roll_of_its_worker_and_of_its_gateway(tmp_path):
    tiny_model.write_model(tmp_path / "model", only_words=True)
    manifest = graph("vllm", tmp_path / "model")
    [worker] = manifest["spec"]["components"]
    worker["replicas"] = 1
    worker["podTemplate"]["spec"]["containers"][0]["args"] += long_roll.SLOW_FLAGS
    images = image_map("vllm", {})
    images["images"][0]["env"]["PYTHONPATH"] = long_roll.slow_engine_path()
    (tmp_path / "images.yaml").write_text(json.dumps(images))
    (tmp_path / "graph.yaml").write_text(json.dumps(manifest))

    class Fleet(Up):
        def set_up(self):
            self.start("--image-map=images.yaml", "-f", "graph.yaml")
            self.wait_printed("fleet applied")

    with Fleet(tmp_path) as up:
        up.kubectl("wait", "--for=condition=Ready", f"--timeout={START_SECONDS}s", "dgd/fleet")
        long_roll.check_streams_survive(up, manifest, BASE)
