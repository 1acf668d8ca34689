"""schemathesis on the OpenAPI documents that the server itself gives, of our kinds too.

Whatever a request looks like, it is answered in time, no answer is a 5xx, and the server lives on and stays small.
"""

import json
import os
import ssl
import subprocess
import urllib.request
from dataclasses import dataclass

from harness.environments import ensure_environment
from harness.paths import DYNAMOD, PROGRAMS
from harness.servers import CONFORMANCE, TOKEN, Server

from .result import Result

_FOLDER = CONFORMANCE / "openapi"
_ANSWER_SECONDS_MAX = 30
_RESIDENT_MIB_MAX = 400  # what thousands of random objects and their history may take
_METHODS = {"get", "put", "post", "patch", "delete"}


@dataclass(frozen=True)
class Suite:
    core: bool  # the core group alone, or all others
    CONTROLLERS: bool = False

    def prepare(self) -> None:
        _environment()

    def run(self, server: Server) -> Result:
        _apply_our_kinds(server)
        result = Result(0, 0)
        # Last of all the document with which other kinds can be deleted.
        for name, document in sorted(_documents(server).items(), key=lambda item: "apiextensions" in item[0]):
            if (name == "api/v1") == self.core:
                _try_document(server, name, document, result)
        if server.process:
            resident_mib, _ = server.process.usage()
            if resident_mib > _RESIDENT_MIB_MAX:
                result.failures.append(f"the server takes {resident_mib:.0f} MiB; {_RESIDENT_MIB_MAX} are enough")
        return result


def _environment():
    return ensure_environment("schemathesis", _FOLDER / "requirements.txt")


def _apply_our_kinds(server: Server) -> None:
    manifests = subprocess.run([DYNAMOD, "manifests"], check=True, capture_output=True).stdout
    subprocess.run([PROGRAMS / "kubectl", "apply", "--server-side", "--filename=-"], input=manifests, check=True,
                   stdout=subprocess.DEVNULL, env={**os.environ, "KUBECONFIG": str(server.kubeconfig)})


def _get(server: Server, path: str) -> bytes:
    request = urllib.request.Request(server.url + path, headers={"Authorization": f"Bearer {TOKEN}"})
    with urllib.request.urlopen(request, timeout=60, context=ssl._create_unverified_context()) as answer:
        return answer.read()


def _documents(server: Server) -> dict[str, dict]:
    """Those that have operations, by their names: "apis/apps/v1"."""
    paths = json.loads(_get(server, "/openapi/v3"))["paths"]
    documents = {name: json.loads(_get(server, place["serverRelativeURL"])) for name, place in paths.items()}
    return {name: document for name, document in documents.items() if _operations(document)}


def _operations(document: dict) -> int:
    return sum(len(_METHODS & set(path)) for path in document["paths"].values())


def _try_document(server: Server, name: str, document: dict, result: Result) -> None:
    stem = name.replace("/", "_")
    file, report, log = (server.folder / f"{stem}.{kind}" for kind in ("json", "report.json", "txt"))
    file.write_text(json.dumps(document))
    count = _operations(document)
    result.expected += count
    seconds = 10 + count
    command = [_environment() / "bin" / "schemathesis", "run", file, "--url", server.url, "--tls-verify", "false",
               "--header", f"Authorization: Bearer {TOKEN}", "--checks", "not_a_server_error", "--phases", "coverage,fuzzing",
               "--max-examples", "10", "--max-time", seconds, "--request-timeout", _ANSWER_SECONDS_MAX, "--seed", "1",
               "--continue-on-failure", "--warnings", "off", "--report", "json", "--report-json-path", report]
    environment = {**os.environ, "PYTHONPATH": str(_FOLDER), "SCHEMATHESIS_HOOKS": "watches_end"}
    with log.open("w") as output:
        subprocess.run([str(word) for word in command], cwd=server.folder, env=environment, stdout=output,
                       stderr=subprocess.STDOUT, timeout=600 + 10 * seconds)
    if not report.exists():
        result.failures.append(f"{name}: no report: see {log}")
        return
    found = json.loads(report.read_text())
    wrong = found["failures"] + found["errors"]
    result.failures += [f"{name}: {json.dumps(each)[:600]}" for each in wrong]
    result.passed += count - min(count, len(wrong))


CORE = Suite(core=True)
GROUPS = Suite(core=False)
