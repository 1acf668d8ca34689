"""What the player needs of a running dynamod, and the objects that real and simulated fleets both use."""

import abc
import json
import re
from pathlib import Path
from typing import Any

from disks import Disks
from expectations import ERROR, INTERVAL, MISSING
from histories import MODELS_MAX, Setting
from sources import VERSION_BYTES, Source

from harness.folder_fleet import Files
from harness.up import lora

BASE = "acme/base"
# A cache has room for this many versions.
_ROOM = {"ample": 0, "small": 2 * MODELS_MAX + 2, "full": 3}


class Fault(Exception):
    """The text before the first colon is the kind of fault, which shortening a history preserves."""


class Fleet(abc.ABC):
    """Methods that return a bool stand for a command, wait as it does, and say whether it has succeeded."""

    # An effect may show this many seconds late. Only the simulation can be strict about that.
    slack: float
    idle_limit: float  # Workers that may idle have stopped after this many seconds without a request.

    def __init__(self, setting: Setting, directory: Path):
        self.setting, self.directory = setting, directory
        self.cache_bytes = _ROOM[setting.room] * VERSION_BYTES
        self.replicas = 1 if setting.fleet == "serve" else 2
        self.edits = 0
        self.expects_delay = False  # The next command may be unable to finish, so it should give up soon.
        self.transcript: list[str] = []
        self._refusals: dict[str, str] = {}  # The transcript does not repeat a model's last one.

    def uri(self, source: Source) -> str:
        return f"s3://loras/{source.path}" if source.is_in_bucket else f"file://{self.directory}/loras/{source.path}"

    def manifest(self, name: str, source: Source, placement: str, follows: bool = False) -> dict[str, Any]:
        policy = {"policy": placement} | ({"replicas": 1} if placement == "Replicas" else {})
        model = lora(name, BASE, self.uri(source), placement=policy)
        model["spec"]["source"] |= {"interval": f"{INTERVAL}s"} if follows else {}
        return model

    def graph(self, pod: dict[str, Any], gateway_flags: list[str], idle_after: str) -> dict[str, Any]:
        expiry = ["--publish-expiry=24h"] if self.setting.caches == "own" else []
        annotations = {
            "dynamod.dev/gateway": "true",
            "dynamod.dev/gateway-replicas": "1",
            "dynamod.dev/gateway-args": json.dumps([*gateway_flags, *expiry]),
        } | ({"dynamod.dev/idle-after": idle_after} if self.setting.idling == "idling" else {})
        pod["containers"][0]["env"] = [{"name": "EDITS", "value": str(self.edits)}]
        worker = {"name": "worker", "type": "worker", "replicas": self.replicas, "modelRef": {"name": BASE}}
        return {
            "apiVersion": "nvidia.com/v1beta1",
            "kind": "DynamoGraphDeployment",
            "metadata": {"name": "fleet", "annotations": annotations},
            "spec": {"components": [worker | {"podTemplate": {"spec": pod}}]},
        }

    def ask(self, name: str, version: str) -> set[str]:
        """Sends several requests at once. Returns the digests that have answered, MISSING or ERROR."""
        body = {"model": name, "prompt": "Hi", "max_tokens": 16}
        outcomes = set()
        for status, header, text in self.post(
            "/v1/completions", body, {"x-dynamod-version": version}, 3 * self.replicas
        ):
            if status != 200:
                outcomes.add(MISSING if status == 404 else ERROR)
                if self._refusals.get(name) != text:
                    self.note(f"# {name} gets {status}: {text.strip()[:400]}")
                self._refusals[name] = text
            elif re.findall("sha256:[0-9a-f]{64}", text) != [header]:
                raise Fault(f"an answer's header names other weights than its text: {header} {text}")
            else:
                outcomes.add(header)
                self._refusals.pop(name, None)
        return outcomes

    def publish(self, name: str, source: Source) -> bool:
        return self._call_as_trainer("load", {"lora_name": name, "lora_path": self.uri(source)})

    def unload(self, name: str) -> bool:
        return self._call_as_trainer("unload", {"lora_name": name})

    def _call_as_trainer(self, verb: str, body: dict[str, str]) -> bool:
        self.note(f"curl $GATEWAY/v1/{verb}_lora_adapter -d '{json.dumps(body)}'")
        [(status, _, text)] = self.post(f"/v1/{verb}_lora_adapter", body, {}, 1)
        self.note(f"# {status} {text.strip()[:400]}")
        return status == 200

    def note(self, line: str) -> None:
        self.transcript.append(line)

    @abc.abstractmethod
    def start(self) -> None: ...

    @abc.abstractmethod
    def close(self) -> None: ...

    @abc.abstractmethod
    def evidence(self) -> str:
        """Returns the end of the logs, and the models' objects."""

    @abc.abstractmethod
    def now(self) -> float: ...

    @abc.abstractmethod
    def sleep(self, seconds: float) -> None: ...

    @abc.abstractmethod
    def post(self, target: str, body: dict, headers: dict[str, str], count: int) -> list[tuple[int, str, str]]:
        """Returns the status, the digest header and the text of each answer. The status is 0 if none came."""

    @abc.abstractmethod
    def write(self, source: Source, files: Files) -> None:
        """Overwrites these files. Without any, it removes the directory."""

    @abc.abstractmethod
    def set_outage(self, is_down: bool) -> None: ...

    @abc.abstractmethod
    def apply(self, manifest: dict[str, Any]) -> None:
        """Works like `kubectl apply`, which does not wait."""

    @abc.abstractmethod
    def add(self, name: str, source: Source, placement: str, follows: bool) -> bool: ...

    @abc.abstractmethod
    def set(self, name: str, source: Source) -> bool: ...

    @abc.abstractmethod
    def set_canary(self, name: str, source: Source) -> bool: ...

    @abc.abstractmethod
    def promote(self, name: str) -> bool: ...

    @abc.abstractmethod
    def abort(self, name: str) -> bool: ...

    @abc.abstractmethod
    def undo(self, name: str) -> bool: ...

    @abc.abstractmethod
    def undo_target(self, name: str) -> str | None:
        """Returns the digest to which `rollout undo` would go, or None if it would refuse."""

    @abc.abstractmethod
    def delete(self, name: str) -> bool: ...

    @abc.abstractmethod
    def workers(self) -> dict[str, bool]:
        """Says for each worker's pod whether it is ready, the oldest one first."""

    @abc.abstractmethod
    def disks(self) -> Disks: ...

    @abc.abstractmethod
    def apply_graph(self) -> None:
        """Applies `replicas` and `edits`."""

    @abc.abstractmethod
    def evict(self, pod: str, is_graceful: bool) -> None: ...

    @abc.abstractmethod
    def kill(self, what: str) -> None:
        """Sends SIGKILL to an "agent", a "worker", the "gateway" or the whole "machine", and starts that again."""

    @abc.abstractmethod
    def restart(self, arguments: dict[str, Source]) -> None:
        """Restarts the operator, and on one machine everything else. Only `serve` has arguments."""
