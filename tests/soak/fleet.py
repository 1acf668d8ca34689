"""Three mock workers and two gateways, with fewer slots than models and a cache that fills early."""

import json
import threading
import time

from harness.copying_fleet import CopyingFleet
from harness.mock_fleet import WAIT_SECONDS
from harness.paths import REPOSITORY

GATEWAYS = 2
CACHED_ADAPTERS = 40
WATCH_HISTORY_BYTES = 32 << 20  # StoreLimits::history_bytes_max
FILLER_BYTES = 32 << 10


class Fleet(CopyingFleet):
    def __init__(self, directory):
        super().__init__(directory, REPOSITORY / "examples/adapters/hello", workers=3)
        self.api_lock = threading.RLock()  # held while the API server restarts
        self.gateways = []  # the addresses of those that no fault is about to hit

    def kubectl(self, *words, stdin=""):
        with self.api_lock:
            return super().kubectl(*words, stdin=stdin)

    def wait(self, what, condition):
        deadline = time.monotonic() + 2 * WAIT_SECONDS
        while not condition():
            assert time.monotonic() < deadline, f"no {what}:\n{self.kubectl('get', 'pods,dynamomodels', '-owide')}"
            time.sleep(0.5)

    def fill_watch_history(self):
        """The API server's memory grows until this history has reached its limit."""
        self.kubectl("create", "configmap", "filler")
        head = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "filler"}}
        texts = (str(number).ljust(FILLER_BYTES) for number in range(WATCH_HISTORY_BYTES // FILLER_BYTES))
        documents = "\n".join(json.dumps(head | {"data": {"text": text}}) for text in texts)
        self.kubectl("replace", "--validate=false", "-f", "-", stdin=documents)

    def log(self, *words):
        with (self.folder / "soak.log").open("a") as file:
            print(time.strftime("%H:%M:%S", time.gmtime()), *words, file=file)

    def set_up(self):
        super().set_up()
        self.gateways = self.addresses("gateway")

    def _graph(self):
        graph = super()._graph()
        graph["metadata"]["annotations"]["dynamod.dev/gateway-replicas"] = str(GATEWAYS)
        [main] = graph["spec"]["components"][0]["podTemplate"]["spec"]["containers"]
        main["args"] += ["--host-slots=6", "--mock-token-rate=200", f"--cache-size={CACHED_ADAPTERS * self.store.size}"]
        return graph
