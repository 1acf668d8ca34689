"""A cluster in virtual time, in the program of tests/sim/versions."""

import base64
import json
import os
import subprocess
from pathlib import Path
from typing import Any

from disks import Disks
from histories import Setting
from sources import CONFIG, Source, find_copies

from fleet import BASE, Fault, Fleet
from harness.folder_fleet import WEIGHTS, Files
from harness.paths import REPOSITORY

PROGRAM = Path(os.environ.get("DYNAMOD_VERSIONS_SIM") or REPOSITORY / "build/dev/tests/sim/versions/versions_sim")
_MODELS = "dynamomodels"
_COMMAND_SECONDS, _DELAYED_COMMAND_SECONDS = 180, 40


class Simulation(Fleet):
    slack = 1.5
    idle_limit = 120

    def __init__(self, setting: Setting, directory: Path, seed: int):
        super().__init__(setting, directory)
        self.time = 0.0
        self.process = subprocess.Popen([PROGRAM], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        caches = {"caches": str(directory), "shared": setting.caches == "shared", "cacheBytes": self.cache_bytes}
        print(json.dumps({"seed": seed, **caches}), file=self.process.stdin)
        self._notes: list[str] = []

    def note(self, line: str) -> None:
        super().note(f"{line}  # at {self.time:.1f} s")
        self._notes.append(line)

    def _do(self, command: str, **members: object) -> Any:
        notes, self._notes = {"note": "\n".join(self._notes)} if self._notes else {}, []
        print(json.dumps({"do": command, **members, **notes}), file=self.process.stdin, flush=True)
        assert self.process.stdout
        if not (line := self.process.stdout.readline()):
            raise Fault(f"the simulation has crashed: status {self.process.wait()}")
        reply = json.loads(line)
        self.time = reply["now"] / 1000
        if reply["violations"] and command != "log":
            raise Fault(f"an invariant of the simulation is violated: {reply['violations'][0]}")
        return reply["result"]

    def start(self) -> None:
        self._do("write_file", key="folder/unused/README", base64="Lg==")
        self.apply_graph()
        while not any(status for status, _, _ in self.post("/v1/completions", {}, {}, 1)) and self.time < 60:
            self.sleep(1)

    def close(self) -> None:
        self.process.communicate()

    def evidence(self) -> str:
        if self.process.poll() is not None:
            return ""
        return "\n".join([*self._do("log"), *map(json.dumps, self._do("list", resource=_MODELS))])

    def now(self) -> float:
        return self.time

    def sleep(self, seconds: float) -> None:
        self._do("pass", milliseconds=round(seconds * 1000))

    def post(self, target: str, body: dict, headers: dict[str, str], count: int) -> list[tuple[int, str, str]]:
        answers = self._do("post", target=target, body=body, headers=headers, count=count)
        return [(one["status"], one.get("digest", ""), one["text"]) for one in answers]

    def write(self, source: Source, files: Files) -> None:
        for name, data in (files or {CONFIG: b"", WEIGHTS: b""}).items():
            self._do("write_file", key=f"{source.path}/{name}", base64=base64.b64encode(data).decode())

    def set_outage(self, is_down: bool) -> None:
        self._do("set_outage", down=is_down)

    def apply(self, manifest: dict[str, Any]) -> None:
        self.note(f"kubectl apply {manifest['metadata']['name']}")
        self._do("put", object=manifest | {"metadata": manifest["metadata"] | {"namespace": "prod"}})

    def _command(self, verb: str, name: str, source: Source | None = None) -> str | None:
        """Returns the command's last words if it has succeeded."""
        models = [one for one in self._do("list", resource=_MODELS) if one["spec"]["modelName"] == name]
        if not models:
            return None
        uri = self.uri(source) if source else ""
        seconds = _DELAYED_COMMAND_SECONDS if self.expects_delay else _COMMAND_SECONDS
        if verb != "plan":
            self.note(f"dynamod {verb} {name} {uri}")
        ended = self._do("command_model", verb=verb, name=models[0]["metadata"]["name"], uri=uri, seconds=seconds)
        if not ended["succeeded"] and verb != "plan":
            self.note(f"#   {ended['text'][:400]}")
        return ended["text"] if ended["succeeded"] else None

    def add(self, name: str, source: Source, placement: str, follows: bool) -> bool:
        model = self.manifest(name, source, placement, follows)
        check = {"dynamod.dev/retry": "1"} if placement == "OnDemand" else {}
        model["metadata"]["annotations"] = {"dynamod.dev/if-lost": "fail", **check}
        self.apply(model)
        return self._command("status", name) is not None

    def set(self, name: str, source: Source) -> bool:
        return self._command("set", name, source) is not None

    def set_canary(self, name: str, source: Source) -> bool:
        return self._command("canary", name, source) is not None

    def promote(self, name: str) -> bool:
        return self._command("promote", name) is not None

    def abort(self, name: str) -> bool:
        return self._command("abort", name) is not None

    def undo(self, name: str) -> bool:
        return self._command("undo", name) is not None

    def undo_target(self, name: str) -> str | None:
        return self._command("plan", name)

    def delete(self, name: str) -> bool:
        return self._command("delete", name) is not None

    def workers(self) -> dict[str, bool]:
        return {one["name"]: one["ready"] for one in self._do("list_workers")}

    def disks(self) -> Disks:
        caches = [one["cache"] for one in self._do("list_workers")]
        caches = caches if self.setting.caches == "own" else [str(self.directory)]
        return {cache: set(find_copies(Path(cache)).values()) for cache in caches}

    def apply_graph(self) -> None:
        main = {"name": "main", "image": "vllm/vllm-openai:v0.31.0"}
        main |= {"args": ["--model", BASE, "--max-cpu-loras", "16", "--max-loras", "8"]}
        pod: dict[str, Any] = {"containers": [main]}
        if self.setting.caches == "shared":
            pod["volumes"] = [{"name": "dynamod-adapters", "persistentVolumeClaim": {"claimName": "adapters"}}]
        flags = ["--adapters-from=bucket/=s3://loras/folder/", "--publish-from=s3://loras/run"]
        self.apply(self.graph(pod, flags, "40s"))

    def evict(self, pod: str, is_graceful: bool) -> None:
        self._do("harm_worker", name=pod, how="evict" if is_graceful else "lose")

    def kill(self, what: str) -> None:
        if what == "gateway":
            self._do("kill_gateway")
        for pod in [] if what == "gateway" else self.workers():
            self._do("harm_worker", name=pod, how=what)
        self.sleep(1)

    def restart(self, arguments: dict[str, Source]) -> None:
        self._do("kill_operator")
