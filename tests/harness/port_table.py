"""The table of ports in docs/security.md, and what processes really listen on and admit."""

import http.client
import json
import os
import re
import socket
import ssl
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from types import MappingProxyType

from .paths import REPOSITORY
from .up import WAIT_SECONDS

STRANGER, CLIENT, POD, GATEWAY, OPERATOR = "a stranger", "a client", "another pod", "a gateway", "the operator"
_LISTENING = "0A"
_LOAD_ROUTES = "/v1/loras", "/v1/load_lora_adapter", "/load_lora_adapter"


@dataclass(frozen=True)
class Row:
    part: str
    port: str  # It is a number, or "any" for every port that no other row of the part has.
    is_on_loopback: bool
    has_http: bool
    may_ask: str
    may_load: str


@dataclass(frozen=True)
class Listener:
    part: str
    host: str
    port: int


@dataclass(frozen=True)
class Probe:
    """What the callers send. `credentials` has the headers of each caller."""

    model: str
    adapter: str  # This is a URI that the workers can load.
    credentials: Mapping[str, Mapping[str, str]]
    has_keys: bool = True  # Otherwise every caller is a client.


def rows_of(shape: str) -> list[Row]:
    """Returns the rows of the shape, which is a value of the table's first column."""
    section = (REPOSITORY / "docs/security.md").read_text().partition("\n## Who reaches each port\n")[2]
    lines = re.findall(r"^\| (.*) \|$", section.partition("\n## ")[0], re.MULTILINE)[1:]
    rows, current = [], ""
    for line in lines:
        first, part, port, may_ask, may_load = (cell.strip(" `") for cell in line.split("|"))
        current = first or current
        if current == shape:
            number = port.split()[0].rstrip(",")
            rows.append(Row(part, number, "loopback" in port, "without HTTP" not in port, may_ask, may_load))
    assert rows, f"the table has no shape {shape!r}"
    return rows


def credentials(
    kubectl: Callable[..., str], namespace: str, gateway: str, key: str, operator_namespace: str = "dynamo-system"
) -> dict[str, dict[str, str]]:
    """Returns the headers of each caller, for workers in `namespace`. `gateway` is an account, or "" for none."""

    def token(account: str, place: str = namespace) -> dict[str, str]:
        text = kubectl("create", "token", account, "-n", place, f"--audience=dynamod.dev/agent/{namespace}")
        return {"x-dynamod-token": text.strip()}

    client = {"Authorization": f"Bearer {key}"}
    return {
        STRANGER: {},
        CLIENT: client,
        POD: token("default"),
        **({GATEWAY: token(gateway) | client} if gateway else {}),  # It passes a client's key on.
        OPERATOR: token("dynamo-operator", operator_namespace),
    }


def processes_of(pods: Iterable[str]) -> list[int]:
    variables = {f"HOSTNAME={pod}".encode() for pod in pods}
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            if variables & set((process / "environ").read_bytes().split(b"\0")):
                found.append(int(process.name))
    return found


def listeners_of(pids: Iterable[int]) -> set[Listener]:
    found = set()
    for pid in pids:
        with suppress(FileNotFoundError, ProcessLookupError):  # A probe's process may end meanwhile.
            found |= {Listener(_part_of(pid), host, port) for host, port in _addresses_of(pid)}
    return found


def check(
    shape: str,
    listeners: set[Listener],
    probe: Probe,
    usual_ports: Mapping[int, int] = MappingProxyType({}),
    pod_addresses: Mapping[str, str] | None = None,
    without: str = "",
) -> None:
    """Compares the listeners with the shape's rows, except those of the part `without`.

    `usual_ports` has the table's number for each port that a flag has changed.

    On one machine, a pod's loopback is its address, so ports on loopback are only counted. On a cluster,
    `pod_addresses` has the address of each part's pod, at which those ports must be closed.
    """
    rows, seen = [row for row in rows_of(shape) if row.part != without], set()
    for listener in listeners:
        own = {row.port: row for row in rows if row.part == listener.part}
        row = own.get(str(usual_ports.get(listener.port, listener.port)), own.get("any"))
        assert row, f"the table of {shape} does not know {listener}"
        seen.add(row)
        if (row.is_on_loopback and not pod_addresses) or row.may_load == "anyone" or not row.has_http:
            continue
        host = pod_addresses[listener.part] if pod_addresses else listener.host
        found = _admitted(host, listener.port, probe)
        expected = ("", "") if row.is_on_loopback else (row.may_ask, row.may_load)
        assert found == tuple(_callers_in(cell, probe) for cell in expected), f"{shape}: {listener}: {found}"
    unseen = {row for row in rows if row.port != "any"} - seen
    assert not unseen, f"nothing listens for {unseen}"


def _callers_in(cell: str, probe: Probe) -> set[str]:
    is_open = cell == "anyone" or (cell == CLIENT and not probe.has_keys)
    callers = {CLIENT, GATEWAY} if cell == CLIENT else {cell}
    return {caller for caller in probe.credentials if is_open or caller in callers}


def _admitted(host: str, port: int, probe: Probe) -> tuple[set[str], set[str]]:
    """Returns the callers that get an answer from the model, and those that can load an adapter."""
    question = {"model": probe.model, "messages": [{"role": "user", "content": "Hello"}], "max_tokens": 1}
    askers, loaders = set(), set()
    for number, (caller, headers) in enumerate(probe.credentials.items()):
        if "choices" in _post(host, port, "/v1/chat/completions", question, headers):
            askers.add(caller)
        name = f"probe-{port}-{number}"
        load = {"lora_name": name, "source": {"uri": probe.adapter}, "lora_path": probe.adapter.removeprefix("file://")}
        if any(name in _post(host, port, route, load, headers) for route in _LOAD_ROUTES):
            loaders.add(caller)
    return askers, loaders


def _post(host: str, port: int, path: str, body: object, headers: Mapping[str, str]) -> str:
    """Returns the body of a successful answer, with or without TLS, and otherwise ""."""
    trusting = ssl.create_default_context()
    trusting.check_hostname, trusting.verify_mode = False, ssl.CERT_NONE
    plain = http.client.HTTPConnection(host, port, timeout=WAIT_SECONDS)
    secure = http.client.HTTPSConnection(host, port, timeout=WAIT_SECONDS, context=trusting)
    for connection in (plain, secure):
        with suppress(ConnectionError, ssl.SSLError, http.client.HTTPException):
            connection.request("POST", path, json.dumps(body), {"Content-Type": "application/json", **headers})
            with connection.getresponse() as answer:
                text = answer.read().decode()
                if "HTTPS" not in text:
                    return text if answer.status == 200 and '"error"' not in text else ""
        connection.close()
    return ""


def _part_of(pid: int) -> str:
    words = Path(f"/proc/{pid}/cmdline").read_text().split("\0")
    if words[1] in {"up", "serve", "demo"} and Path(words[0]).name == "dynamod":
        return "dynamod itself"
    if {"mock-frontend", "dynamo.frontend"} & set(words):
        return "frontend"
    # The stand-in for Dynamo's worker is an agent that admits anyone.
    return words[1] if words[1] in {"agent", "gateway"} and "--agent-auth=false" not in words else "engine"


def _addresses_of(pid: int) -> list[tuple[str, int]]:
    sockets = set()
    for descriptor in Path(f"/proc/{pid}/fd").iterdir():
        with suppress(FileNotFoundError):
            sockets.add(os.readlink(descriptor))
    found = []
    for table, family in (("tcp", socket.AF_INET), ("tcp6", socket.AF_INET6)):
        for line in Path(f"/proc/{pid}/net/{table}").read_text().splitlines()[1:]:
            _, local, _, state, *_, inode = line.split()[:10]
            if state == _LISTENING and f"socket:[{inode}]" in sockets:
                digits, port = local.split(":")
                packed = b"".join(bytes.fromhex(word)[::-1] for word in re.findall(".{8}", digits))
                found.append((socket.inet_ntop(family, packed), int(port, 16)))
    return found
