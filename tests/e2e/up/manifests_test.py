"""What `dynamod up -f` takes from the network and a pipe, and what the API server makes of it."""

import base64
import json
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

# Repeats a variable, which only kubectl's client-side apply accepts, and is exported from another cluster.
DEPLOYMENT = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: exported, uid: 0f0f, resourceVersion: "99", managedFields: [{manager: other}]}
spec:
  replicas: 0
  selector: {matchLabels: {app: a}}
  template:
    metadata: {labels: {app: a}}
    spec: {containers: [{name: main, image: any, env: [{name: A, value: "1"}, {name: A, value: "%s"}]}]}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: inert}
spec: {podSelector: {}}
"""


class Site(BaseHTTPRequestHandler):
    def do_GET(self):
        known = self.headers["Authorization"] == "Basic " + base64.b64encode(b"me:s3cret").decode()
        self.send_response({"/latest": 302, "/v1.json": 200}.get(self.path, 404) if known else 401)
        self.send_header("Location", "/v1.json")
        self.end_headers()
        self.wfile.write(json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "web"}}).encode())


@pytest.fixture
def site():
    with HTTPServer(("127.0.0.1", 0), Site) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield f"http://me:s3cret@127.0.0.1:{server.server_port}"
        server.shutdown()


def up(machine, *flags, stdin=""):
    return machine.dynamod("up", f"--data-dir={machine.data}", f"--port={machine.port}", *flags, stdin=stdin)


def test_a_url_and_a_pipe_are_applied_twice(machine, site):
    first = up(machine, "--exit-when-ready", "-f", f"{site}/latest", "-f", "-", stdin=DEPLOYMENT % "2")
    assert first.returncode == 0, first.stdout + first.stderr
    assert "networkpolicy/inert applied\n  warning: " in first.stdout
    try:
        second = up(machine, "--detach", "-f", f"{site}/latest", "-f", "-", stdin=DEPLOYMENT % "3")
        assert second.returncode == 0, second.stdout + second.stderr
        assert machine.get("configmap", "web")["kind"] == "ConfigMap"
        [container] = machine.get("deployment", "exported")["spec"]["template"]["spec"]["containers"]
        assert [variable["value"] for variable in container["env"]] == ["1", "3"]
    finally:
        machine.dynamod("down", f"--data-dir={machine.data}")


def test_a_failed_download_shows_no_secret_and_starts_nothing(machine, site):
    done = up(machine, "-f", f"{site}/missing?token=s3cret")
    assert done.returncode == 1
    assert "/missing: the server answered 404" in done.stderr
    assert "s3cret" not in done.stderr
    assert not machine.data.exists()


def test_a_kind_in_the_wrong_version_names_the_served_one(machine):
    done = up(machine, "-f", "-", stdin="{apiVersion: v1, kind: deployment, metadata: {name: a}}")
    assert "use Deployment in apps/v1" in done.stderr
