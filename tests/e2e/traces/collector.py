"""An OpenTelemetry collector on loopback, and the spans that it has written."""

import hashlib
import json
import socket
from dataclasses import dataclass
from pathlib import Path

from harness import programs
from harness.paths import CACHE, HARNESS
from harness.ports import free_port
from harness.process import Process
from harness.up import WAIT_SECONDS

_MODULE = HARNESS / "build" / "collector"
_PINS = hashlib.sha256((_MODULE / "go.mod").read_bytes()).hexdigest()[:12]
_PROGRAM = CACHE / "tools" / f"collector-{_PINS}"


def build():
    if not _PROGRAM.exists():
        programs.build_module(_MODULE, ".", _PROGRAM)


@dataclass
class Span:
    service: str
    fields: dict

    def __getitem__(self, key):
        [value] = (each["value"] for each in self.fields["attributes"] if each["key"] == key)
        return next(iter(value.values()))

    def label(self):
        return self.fields["name"] + (" (failed)" if self.fields.get("status", {}).get("code") == 2 else "")


class Collector:
    def __init__(self, directory: Path):
        self.http_port, self.grpc_port = free_port(), free_port()
        self.url = f"http://127.0.0.1:{self.http_port}"
        self.file = directory / "spans.json"
        ports = {"http": self.http_port, "grpc": self.grpc_port}
        self._config = {
            "receivers": {
                "otlp": {"protocols": {name: {"endpoint": f"127.0.0.1:{port}"} for name, port in ports.items()}}
            },
            "exporters": {"file": {"path": str(self.file), "flush_interval": "100ms"}},
            "service": {
                "pipelines": {"traces": {"receivers": ["otlp"], "exporters": ["file"]}},
                "telemetry": {"metrics": {"level": "none"}},
            },
        }
        self.start()

    def start(self) -> None:
        """Also after its process has ended. It then forgets the earlier spans."""
        command = [_PROGRAM, f"--config=yaml:{json.dumps(self._config)}"]
        self.process = Process("collector", command, self.file.with_name("collector.log"))
        self.process.wait_until(self._listens, WAIT_SECONDS, "its port")

    def spans(self, trace_id: str) -> list[Span]:
        """In the order of their starts."""
        found = []
        for line in self.file.read_text().split("\n")[:-1]:
            for resource in json.loads(line)["resourceSpans"]:
                service = Span("", resource["resource"])["service.name"]
                found += [Span(service, span) for scope in resource["scopeSpans"] for span in scope["spans"]]
        own = [span for span in found if span.fields["traceId"] == trace_id]
        return sorted(own, key=lambda span: int(span.fields["startTimeUnixNano"]))

    def tree(self, trace_id: str, parent: str = "", depth: int = 0) -> str:
        """One indented line for each span that hangs below the root."""
        return "".join(
            f"{'  ' * depth}{span.label()}\n" + self.tree(trace_id, span.fields["spanId"], depth + 1)
            for span in self.spans(trace_id)
            if span.fields.get("parentSpanId", "") == parent
        )

    def wait_for(self, trace_id: str, names: set[str]) -> None:
        def have_come():
            return all(f" {name}\n" in self.tree(trace_id) for name in names)

        self.process.wait_until(have_come, WAIT_SECONDS, f"the spans {names}")

    def _listens(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.http_port)) == 0
