"""One graph on `dynamod up`, with its store, and what a user can do to it."""

import base64
import http.client
import json
import math
import shlex
import subprocess
import sys
import threading
import time
from contextlib import suppress

import yaml

import manifests
from harness import debian, releases, workers
from harness.base_models import base_model
from harness.kube import ApiError, Kube
from harness.paths import CACHE, DYNAMOD, REPOSITORY, STAND_INS
from harness.process import Process
from harness.up import Up
from pods import Pod
from record import Command, Status
from table import PLAIN, Base, Engine, Entry
from versions import TINY

WAIT_SECONDS = 240
NOTED_WAIT_SECONDS = 10
COMMAND_SECONDS = 60
POLL_SECONDS = 0.4
CACHE_BYTES = 8 << 20  # A soak fills it early, but not with the versions that engines hold at one time.
_NAMESPACE = "namespaces/dynamo-system"
NATS = CACHE / "nats-debian"


def install(shape):
    """Call it before the fleet loses its network."""
    if shape.is_dynamo:
        workers.ensure_environment(shape.engine)
    if manifests.needs_nats(shape):
        debian.unpack(NATS, "nats-server")
    if shape.entry in (Entry.OLD_GATEWAY, Entry.OLD_AGENTS):
        releases.ensure(releases.PREVIOUS)


class Fleet(Up):
    """A context manager. It must be alone in its PID namespace."""

    def __init__(self, directory, record, versions, token_seconds):
        super().__init__(directory)
        self.record, self.shape, self.versions, self.token_seconds = record, record.shape, versions, token_seconds
        self.graph = manifests.graph(self.shape, versions.run_directory, token_seconds)
        self.nats = None
        self.backlog_seconds = 0  # An event has queued this much work, which any request may have to wait for.
        self.is_idle = False  # No worker is expected to run.
        self.woken_at = 0  # Idle workers were ready again then. It is infinite while they wake.
        self._pods = []
        self._api = None

    def set_up(self):
        if manifests.needs_nats(self.shape):
            self.nats = Process("nats", [NATS / "usr/sbin/nats-server", "--addr=127.0.0.1"], self.folder / "nats.log")
        (self.folder / "images.yaml").write_text(json.dumps({"images": self._images()}))
        self.start("--image-map=images.yaml", f"--gpus={manifests.gpus_of(self.shape)}")
        self.wait_printed("Ctrl-C stops everything")
        config = yaml.safe_load(self.kubeconfig.read_text())
        cluster, authority = config["clusters"][0]["cluster"], self.folder / "ca.crt"
        authority.write_bytes(base64.b64decode(cluster["certificate-authority-data"]))
        self._api = Kube(cluster["server"], authority, token=config["users"][0]["user"]["token"])
        threading.Thread(target=self._follow_pods, daemon=True).start()
        keys = json.dumps(manifests.keys_file(self.versions.run_directory))
        self.kubectl("create", "secret", "generic", "keys", f"--from-literal=keys={keys}")

    def create_graph(self):
        if self.shape.base == Base.MANAGED:
            self.apply(base_model("weights", manifests.BASE, self.versions.upload_base()))
        self.roll_out()

    def roll_out(self):
        """Applies `graph`, and waits for its pods."""
        self.apply(self.graph)
        self.wait_for_pods()

    def wait_for_pods(self):
        def is_rolled_out():
            running = [one for one in self.graph["spec"]["components"] if not (self.is_idle and "modelRef" in one)]
            wanted = sum(one["replicas"] for one in running) + manifests.gateways_of(self.shape)
            if len(self._pods) != wanted or not all(pod.serves for pod in self._pods):
                return False
            graph = self.stored_graph()
            status = graph.get("status", {})
            return (
                status.get("observedGeneration") == graph["metadata"]["generation"] and status["state"] == "successful"
            )

        assert self.wait("the graph is rolled out", is_rolled_out), self.kubectl("get", "pods")

    def stored_graph(self):
        return self._api.get(f"/apis/nvidia.com/v1beta1/{_NAMESPACE}/dynamographdeployments/fleet")

    def condition(self, kind):
        """Returns the status and the reason of the graph's condition, or None."""
        conditions = self.stored_graph()["status"]["conditions"]
        return next(((one["status"], one["reason"]) for one in conditions if one["type"] == kind), None)

    def seconds_without_workers(self, since):
        """Returns how long a request has had to wait for idle workers to start."""
        return max(0, min(self.woken_at, self.record.now()) - since)

    def wait(self, what, condition, seconds=WAIT_SECONDS):
        deadline = time.monotonic() + seconds
        while not (is_met := condition()) and time.monotonic() < deadline:
            time.sleep(POLL_SECONDS)
        if (waited := time.monotonic() + seconds - deadline) > NOTED_WAIT_SECONDS:
            self.record.note(f"it took {waited:.0f} s until {what}")
        return self.record.expect(is_met, f"{what} within {seconds} s")

    def pods(self, *kinds):
        return [pod for pod in self._pods if pod.kind in kinds or not kinds]

    def workers(self):
        return self.pods(*manifests.roles_of(self.shape))

    def endpoints(self):
        """Returns the addresses that the Service of the entry point would have."""
        kind = "gateway" if self.shape.has_gateway else "frontend" if self.shape.is_dynamo else "worker"
        port = 30000 if (kind, self.shape.engine) == ("worker", Engine.SGLANG) else 8000
        return [(pod.address, port) for pod in self.pods(kind) if pod.serves]

    def start(self, *arguments):
        """Other fleets' pods must not starve the control plane. Only root may raise the priority of its session."""
        super().start(*arguments)
        with suppress(OSError), open(f"/proc/{self.process.pid}/autogroup", "w") as session:
            session.write("-10")

    def plugin(self, *words, should_succeed=True, seconds=COMMAND_SECONDS):
        """Runs and records a command of `kubectl dynamo`. Returns whether it has succeeded."""
        began = self.record.now()
        exit_code, output = self._run_plugin([*words, f"--timeout={seconds}s"], seconds + COMMAND_SECONDS)
        self.record.commands.append(
            Command(began, self.record.now(), " ".join(words), exit_code, output, should_succeed)
        )
        return exit_code == 0

    def status(self):
        """Runs and records `status`."""
        began = self.record.now()
        exit_code, output = self._run_plugin(["status", "-o", "json"], COMMAND_SECONDS)
        if exit_code != 0:
            self.record.commands.append(Command(began, self.record.now(), "status", exit_code, output))
            return
        view = json.loads(output)
        objects = {model["modelName"]: model["name"] for model in view["models"]}
        ready = frozenset(model["modelName"] for model in view["models"] if model["health"] == "Ready")
        self.record.statuses.append(Status(began, self.record.now(), view["attention"], objects, ready))

    def _run_plugin(self, words, seconds):
        command = [DYNAMOD, "kubectl", *words]
        try:
            done = subprocess.run(
                command, env=self.environment(), text=True, capture_output=True, timeout=seconds, start_new_session=True
            )
        except subprocess.TimeoutExpired:
            return None, ""
        return done.returncode, done.stderr if done.returncode else done.stdout

    def _follow_pods(self):
        """While the API server is down, the last list stays, as a Service's endpoints do."""
        while True:
            with suppress(OSError, http.client.HTTPException, ApiError):
                listed = self._api.get(f"/api/v1/{_NAMESPACE}/pods", labelSelector=manifests.TYPE_LABEL)
                pods = list(map(Pod.of, listed["items"]))
                for change in set(map(str, pods)) - set(map(str, self._pods)):
                    self.record.note(change)
                for name in {pod.name for pod in self._pods} - {pod.name for pod in pods if not pod.is_deleted}:
                    self.record.deletions.setdefault(name, self.record.now())
                for start in {f"{pod.name}/{pod.restarts}" for pod in pods if pod.is_ready}:
                    self.record.starts.setdefault(start, self.record.now())
                self._pods = pods
                serving = {pod.kind for pod in pods if pod.serves}
                if self.woken_at == math.inf and serving.issuperset(manifests.roles_of(self.shape)):
                    self.woken_at = self.record.now()
            time.sleep(POLL_SECONDS)

    def _images(self):
        variables = {
            "PYTHONPATH": f"{STAND_INS}:{REPOSITORY}/examples/dynamo/engine",
            "PYTHONPYCACHEPREFIX": str(REPOSITORY / "build/soak/pycache"),
            "DYNAMOD_TINY_MODEL": str(TINY / "model"),
            "DYNAMOD_CACHE_SIZE": str(CACHE_BYTES),
            "TEST_DIRECTORY": str(self.folder),
            "NO_COLOR": "1",
            # Each adapter's router logs every change of discovery, which can starve a frontend on two cores.
            "DYN_LOG": "info,dynamo_runtime::discovery=warn",
            "DYN_RUNTIME_NUM_WORKER_THREADS": "8",  # A frontend would otherwise have one for each core.
            "DYN_LORA_PATH": "adapters",
            "AWS_ENDPOINT": self.versions.store.url,
            "AWS_ALLOW_HTTP": "true",
            **self.versions.store.variables(),
        }
        if self.nats:
            variables |= {"DYN_EVENT_PLANE": "nats", "NATS_SERVER": "nats://127.0.0.1:4222"}
        if self.shape.engine in PLAIN:
            engine = {"entrypoint": [sys.executable, f"{STAND_INS}/batching_engine.py", self.shape.engine]}
        else:
            engine = {"virtualenv": str(workers.ensure_environment(self.shape.engine))}
        old_part = {Entry.OLD_GATEWAY: "gateway", Entry.OLD_AGENTS: "agent"}.get(self.shape.entry, "none")
        old, new = (shlex.quote(str(path)) for path in (releases.program_of(releases.PREVIOUS), DYNAMOD))
        choice = f'if [ "$1" = {old_part} ]; then exec {old} "$@"; else exec {new} "$@"; fi'
        return [
            {"pattern": "dynamod*", "entrypoint": ["sh", "-c", choice, "sh"], "env": variables},
            {"pattern": "*", "env": variables | {"HF_HUB_OFFLINE": "1"}, **engine},
        ]
