"""Clients that check the weights of every answer. The mock engine names in its text the digest of what it has loaded."""

import http.client
import json
import re
import time
from collections import Counter
from contextlib import closing

from harness.mock_fleet import CHAT, WAIT_SECONDS, chat

PAUSE_SECONDS = 0.02
PROMPTS = 500  # bounded, so that the prefix index is full after the warm-up


def ask(gateway, body, version=None, abandon=False):
    """Returns the digest in the answer, or else what went wrong."""
    headers = {"Content-Type": "application/json"} | ({"x-dynamod-version": version} if version else {})
    try:
        with closing(http.client.HTTPConnection(gateway, 8000, timeout=WAIT_SECONDS)) as connection:
            connection.request("POST", CHAT, json.dumps(body), headers)
            if abandon:
                time.sleep(PAUSE_SECONDS)
                return "abandoned"
            response = connection.getresponse()
            text = response.read().decode()
    except (OSError, http.client.HTTPException) as error:
        return type(error).__name__
    if response.status != 200:
        return f"{response.status} {json.loads(text)['error']['code']}"
    if body.get("stream") and ('"error"' in text or "[DONE]" not in text):
        return "cut stream"
    digest = re.search("sha256:[0-9a-f]{64}", text)
    return digest[0] if digest else "sha256:none"


class Client:
    def __init__(self, fleet, weights, rng):
        self._fleet, self._weights, self._rng = fleet, weights, rng
        self.outcomes = Counter()

    def step(self):
        time.sleep(PAUSE_SECONDS)
        rng, start = self._rng, time.monotonic()
        name = rng.choice(self._weights.served)
        body = chat(name, stream=rng.random() < 0.5)
        body["messages"].insert(0, {"role": "system", "content": f"{rng.randrange(PROMPTS)} " * 100})
        answer = ask(rng.choice(self._fleet.gateways), body, abandon=rng.random() < 0.05)
        if answer.startswith("sha256:"):
            outcome = "right" if self._weights.is_right(name, answer, start, time.monotonic()) else "wrong"
        elif answer == "abandoned" or name not in self._weights.served:
            return
        else:
            outcome = answer
        self.outcomes[outcome] += 1
        if outcome != "right":
            self._fleet.log("request", name, outcome, answer, f"after {time.monotonic() - start:.1f} s")
