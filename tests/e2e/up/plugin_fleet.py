"""`kubectl dynamo` through unmodified kubectl, on a `dynamod up` with examples/mock/my-fleet.yaml."""

import json
import os
import shutil
import subprocess
from pathlib import Path

from harness.paths import DYNAMOD, PROGRAMS, REPOSITORY
from harness.up import Up, lora

BASE = "Qwen/Qwen3-0.6B"
NAMESPACE = "dynamo-system"
FLEET = REPOSITORY / "examples/mock/my-fleet.yaml"
WAIT = "--timeout=120s"  # for a build with sanitizers on a busy machine


def install_plugin(directory: Path) -> Path:
    """Returns a directory for PATH with the program under all its names."""
    directory.mkdir()
    for name in ("dynamod", "kubectl-dynamo", "kubectl_complete-dynamo"):
        (directory / name).symlink_to(DYNAMOD)
    (directory / "kubectl").symlink_to(PROGRAMS / "kubectl")
    return directory


class PluginFleet(Up):
    """Two mock workers and a gateway in NAMESPACE, shared by all tests: use names of your own.

    A test that breaks workers, or counts objects, creates its own namespace.
    """

    def __init__(self, folder: Path):
        super().__init__(folder)
        self.path = f"{install_plugin(folder / 'bin')}:{os.environ['PATH']}"

    def shell(self, command: str, **variables: str) -> subprocess.CompletedProcess:
        """Runs a command that the plugin printed."""
        return self.execute("bash", "-c", command, **variables)

    def dynamo(self, *words, status: int = 0, stdin: str = "", **variables: str) -> subprocess.CompletedProcess:
        """Runs `kubectl dynamo WORDS` and checks its exit status."""
        done = self.execute("kubectl", "dynamo", *words, stdin=stdin, **variables)
        assert done.returncode == status, f"kubectl dynamo {words}: {done.returncode}\n{done.stdout}{done.stderr}"
        return done

    def adapter(self, name: str, example: str = "hello") -> str:
        """Copies an example (hello, pirate or robot), and returns the copy's URI."""
        source = REPOSITORY / "examples/adapters" / example
        return shutil.copytree(source, self.folder / "adapters" / name).as_uri()

    def add_model(self, name: str, uri: str, namespace: str = NAMESPACE, **spec) -> None:
        """Creates a LoRA of BASE, and does not wait."""
        self.apply(lora(name, BASE, uri, **spec) | {"metadata": {"name": name, "namespace": namespace}})

    def wait_ready(self, name: str, namespace: str = NAMESPACE) -> None:
        self.kubectl("wait", "-n", namespace, f"dynamomodel/{name}", "--for=condition=Ready", WAIT)

    def user(self, name: str, *rules: dict, namespace: str = NAMESPACE) -> str:
        """Returns a kubeconfig for a service account that has only these rules, in one namespace."""
        header = {"apiVersion": "rbac.authorization.k8s.io/v1", "metadata": {"name": name, "namespace": namespace}}
        self.kubectl("create", "serviceaccount", name, "-n", namespace)
        self.apply(header | {"kind": "Role", "rules": list(rules)})
        account = f"--serviceaccount={namespace}:{name}"
        self.kubectl("create", "rolebinding", name, "-n", namespace, f"--role={name}", account)
        config = json.loads(self.kubectl("config", "view", "--raw", "-o", "json"))
        config["users"][0]["user"] = {"token": self.kubectl("create", "token", name, "-n", namespace).strip()}
        config["contexts"][0]["context"]["namespace"] = namespace
        path = self.folder / f"{name}.kubeconfig"
        path.write_text(json.dumps(config))
        return str(path)
