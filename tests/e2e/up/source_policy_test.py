"""Allow-lists with the real program: the agent's flags, and the policy file of `dynamod up`."""

import functools
import http.server
import json
import shutil
import subprocess
import threading
from contextlib import contextmanager

import pytest

from conftest import EXAMPLES, START_SECONDS, eventually
from harness.agent import wait_for_agent
from harness.paths import DYNAMOD, PROGRAMS
from harness.ports import free_port
from harness.process import Process
from harness.workers import call


@pytest.fixture
def files(tmp_path):
    """The same adapter in team/a and in team-2/a, and links from the first directory to the second."""
    root = tmp_path / "files"
    for team in ("team", "team-2"):
        shutil.copytree(EXAMPLES / "adapters" / "hello", root / team / "a")
    (root / "team" / "out").symlink_to("../team-2/a")
    (root / "team" / "dangling").symlink_to("../team-2/none")
    return root


@pytest.fixture
def web(files):
    """Serves the files, and redirects /team/to/PATH to /PATH."""

    class Handler(http.server.SimpleHTTPRequestHandler):
        def do_GET(self):
            self.server.paths.append(self.path)
            if not self.path.startswith("/team/to/"):
                super().do_GET()
                return
            self.send_response(302)
            self.send_header("Location", self.path.removeprefix("/team/to"))
            self.end_headers()

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Handler, directory=files)) as server:
        server.paths, server.url = [], f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


@contextmanager
def agent(folder, *flags, environment=None):
    """Yields a function that loads a URI, and returns "" or the message of its SourceDenied."""
    port = free_port()
    command = [DYNAMOD, "agent", "--engine=mock", "--host=127.0.0.1", f"--port={port}", *flags]
    process = Process("agent", [*command, f"--cache-dir={folder}/cache"], folder / f"agent-{port}.log", environment)

    def load(uri, **terms):
        body = {"lora_name": "x", "source": {"uri": uri}} | ({"terms": terms} if terms else {})
        status, text = call("POST", f"http://127.0.0.1:{port}/v1/loras", body)
        if status == 200:
            return ""
        assert json.loads(text)["reason"] == "SourceDenied", text
        return json.loads(text)["message"]

    try:
        wait_for_agent(process, f"http://127.0.0.1:{port}")
        yield load
    finally:
        process.stop()


def test_an_agent_loads_only_from_its_prefixes_even_if_it_has_a_cached_copy(tmp_path, files, web):
    forbidden = [
        f"file://{files}/team-2/a",
        f"file://{files}/team/../team-2/a",
        f"file://{files}/team/out",
        f"{web.url}/team-2/a",
        f"{web.url}/team/%2e%2e/team-2/a",
        f"{web.url}/team/to/team-2/a",
    ]
    with agent(tmp_path) as load:
        assert [load(uri) for uri in forbidden] == [""] * len(forbidden)
    assert "--allow-source" in next(tmp_path.glob("agent-*.log")).read_text()
    web.paths.clear()
    with agent(tmp_path, f"--allow-source=file://{files}/team", f"--allow-source={web.url}/team") as load:
        for uri in forbidden:
            assert "the agent's --allow-source allows only" in load(uri), uri
        # The second is the URI as a download link. Neither redirect is followed.
        assert web.paths == ["/team/to/team-2/a/adapter_config.json", "/team/to/team-2/a"]
        assert load(f"file://{files}/team/dangling") == load(f"file://{files}/team/out")
        assert load(f"file://{files}/team/a") == load(f"{web.url}/team/to/team/a") == ""
        assert "the source policy allows only" in load(f"{web.url}/team/a", allowed=[f"{web.url}/team-2"])


def test_loopback_is_reached_only_if_it_is_allowed(tmp_path, web):
    uri = f"{web.url}/team/a"
    with agent(tmp_path, "--restrict-addresses") as load:
        for host in ("127.0.0.1", "localhost", "2130706433"):
            assert "--allow-address" in load(uri.replace("127.0.0.1", host))
    assert web.paths == []
    environment = {"DYNAMOD_RESTRICT_ADDRESSES": "true", "DYNAMOD_ALLOW_ADDRESS": "::1/128,127.0.0.0/8"}
    with agent(tmp_path, environment=environment) as load:
        assert load(uri) == ""


@pytest.mark.parametrize("flag", ["--allow-source=s3://b/*", "--allow-source=", "--allow-address=localhost"])
def test_an_agent_does_not_start_with_an_invalid_restriction(tmp_path, flag):
    name, _, value = flag.partition("=")
    command = [DYNAMOD, "agent", "--engine=mock", "--host=127.0.0.1", f"--cache-dir={tmp_path}", name, value]
    done = subprocess.run(command, capture_output=True, text=True, timeout=START_SECONDS, check=False)
    assert done.returncode != 0
    assert f'{name}: "{value}" must' in done.stderr


def test_up_admits_models_by_its_policy_file(machine):
    policy = machine.folder / "policy.yaml"

    def write_policy(text):
        policy.with_suffix(".new").write_text(text)
        policy.with_suffix(".new").replace(policy)

    def apply(name, uri):
        spec = {"modelName": name, "baseModelName": "b", "modelType": "lora", "source": {"uri": uri}}
        model = {"apiVersion": "nvidia.com/v1alpha1", "kind": "DynamoModel", "metadata": {"name": name}, "spec": spec}
        command = [PROGRAMS / "kubectl", "--kubeconfig", machine.data / "kubeconfig", "apply", "-f", "-"]
        return subprocess.run(command, input=json.dumps(model), capture_output=True, text=True, check=False).stderr

    write_policy("alow: []")
    done = machine.dynamod("up", f"--data-dir={machine.data}", f"--port={machine.port}", f"--source-policy={policy}")
    assert done.returncode != 0
    assert '"alow" is an unknown key' in done.stderr

    write_policy("allow: ['s3://b/{namespace}/']")
    machine.start(f"--source-policy={policy}")
    assert apply("own", "s3://b/dynamo-system/a") == ""
    assert "allows only s3://b/dynamo-system/" in apply("other", "s3://b/other/a")

    write_policy("allow: ['s3://b/other/']")
    eventually(lambda: apply("other", "s3://b/other/a") == "", "the new policy applies")
    eventually(lambda: "SourceDenied" in json.dumps(machine.get("dynamomodel", "own")), "the controller refuses it")
    machine.kubectl("delete", "dynamomodel", "own", f"--timeout={START_SECONDS}s")
