"""`dynamod serve` or `dynamod up` with the mock engine, on real processes, and a bucket on loopback."""

import http.client
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

from disks import Disks
from histories import Setting
from sources import Source, find_copies

from fleet import BASE, Fault, Fleet
from harness import mock_fleet
from harness.folder_fleet import Files, FolderStore
from harness.paths import DYNAMOD, PROGRAMS
from harness.ports import free_port
from harness.up import WAIT_SECONDS

_WORKERS = "--selector=nvidia.com/dynamo-component-type=worker"
_GATEWAYS = "--selector=nvidia.com/dynamo-component-type=gateway"
_TRAINER_PORT = 8001


class Processes(Fleet):
    slack = float(os.environ.get("DYNAMOD_VERSIONS_SLACK", WAIT_SECONDS))
    idle_limit = 30

    def __init__(self, setting: Setting, directory: Path):
        super().__init__(setting, directory)
        self.home, self.data = directory / "home", directory / "home/data"
        self.port = free_port()
        self.gateway = "127.0.0.1", self.port
        self.arguments: dict[str, Source] = {}
        self.cleanup = ExitStack()
        self.store = self.cleanup.enter_context(FolderStore())
        self.variables = self.store.variables() | {"HF_HUB_OFFLINE": "1"}
        self.variables |= {"DYNAMOD_CACHE_SIZE": str(self.cache_bytes)} if self.cache_bytes else {}

    def start(self) -> None:
        for path in (self.home, self.directory / "loras/folder", self.directory / "loras/run"):
            path.mkdir(parents=True)
        self.store.put("folder/unused", {"README": b"An empty prefix would look like a lost folder."})
        (self.directory / "loras/folder/unused").mkdir()
        self.cleanup.callback(self._run, DYNAMOD, "down", f"--data-dir={self.data}")
        self._start()

    def close(self) -> None:
        self.cleanup.close()

    def _run(self, *words: object, stdin: str = "") -> subprocess.CompletedProcess[str]:
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.home), "KUBECONFIG": f"{self.data}/kubeconfig"}
        return subprocess.run(
            list(map(str, words)),
            env=environment | self.variables,
            cwd=self.directory,
            input=stdin,
            text=True,
            capture_output=True,
            timeout=5 * WAIT_SECONDS,
        )

    def _dynamod(self, *words: object) -> bool:
        self.note(shlex.join(["dynamod", *map(str, words)]))
        done = self._run(DYNAMOD, *words)
        if done.returncode != 0:
            for line in (done.stdout + done.stderr).splitlines()[-8:]:
                self.note(f"#   {line}")
        return done.returncode == 0

    def _change(self, *words: object) -> bool:
        return self._dynamod(*words, f"--timeout={3 if self.expects_delay else WAIT_SECONDS}s")

    def _kubectl(self, *words: object, stdin: str = "") -> str:
        done = self._run(PROGRAMS / "kubectl", *words, stdin=stdin)
        if done.returncode != 0:
            raise Fault(f"kubectl fails: {words} {done.stderr}")
        return done.stdout

    def _gateway_flags(self) -> list[str]:
        loras = self.directory / "loras"
        folders = ["--adapters-from=bucket/=s3://loras/folder/", f"--adapters-from=directory/={loras}/folder"]
        return [*folders, "--publish-from=s3://loras/run", f"--publish-from={loras}/run"]

    def _start(self) -> None:
        words = [f"--data-dir={self.data}", f"--port={self.port}", "--detach"]
        if self.setting.fleet == "serve":
            adapters = [f"{name}={self.directory}/loras/{source.path}" for name, source in self.arguments.items()]
            words = ["serve", BASE, *adapters, "--engine=mock", *words, *self._gateway_flags()]
            words += ["--idle-after=5s"] * (self.setting.idling == "idling")
            words += ["--watch"] * (self.setting.watching == "watched" and bool(adapters))
        else:
            image = {"pattern": "dynamod*", "entrypoint": [str(DYNAMOD)], "env": self.variables}
            (self.directory / "images.yaml").write_text(json.dumps({"images": [image]}))
            (self.directory / "graph.yaml").write_text(json.dumps(self._graph()))
            words = ["up", *words, "--image-map=images.yaml"] + ["-f", "graph.yaml"] * (not self.data.exists())
        # A model that has failed also makes `up` report a failure, so the requests must tell.
        if not self._dynamod(*words) and not self._own_processes():
            raise Fault(f"a start fails: {words[0]}")

    def _graph(self) -> dict[str, Any]:
        flags = [f"--base-model={BASE}", "--host-slots=16", "--max-lora-rank=16", "--mock-token-rate=400"]
        # The default volume is the machine's one cache, while a relative path lies in the pod's directory.
        flags += ["--cache-dir=adapters" if self.setting.caches == "own" else "--cache-dir=/dynamod/adapters"]
        probe = {"httpGet": {"path": "/health", "port": 9090}, "periodSeconds": 1, "failureThreshold": 600}
        main = {"name": "main", "image": "dynamod", "args": ["agent", "--engine=mock", *flags]}
        main |= {"volumeMounts": [{"name": "dynamod-adapters", "mountPath": "/dynamod/adapters"}]}
        pod = {
            "containers": [main | {"startupProbe": probe, "readinessProbe": probe}],
            "volumes": [{"name": "dynamod-adapters", "emptyDir": {}}],
        }
        return self.graph(pod, [*self._gateway_flags(), "--drain-delay=0s", f"--trainer-port={_TRAINER_PORT}"], "5s")

    def evidence(self) -> str:
        log = self.data / "dynamod.log"
        lines = log.read_text(errors="replace").splitlines() if log.exists() else []
        return "\n".join([*lines, self._run(PROGRAMS / "kubectl", "get", "dynamomodels", "-o", "yaml").stdout])

    def now(self) -> float:
        return time.monotonic()

    def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    def post(self, target: str, body: dict, headers: dict[str, str], count: int) -> list[tuple[int, str, str]]:
        is_trainer = target.endswith("_lora_adapter")

        def send(_: int) -> tuple[int, str, str]:
            host, port = self.gateway
            port = _TRAINER_PORT if is_trainer and self.setting.fleet == "up" else port
            # A request that takes too long counts as an error, and is repeated where it must succeed.
            connection = http.client.HTTPConnection(host, port, timeout=5 * WAIT_SECONDS if is_trainer else 10)
            try:
                answer = mock_fleet.post(connection, body, target, headers)
            except (OSError, http.client.HTTPException) as error:
                return 0, "", repr(error)
            return answer.status, answer.headers.get("x-dynamod-digest", ""), answer.body.decode()

        if self.setting.fleet == "up" and not self._is_gateway_open():
            addresses = self._kubectl("get", "pods", _GATEWAYS, "--output=jsonpath={.items[*].status.podIP}").split()
            self.gateway = (addresses[-1], 8000) if addresses else self.gateway
        with ThreadPoolExecutor(count) as pool:
            return list(pool.map(send, range(count)))

    def _is_gateway_open(self) -> bool:
        connection = http.client.HTTPConnection(*self.gateway, timeout=WAIT_SECONDS)
        with suppress(OSError, http.client.HTTPException), ExitStack() as stack:
            stack.callback(connection.close)
            connection.request("GET", "/v1/models")
            return connection.getresponse().status == 200
        return False

    def write(self, source: Source, files: Files) -> None:
        directory = self.directory / "loras" / source.path
        if source.is_in_bucket:
            self.store.put(source.path, files) if files else self.store.remove(source.path)
        elif not files:
            shutil.rmtree(directory, ignore_errors=True)
        else:
            directory.mkdir(parents=True, exist_ok=True)
            for name, data in files.items():
                (directory / name).write_bytes(data)

    def set_outage(self, is_down: bool) -> None:
        self.store.is_down = is_down

    def apply(self, manifest: dict[str, Any]) -> None:
        self.note(f"echo '{json.dumps(manifest)}' | kubectl apply -f -")
        self._kubectl("apply", "-f", "-", stdin=json.dumps(manifest))

    def add(self, name: str, source: Source, placement: str, follows: bool) -> bool:
        spec = self.manifest(name, source, placement, follows)["spec"]
        flags = [f"--base={BASE}", f"--placement={placement}"] + ["--replicas=1"] * (placement == "Replicas")
        flags += [f"--interval={spec['source']['interval']}"] if follows else []
        return self._change("add", name, self.uri(source), *flags)

    def set(self, name: str, source: Source) -> bool:
        return self._change("set", name, self.uri(source))

    def set_canary(self, name: str, source: Source) -> bool:
        return self._change("canary", "set", name, self.uri(source))

    def promote(self, name: str) -> bool:
        return self._change("canary", "promote", name)

    def abort(self, name: str) -> bool:
        return self._change("canary", "abort", name)

    def undo(self, name: str) -> bool:
        return self._change("rollout", "undo", name)

    def undo_target(self, name: str) -> str | None:
        plan = self._run(DYNAMOD, "rollout", "undo", name, "--dry-run")
        if plan.returncode != 0:
            return None
        number = re.search(r"revision (\d+)", plan.stdout)
        history = json.loads(self._run(DYNAMOD, "rollout", "history", name, "--output=json").stdout)["sources"]
        wanted = [one for one in history if number and one.get("revision") == int(number[1])]
        wanted = wanted or [one for one in history if one["state"] == "Current"]
        return wanted[0].get("digest", "") if wanted else ""

    def delete(self, name: str) -> bool:
        self.arguments.pop(name, None)
        return self._change("delete", name)

    def _pods(self) -> list[dict[str, Any]]:
        pods = json.loads(self._kubectl("get", "pods", _WORKERS, "--output=json"))["items"]
        return sorted(pods, key=lambda pod: pod["metadata"]["creationTimestamp"])

    def workers(self) -> dict[str, bool]:
        def is_ready(pod: dict[str, Any]) -> bool:
            conditions = {one["type"]: one["status"] for one in pod["status"].get("conditions", [])}
            return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]

        return {pod["metadata"]["name"]: is_ready(pod) for pod in self._pods()}

    def disks(self) -> Disks:
        """A worker's own cache is in the directory of its pod."""
        disks: Disks = {"shared": set()}
        if self.setting.caches == "own":
            disks = {
                str(path.parent): set() for path in self.data.glob("node/**/adapters") if (path / "holds").exists()
            }
        for path, version in find_copies(self.home).items():
            disks.setdefault(next((disk for disk in disks if path.is_relative_to(disk)), "shared"), set()).add(version)
        return disks

    def apply_graph(self) -> None:
        self.note(f"# apply the graph with {self.replicas} workers, edit {self.edits}")
        self._kubectl("apply", "-f", "-", stdin=json.dumps(self._graph()))

    def evict(self, pod: str, is_graceful: bool) -> None:
        self.note(f"kubectl delete pod {pod}")
        self._kubectl("delete", "pod", pod, "--wait=false", *[] if is_graceful else ["--grace-period=0", "--force"])

    def _own_processes(self) -> dict[int, bytes]:
        """Returns the command lines of the instance's processes, which all name its data directory or run in it."""
        found = {}
        for entry in Path("/proc").glob("[0-9]*"):
            with suppress(OSError):
                words = (entry / "cmdline").read_bytes()
                if bytes(self.data) in words + (entry / "environ").read_bytes() + bytes((entry / "cwd").readlink()):
                    found[int(entry.name)] = words
        return found

    def kill(self, what: str) -> None:
        self.note(f"# kill -9 the {what}")
        while processes := self._own_processes():
            agents = [pid for pid, words in processes.items() if b"\0agent\0" in words]
            for pid in processes if what == "machine" else agents:
                with suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            if what != "machine":
                return
        self._start()

    def restart(self, arguments: dict[str, Source]) -> None:
        self.arguments = arguments
        self._dynamod("down", f"--data-dir={self.data}")
        self._start()
