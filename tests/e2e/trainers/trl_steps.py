"""trl_steps.py DIRECTORY STEPS URL URL: publishes as TRL's asynchronous trainer does, while clients sample.

Runs in TRL's environment. It prints each step, and at the end the number of answers and the wrong ones, as JSON.
"""

import itertools
import json
import shutil
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import accelerate
import requests
from trl.generation.async_vllm_client import AsyncVLLMClient

from harness.mock_fleet import chat
from harness.publishing_fleet import save

STALENESS = 2


class Run:
    def __init__(self, urls):
        self.urls = urls
        self.digests = {}  # of the versions whose call has returned, and that are not unloaded
        self.answers, self.wrong = 0, []
        self.has_ended = threading.Event()

    def check(self, step, url):
        expected = self.digests.get(step)
        answer = requests.post(f"{url}/v1/chat/completions", json=chat(f"policy-v{step}", max_tokens=1), timeout=120)
        self.answers += 1
        is_refused = answer.status_code != 200
        if expected and (step in self.digests if is_refused else answer.headers["x-dynamod-digest"] != expected):
            self.wrong.append([step, answer.status_code, answer.text])

    def sample(self, url):
        for age in itertools.cycle(range(STALENESS + 1)):
            if self.has_ended.wait(0.005):
                return
            if (step := max(self.digests.copy(), default=0) - age) in self.digests:
                self.check(step, url)

    def train(self, directory, steps):
        clients = [AsyncVLLMClient(url) for url in self.urls]
        clients[0].wait_for_server_ready()
        settings = clients[0].get_server_info()
        assert settings["lora_config"]["max_loras"] >= STALENESS + 2, settings
        assert (settings["lora_config"]["max_lora_rank"], settings["parallel_config"]["data_parallel_size"]) == (16, 1)
        for step in range(1, steps + 1):
            client = clients[step % 2]
            client.pause()
            digest = save(directory / f"v{step}", step)
            client.load_lora_adapter(f"policy-v{step}", str(directory / f"v{step}"))
            client.resume()
            self.digests[step] = digest
            shutil.rmtree(directory / f"v{step}")  # earlier than TRL does
            self.check(step, self.urls[1 - step % 2])
            if self.digests.pop(stale := step - STALENESS - 1, None):
                client.unload_lora_adapter(f"policy-v{stale}")
            print(step, flush=True)


if __name__ == "__main__":
    accelerate.PartialState(cpu=True)  # for the client's logger
    run = Run(sys.argv[3:])
    with ThreadPoolExecutor() as pool:
        samplers = [pool.submit(run.sample, url) for url in run.urls]
        try:
            run.train(Path(sys.argv[1]), int(sys.argv[2]))
        finally:
            run.has_ended.set()
    for sampler in samplers:
        sampler.result()
    print(json.dumps({"answers": run.answers, "wrong": run.wrong}))
