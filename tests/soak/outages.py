"""Makes one model's requests go wrong for half a minute at a time, and checks that `status` then names it."""

import json
import time
from collections import Counter

from clients import ask
from harness.copying_fleet import BASE
from harness.mock_fleet import chat
from harness.up import lora

NAME = "victim"
GUARANTEED_SECONDS = 30
PAUSE_SECONDS = 0.2


class Outages:
    def __init__(self, fleet, rng):
        self._fleet, self._rng = fleet, rng
        self.counts = Counter()
        self.unnoticed = []

    def step(self):
        outage = self._rng.choice([self.broken_weights, self.scaled_to_zero, self.impatient_clients])
        self._fleet.log("outage", outage.__name__)
        abandons = outage()
        answers, end = [], time.monotonic() + GUARANTEED_SECONDS
        while time.monotonic() < end:
            answers.append(self._ask(abandons))
        # Requests go on while the API server restarts, so that the outage is still current.
        while not self._fleet.api_lock.acquire(blocking=False):
            answers.append(self._ask(abandons))
        try:
            answers += [self._ask(abandons) for _ in range(10)]
            view = json.loads(self._fleet.dynamod("kubectl", "status", "-o", "json").stdout)
        finally:
            self._fleet.api_lock.release()
        if 2 * sum(answer.startswith("sha256:") for answer in answers) < len(answers):
            self.counts[outage.__name__] += 1
            if not any(NAME in json.dumps(item) for item in view["attention"]):
                self.unnoticed.append(outage.__name__)
                self._fleet.log("unnoticed", Counter(answers), view["attention"])
        self._fleet.kubectl("delete", "dynamomodel", NAME, "--wait=false")
        self._fleet.wait(
            f"deletion of {NAME}", lambda: NAME not in self._fleet.kubectl("get", "dynamomodels", "-oname")
        )

    def broken_weights(self):
        store = self._fleet.store
        store.others["broken"] = store.files | {"adapter_model.safetensors": b"cut short"}
        self._declare("broken", policy="OnDemand")
        return False

    def scaled_to_zero(self):
        self._declare("whole", policy="Replicas", replicas=0)
        return False

    def impatient_clients(self):
        self._declare("whole", policy="OnDemand")
        return True

    def _declare(self, prefix, **placement):
        self._fleet.apply(lora(NAME, BASE, f"s3://b/{prefix}", placement=placement))

    def _ask(self, abandons):
        time.sleep(PAUSE_SECONDS)
        body = chat(NAME, max_tokens=100, ignore_eos=True)
        return ask(self._rng.choice(self._fleet.gateways), body, abandon=abandons)
