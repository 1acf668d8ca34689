"""A model with its own credentials, through a real operator, gateway and agent, from a web server with a private CA."""

import functools
import json
import shlex
import ssl
import threading
import time
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer

import pytest

from conftest import EXAMPLES, WORKERS, eventually
from gateway_test import WAIT, Service
from harness.certificates import Authority
from harness.paths import DYNAMOD

BASE = "org/base"
SECRET_CACHE_SECONDS = 2
FIRST_TOKEN, SECOND_TOKEN = "first-bearer-token", "second-bearer-token"


class Handler(SimpleHTTPRequestHandler):
    def do_GET(self):
        self.server.seen.append(self.headers["Authorization"])
        if self.headers["Authorization"] == f"Bearer {self.server.token}":
            super().do_GET()
        else:
            self.send_error(403)

    def log_message(self, *_):
        pass


@pytest.fixture
def source(tmp_path):
    """Serves examples/adapters to the bearer of `token`, and records each Authorization header."""
    authority = Authority(tmp_path / "ca")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.server("source", ["IP:127.0.0.1"]))
    with ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Handler, directory=EXAMPLES / "adapters")) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        server.token, server.seen, server.ca = FIRST_TOKEN, [], authority.certificate
        server.uri = f"https://127.0.0.1:{server.server_port}/hello"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


def graph() -> dict:
    arguments = ["agent", "--engine=mock", f"--base-model={BASE}", "--cache-dir=adapters", "--versioned-names"]
    probe = {"httpGet": {"path": "/health", "port": 9090}, "periodSeconds": 1, "failureThreshold": 600}
    main = {"name": "main", "image": "dynamod", "args": arguments, "startupProbe": probe, "readinessProbe": probe}
    worker = {"name": "Worker", "type": "worker", "modelRef": {"name": BASE}}
    return {
        "apiVersion": "nvidia.com/v1beta1",
        "kind": "DynamoGraphDeployment",
        "metadata": {"name": "fleet", "annotations": {"dynamod.dev/gateway": "true"}},
        "spec": {"components": [worker | {"podTemplate": {"spec": {"containers": [main]}}}]},
    }


def declare(machine, name: str, source: dict, policy: str = "All") -> None:
    spec = {"modelName": name, "baseModelName": BASE, "modelType": "lora", "source": source}
    model = {"apiVersion": "nvidia.com/v1alpha1", "kind": "DynamoModel", "metadata": {"name": name}}
    path = machine.folder / f"{name}.json"
    path.write_text(json.dumps(model | {"spec": spec | {"placement": {"policy": policy}}}))
    machine.kubectl("apply", "-f", path)


def endpoint_with(machine, name: str, text: str) -> str:
    """Returns the reason and message of the model's endpoint once they have `text`, and retries failed loads."""
    found, next_retry = "", time.monotonic() + SECRET_CACHE_SECONDS

    def has_text() -> bool:
        nonlocal found, next_retry
        for endpoint in machine.get("dynamomodel", name).get("status", {}).get("endpoints", []):
            found = f"{endpoint.get('reason')}: {endpoint.get('message', '')}"
        if text not in found and found.startswith("SourceDenied") and time.monotonic() > next_retry:
            machine.kubectl("annotate", "--overwrite", "dynamomodel", name, f"dynamod.dev/retry={next_retry}")
            next_retry = time.monotonic() + SECRET_CACHE_SECONDS
        return text in found

    eventually(has_text, f"an endpoint with {text!r}")
    return found


def check_canary(machine, service: Service, source: dict) -> None:
    stable = service.chat("kept")[0]
    patch = json.dumps({"spec": {"canary": {"source": source, "weight": 100}}})
    machine.kubectl("patch", "dynamomodel", "kept", "--type=merge", "-p", patch)
    machine.kubectl("wait", "--for=condition=CanaryReady", WAIT, "dynamomodel/kept")
    canary = machine.get("dynamomodel", "kept")["status"]["canary"]
    assert canary["accepted"]["secretName"] == "team"
    assert canary["digest"] not in stable
    eventually(lambda: canary["digest"] in service.chat("kept")[0], "the canary's answer")


def test_a_model_reads_its_source_with_its_own_secret(machine, source):
    (machine.folder / "graph.json").write_text(json.dumps(graph()))
    images = {"images": [{"pattern": "dynamod*", "entrypoint": [str(DYNAMOD)]}]}
    (machine.folder / "images.yaml").write_text(json.dumps(images))
    machine.start("--image-map=images.yaml", "-f", "graph.json")
    eventually(lambda: "Ctrl-C stops everything" in machine.printed(), "everything ready")
    keys = [f"--from-literal=bearerToken={FIRST_TOKEN}\n", f"--from-file=ca.crt={source.ca}"]
    machine.kubectl("create", "secret", "generic", "team", *keys)
    with_secret = {"uri": source.uri, "secretRef": {"name": "team"}}
    declare(machine, "kept", with_secret)

    # The message's own commands grant access, and the Secret must still opt in.
    commands = endpoint_with(machine, "kept", "create rolebinding").split("run: ")[1]
    for command in commands.split("; "):
        machine.kubectl(*shlex.split(command)[1:])
    endpoint_with(machine, "kept", "lacks the label")
    assert source.seen == []
    machine.kubectl("label", "secret", "team", "dynamod.dev/source-credentials=true")
    endpoint_with(machine, "kept", "which servers may get it")
    assert source.seen == []
    machine.kubectl("annotate", "secret", "team", f"dynamod.dev/allowed-sources={source.uri.rpartition('/')[0]}/")
    endpoint_with(machine, "kept", "Loaded: ")

    declare(machine, "without", {"uri": source.uri})
    endpoint_with(machine, "without", "Failed to download")

    source.token = SECOND_TOKEN
    machine.kubectl("patch", "secret", "team", "-p", json.dumps({"stringData": {"bearerToken": SECOND_TOKEN}}))
    time.sleep(SECRET_CACHE_SECONDS)
    declare(machine, "on-demand", with_secret, "OnDemand")
    service = Service(machine)
    try:
        eventually(lambda: service.addresses and service.chat("on-demand")[1], "an answer after the rotation")
        assert service.chat("kept")[1] == "hit"
        check_canary(machine, service, with_secret | {"uri": source.uri.replace("/hello", "/pirate")})
    finally:
        service.watch.terminate()
        service.watch.wait()

    shown = machine.kubectl("get", "dynamomodels,events", "-o", "json") + machine.kubectl("logs", *WORKERS, "--tail=-1")
    shown += (machine.data / "dynamod.log").read_text()
    assert "Loaded LoRA" in shown
    assert FIRST_TOKEN not in shown and SECOND_TOKEN not in shown
