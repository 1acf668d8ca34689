"""The server of `dynamod ui` on a real `dynamod up`, without a browser."""

import http.client
import json
import re
import signal
import socket
from contextlib import closing

import pytest

from conftest import START_SECONDS, eventually
from harness.paths import DYNAMOD
from harness.process import Process
from plugin_fleet import BASE, NAMESPACE, WAIT


class Dashboard:
    def __init__(self, plugin, folder, *words):
        self.process = Process("ui", [DYNAMOD, *words], folder / "ui.txt", plugin.environment())
        self.process.wait_until(lambda: "Ctrl-C" in self.printed(), START_SECONDS, "address")
        port, self.token = re.search(r"^http://127\.0\.0\.1:(\d+)/#token=(\w{64})$", self.printed(), re.M).groups()
        self.port = int(port)

    def printed(self) -> str:
        return self.process.log.read_text()

    def call(self, path: str, body: dict | None = None, **headers: str) -> http.client.HTTPResponse:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=START_SECONDS)
        headers = {"Authorization": f"Bearer {self.token}", "Connection": "close"} | headers
        connection.request("POST" if body else "GET", path, body and json.dumps(body), headers)
        return connection.getresponse()

    def ask(self, name: str, target: str) -> str:
        question = {"namespace": NAMESPACE, "name": name, "target": target, "prompt": "Hello"}
        *pieces, last = map(json.loads, self.call("/api/ask", question))
        assert "done" in last, last
        return "".join(piece["text"] for piece in pieces)

    def details(self, name: str) -> dict:
        return json.load(self.call(f"/api/models/{NAMESPACE}/{name}"))

    def close(self) -> None:
        self.process.stop()


def update_with(stream, condition) -> dict:
    """Reads updates until one satisfies `condition`. The server sends one at least every 5 s."""
    updates = []

    def arrived() -> bool:
        updates.append(json.loads(stream.readline()))
        return condition(updates[-1])

    eventually(arrived, "the update")
    return updates[-1]


def test_it_shows_a_canary_and_asks_each_version(plugin, tmp_path):
    canary = {"source": {"uri": plugin.adapter("shown-v2", "robot")}, "weight": 0}
    plugin.add_model("shown", plugin.adapter("shown-v1", "pirate"), canary=canary)
    plugin.kubectl("wait", "dynamomodel/shown", "--for=condition=CanaryReady", WAIT)
    plugin.wait_ready("shown")  # One loaded canary makes CanaryReady true, even while stable copies load.
    status = plugin.get("dynamomodel/shown")["status"]

    def has_canary_copy(update: dict) -> bool:
        copies = [copy for model in update.get("models", []) if model["name"] == "shown" for copy in model["copies"]]
        return any(isinstance(copy, dict) and copy["role"] == "Canary" for copy in copies)

    def has_canary_traffic(update: dict) -> bool:
        assert status["canary"]["digest"].removeprefix("sha256:")[:12] in ui.ask("shown", "canary")
        models = (update.get("traffic") or {}).get("models", [])
        return any(model["modelName"] == "shown" and model.get("canary", {}).get("requests") for model in models)

    with closing(Dashboard(plugin, tmp_path, "ui")) as ui, ui.call("/api/stream") as stream:
        update_with(stream, has_canary_copy)
        assert BASE in ui.ask("shown", "base")
        assert status["endpoints"][0]["digest"].removeprefix("sha256:")[:12] in ui.ask("shown", "stable")
        update_with(stream, has_canary_traffic)
        eventually(lambda: ui.details("shown")["series"], "a point of the series")  # Not every update adds one.
        details = ui.details("shown")
        assert details["digest"] == status["endpoints"][0]["digest"]
        assert all(condition["ok"] for condition in details["conditions"])
        assert details["events"] and details["series"]

        ui.process.signal(signal.SIGINT)  # with the stream still open
        eventually(lambda: ui.process.exit_code is not None, "the end")
        assert ui.process.exit_code == 0
        assert ui.printed().count(ui.token) == 1
    plugin.kubectl("delete", "dynamomodel/shown", "--wait=false")


def test_only_the_holder_of_the_address_can_use_it(plugin, tmp_path):
    with closing(Dashboard(plugin, tmp_path, "kubectl", "ui", "-A")) as ui:
        page = ui.call("/", Authorization="")
        assert page.status == 200
        assert "default-src 'none'" in page.headers["Content-Security-Policy"]
        assert "Set-Cookie" not in page.headers
        assert ui.call("/api/stream", Authorization="").status == 401
        assert ui.call("/api/stream", Host=f"site.example:{ui.port}").status == 403
        assert ui.call("/api/stream", Origin="http://site.example").status == 403

        second = plugin.dynamod("ui", "--port", ui.port)
        assert (second.returncode, second.stdout) == (1, "")
        assert f"cannot listen on 127.0.0.1:{ui.port}" in second.stderr
        assert "--port" in second.stderr

        # Nobody else can answer for "localhost" over IPv6, whether or not the machine has it.
        with pytest.raises(OSError):
            socket.create_server(("::1", ui.port), family=socket.AF_INET6).close()


@pytest.mark.parametrize(
    ("name", "resources", "named"),
    [
        ("ui-nothing", ["services"], "list and watch dynamomodels"),
        ("ui-reader", ["dynamomodels", "pods"], "pods/portforward"),
    ],
)
def test_a_missing_permission_is_named(plugin, tmp_path, name, resources, named):
    rule = {"apiGroups": ["", "nvidia.com"], "resources": resources, "verbs": ["list", "watch"]}
    kubeconfig = plugin.user(name, rule)
    with closing(Dashboard(plugin, tmp_path, "ui", "--kubeconfig", kubeconfig)) as ui, ui.call("/api/stream") as stream:
        update_with(stream, lambda update: named in json.dumps([update.get("connection"), update.get("notices")]))
