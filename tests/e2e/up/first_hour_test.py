"""The daily commands, for a user without root, kubectl or variables, whose home has a space."""

import os
import signal
import subprocess

import pytest
import yaml

from conftest import EXAMPLES, eventually
from harness.metadata import NO_METADATA
from harness.paths import DYNAMOD
from harness.ports import free_port
from walkthrough import matches

MANIFEST = """\
apiVersion: nvidia.com/v1alpha1
kind: DynamoModel
metadata: {{name: support}}
spec: {{modelName: support, baseModelName: Qwen/Qwen3-0.6B, modelType: lora, source: {{uri: '{uri}'}}}}
"""
PIRATE = (EXAMPLES / "adapters/pirate").as_uri()
CLUSTER = """\
current-context: prod
contexts: [{name: prod, context: {cluster: prod}}]
clusters: [{name: prod, cluster: {server: 'https://127.0.0.1:9'}}]
"""
TRANSCRIPT = """\
On this machine, in .../my home/.local/state/dynamod-...:
dynamomodel/support applied
...
dynamomodel/support is ready
NAME              TYPE      STATUS
Qwen/Qwen3-0.6B   base      Ready
...
support           adapter   Ready
URL: http://127.0.0.1:8000/v1
This is a mock answer from adapter support...
(...stable version...)
DynamoModel dynamo-system/support
...
  ok   adapter      rank ..., loaded on ... workers
  ok   digest       sha256:...
stopped...
"""


class User:
    def __init__(self, home):
        self.home = home
        (home / "bin").mkdir(parents=True)
        (home / "bin/dynamod").symlink_to(DYNAMOD)
        for name in ("sh", "id", "mkdir", "tail", "sleep", "unshare"):
            (home / "bin" / name).symlink_to(f"/usr/bin/{name}")
        (home / "support.yaml").write_text(MANIFEST.format(uri=PIRATE))
        self.environment = {"HOME": str(home), "PATH": str(home / "bin"), "HF_HUB_OFFLINE": "1", **NO_METADATA}

    def run(self, script, status=0):
        unprivileged = ["unshare", "--map-user=1000", "--map-group=1000"] if os.geteuid() == 0 else []
        output = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        done = subprocess.run(
            [*unprivileged, "sh", "-ec", script], cwd=self.home, env=self.environment, timeout=600, **output
        )
        assert done.returncode == status, done.stdout
        return done.stdout

    def serve(self, flags=""):
        return self.run(f"dynamod serve Qwen/Qwen3-0.6B --engine mock --port {free_port()} --detach {flags}")


@pytest.fixture
def user(machine):
    made = User(machine.folder / "my home")
    yield made
    for kubeconfig in list(made.home.rglob("kubeconfig")):
        machine.dynamod("down", "--data-dir", kubeconfig.parent)


@pytest.mark.parametrize("verb", ["demo", "serve"])
def test_the_six_commands(user, verb):
    started = user.serve() if verb == "serve" else user.run("dynamod demo --engine mock --detach")
    assert started.endswith("  dynamod down\n")
    printed = user.run(
        "dynamod apply -f support.yaml; dynamod list; dynamod ask support Hello; dynamod why support; dynamod down"
    )
    assert matches(TRANSCRIPT, printed), printed
    assert "nothing runs" in user.run("dynamod list", status=1)


def test_nothing_changes_while_several_targets_could_be_meant(user):
    user.serve("--data-dir one")
    down = user.serve("--data-dir two").splitlines()[-1]
    for command in ("apply -f support.yaml", "down"):
        assert user.run(f"dynamod {command}", status=1).count("--data-dir '") == 2
    assert "/two" in user.run(down)
    assert "nothing runs" in user.run(down)

    (user.home / ".kube").mkdir()
    (user.home / ".kube/config").write_text(CLUSTER)
    *_, cluster, instance = user.run("dynamod apply -f support.yaml", status=1).splitlines()
    assert "support" not in user.run(f"dynamod list {instance}")
    for command in (f"list {cluster}", "kubectl status", f"ask support Hello {cluster}"):
        assert "127.0.0.1:9" in user.run(f"dynamod {command}", status=1)
    assert instance.strip() in user.run("dynamod ask support Hello", status=1)
    assert "Nothing needs attention" in user.run("dynamod status")
    assert "/one" in user.run("dynamod down")


def test_settings_without_an_effect_are_named(user):
    user.serve()
    manifest = MANIFEST.format(uri=PIRATE).replace("modelType: lora, ", "")
    (user.home / "support.yaml").write_text(
        manifest.replace("support}", "support, annotations: {dynamo.dev/probe: x}}")
    )
    for command in ("apply -f support.yaml", "status"):
        printed = user.run(f"dynamod {command}")
        assert "modelType: lora" in printed and "did you mean dynamod.dev/probe?" in printed
    assert "not required" in printed
    assert "the base model Qwen/Qwen3-0.6B answers" in user.run("dynamod ask support Hello")
    assert "modelType: lora" in user.run("dynamod why support", status=1)

    (user.home / "support.yaml").write_text(MANIFEST.format(uri=PIRATE + "-typo"))
    assert "nothing at the source" in user.run("dynamod delete support; dynamod apply -f support.yaml", status=1)
    assert "adapters/robbot does not exist" in user.run("dynamod set support adapters/robbot", status=2)


@pytest.mark.costly
def test_keys_for_the_demo_never_lapse_silently(user):
    user.run("dynamod demo --engine mock --detach")
    assert "2 of 2 workers ready" in user.run("dynamod why Qwen/Qwen3-0.6B")
    [original] = user.home.rglob("manifests/my-deployment.yaml")
    graph = yaml.safe_load(original.read_text())
    graph["metadata"]["annotations"]["dynamod.dev/gateway-api-keys-secret"] = "keys"
    (user.home / "graph.yaml").write_text(yaml.safe_dump(graph))
    user.run("dynamod apply -f graph.yaml")
    eventually(lambda: "The pod is not ready" in user.run("dynamod status"), "a warning of the missing Secret")

    user.run("dynamod key create acme --secret keys --model '*'; dynamod down")
    assert "requires an API key" in user.run("dynamod demo --engine mock --detach")
    eventually(lambda: "not required" not in user.run("dynamod status"), "only gateways with keys")
    assert "DYNAMOD_API_KEY" in user.run("dynamod ask my-custom-lora Hello", status=1)

    user.run(f"dynamod apply -f '{original}'")
    eventually(lambda: "not required" in user.run("dynamod status"), "an open gateway")


def test_a_hangup_stops_the_pods(machine):
    previous = signal.signal(signal.SIGHUP, signal.SIG_DFL)  # The tests may run under nohup.
    machine.start(f"--image-map={EXAMPLES}/mock/images.yaml", "-f", EXAMPLES / "mock/my-fleet.yaml")
    signal.signal(signal.SIGHUP, previous)
    machine.wait_printed("Ctrl-C stops everything")
    machine.process.signal(signal.SIGHUP)
    eventually(lambda: machine.process.exit_code is not None, "the end")
    assert machine.process.exit_code == 0
    machine.assert_no_pod_runs()


def test_an_agent_states_the_cause_of_a_refusal(plugin):
    plugin.dynamo("add", "db-administrator", "http://127.0.0.1:9/db-administrator", "--secret=absent", status=1)
    try:
        endpoints = plugin.get("dynamomodel/db-administrator")["status"]["endpoints"]
        assert {one["cause"] for one in endpoints if one["reason"] == "SourceDenied"} == {"SecretAccess"}
        assert "let the workers read it" in plugin.dynamo("why", "db-administrator", status=1).stdout
    finally:
        plugin.dynamo("delete", "db-administrator")
