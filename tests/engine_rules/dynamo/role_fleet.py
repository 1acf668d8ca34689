"""Prefill and decode workers of several generations on Dynamo's real runtime, behind its real frontend."""

import http.client
import json
import re
from collections import Counter
from typing import NamedTuple

from harness import tiny_model, workers
from harness.paths import STAND_INS

NAMESPACE = "prod-chat"
OLD, NEW = "d0d00001", "d0d00002"
ADAPTER = "alpha"
RIGHT, WRONG = "right", "wrong"


class Worker(NamedTuple):
    address: str

    def call(self, method, path, body=None):
        code, text = workers.call(method, workers.worker_url(self.address) + path, body)
        assert code == 200, text
        return text

    def instance(self):
        return str(int(re.search(r'worker_id="(\w+)"', self.call("GET", "/metrics"))[1], 16))


class RoleFleet(workers.Fleet):
    """The generations have different types of KV cache, so that the words of an answer reveal a mixed pair."""

    def __init__(self, folder, version):
        super().__init__(folder, version)
        self._variables = {
            "PYTHONPATH": f"{STAND_INS}:{self.script.parent}",
            "DYNAMOD_TINY_MODEL": str(self.data / "model"),
            "TEST_DIRECTORY": str(folder),
            "DYN_NAMESPACE": NAMESPACE,
        }
        self.script = STAND_INS / "dynamo/vllm/__main__.py"

    def add(self, role, suffix=OLD, flag="--token-seconds=0"):
        address = f"127.0.0.{len(self.workers) + 2}"
        flags = f"--model={workers.BASE_MODEL}", f"--disaggregation-mode={role}", f"--kv-cache-dtype={suffix}"
        variables = self._variables | {"HOSTNAME": address, "DYN_NAMESPACE_WORKER_SUFFIX": suffix}
        self.start_worker(address, *flags, flag, variables=variables)
        return Worker(address)

    def load(self, *holders, name=ADAPTER):
        for holder in holders:
            holder.call("POST", "/v1/loras", {"lora_name": name, "source": {"uri": f"file://{self.adapter(ADAPTER)}"}})

    def serve(self, mode, **variables):
        variables |= {"DYN_NAMESPACE": NAMESPACE, "DYN_NAMESPACE_PREFIX": f"{NAMESPACE}-d0d0"}
        self.launch_frontend("--router-mode", mode, "--no-router-kv-events", variables=variables)

    def post(self, model, headers=(), **members):
        """Returns the status and the body. The status is 0 while the frontend does not listen."""
        connection = http.client.HTTPConnection(workers.frontend_url().removeprefix("http://"), timeout=60)
        body = json.dumps({"model": model, "prompt": "hello", "max_tokens": 4} | members)
        try:
            connection.request("POST", "/v1/completions", body, {"Content-Type": "application/json", **dict(headers)})
            response = connection.getresponse()
            return response.status, response.read().decode()
        except ConnectionError:
            return 0, ""
        finally:
            connection.close()

    def outcomes(self, model, headers=(), count=30):
        """Counts RIGHT, WRONG and the statuses of errors."""
        expected = tiny_model.answer(self.data / "model", self.adapter(model) if model == ADAPTER else None, 4)

        def judge(status, body):
            if status != 200:
                return status
            return RIGHT if json.loads(body)["choices"][0]["text"].strip() == expected else WRONG

        return Counter(judge(*self.post(model, headers)) for _ in range(count))

    def wait_for(self, outcome, model, headers=()):
        self.frontend.wait_until(lambda: outcome in self.outcomes(model, headers, 1), 120, f"{outcome} for {model}")
