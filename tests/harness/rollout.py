"""What a rolling update is judged by: a store that serves an adapter when the test lets it, and a watch on the workers."""

import functools
import json
import subprocess
import threading
import urllib.request
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer

from .paths import PROGRAMS, REPOSITORY

EXAMPLES = REPOSITORY / "examples"
WORKERS = "-l", "nvidia.com/dynamo-component-type=worker"
ADAPTER = "my-custom-lora"
GRAPH = (EXAMPLES / "quickstart" / "my-deployment.yaml").read_text()
GATED_GRAPH = GRAPH.replace("      componentType: worker\n",
                            '      componentType: worker\n      annotations: {dynamod.dev/adapter-gate: "true"}\n')


class Store:
    """An adapter over HTTP at `uri`. While it is held, who asks waits."""

    def __init__(self):
        self._open = threading.Event()
        self._open.set()
        handler = functools.partial(_Folder, self._open, directory=str(EXAMPLES / "adapters"))
        self._server = ThreadingHTTPServer(("127.0.0.1", 0), handler)
        self._server.daemon_threads = True
        threading.Thread(target=self._server.serve_forever, daemon=True).start()
        self.uri = f"http://127.0.0.1:{self._server.server_port}/hello"

    def hold(self) -> None:
        self._open.clear()

    def release(self) -> None:
        self._open.set()


class _Folder(SimpleHTTPRequestHandler):
    def __init__(self, is_open: threading.Event, *arguments, **options):
        self._is_open = is_open
        super().__init__(*arguments, **options)

    def do_GET(self) -> None:
        self._is_open.wait()
        super().do_GET()

    def log_message(self, *_) -> None:
        pass


def model(uri: str) -> str:
    return json.dumps({"apiVersion": "nvidia.com/v1alpha1", "kind": "DynamoModel", "metadata": {"name": "my-lora"},
                       "spec": {"modelName": ADAPTER, "baseModelName": "Qwen/Qwen3-0.6B", "modelType": "lora",
                                "source": {"uri": uri}}})


def adapters_on(pod: dict) -> set[str]:
    """What the worker itself says."""
    with _DIRECT.open(f"http://{pod['status']['podIP']}:9090/v1/loras", timeout=60) as answer:
        return set(json.load(answer)["loras"])


_DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def is_true(pod: dict, condition: str) -> bool:
    return any(found["type"] == condition and found["status"] == "True" for found in pod["status"].get("conditions", []))


class WorkerWatch:
    """Follows the workers in the order in which their changes happened.

    A worker serves from the moment it counts as ready until its deletion begins: a probe that fails for a moment on a busy
    machine is no doing of the rollout.
    """

    def __init__(self, environment: dict[str, str]):
        """The environment is that of `kubectl`."""
        self.serving: set[str] = set()
        self.counts: list[int] = []  # of `serving` after each change, since both served for the first time
        self.without_adapter: set[str] = set()  # counted as ready, and did not hold it then
        command = [PROGRAMS / "kubectl", "get", "pods", *WORKERS, "--watch", "--output-watch-events", "-o", "json"]
        self._kubectl = subprocess.Popen(command, env=environment, text=True, stdin=subprocess.DEVNULL,
                                         stdout=subprocess.PIPE)
        self._reader = threading.Thread(target=self._follow, daemon=True)
        self._reader.start()

    def stop(self) -> None:
        self._kubectl.terminate()
        self._kubectl.wait()
        self._reader.join()

    def _follow(self) -> None:
        for line in self._kubectl.stdout:
            event = json.loads(line)
            self._see(event["type"], event["object"])

    def _see(self, change: str, pod: dict) -> None:
        name = pod["metadata"]["name"]
        if change == "DELETED" or "deletionTimestamp" in pod["metadata"]:
            self.serving.discard(name)
        elif name not in self.serving and is_true(pod, "Ready"):
            if ADAPTER not in adapters_on(pod):
                self.without_adapter.add(name)
            self.serving.add(name)
        if self.counts or len(self.serving) == 2:
            self.counts.append(len(self.serving))
