"""`dynamod up` on a data directory and a port of its own, with kubectl for it."""

import json
import os
import signal
import subprocess
import time
from pathlib import Path
from typing import Any, Self

from .paths import DYNAMOD, PROGRAMS
from .ports import free_port
from .process import Process, ProcessFailed

WAIT_SECONDS = 120  # for a build with sanitizers on a busy machine
_COMMAND_SECONDS = 600  # only ends a command that hangs


class Up:
    """Can be started again after it has ended. As a context manager, it calls set_up() and stop()."""

    def __init__(self, folder: Path, program: Path = DYNAMOD):
        self.folder = folder.absolute()
        self.data = self.folder / "data"
        self.kubeconfig = self.data / "kubeconfig"
        self.port = free_port()
        self.path = f"{PROGRAMS}:{DYNAMOD.parent}:{os.environ['PATH']}"  # of the commands that it runs
        self.runs = 0
        self.process: Process | None = None
        self._up_program = program

    def __enter__(self) -> Self:
        try:
            self.set_up()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        if self.process:
            self.stop()

    def set_up(self) -> None:
        self.start()

    def start(self, *arguments: object, verb: str = "up", limit_seconds: float = WAIT_SECONDS) -> None:
        """Returns when the API server answers."""
        self.runs += 1
        command = [self._up_program, verb, f"--data-dir={self.data}", f"--port={self.port}", *arguments]
        self.process = Process("up", command, self.folder / f"up-{self.runs}.txt", folder=self.folder)
        self.wait_printed("export KUBECONFIG", limit_seconds)

    def stop(self) -> int:
        """Returns the exit code. Fails with the end of the logs if the process had to be killed."""
        began = time.monotonic()
        code = self.process.stop(WAIT_SECONDS)
        if code == -signal.SIGKILL and time.monotonic() - began >= WAIT_SECONDS:
            raise ProcessFailed(f"up did not stop within {WAIT_SECONDS} s:\n{self.process.log_tail()}{self.log_tail()}")
        return code

    def clean(self) -> None:
        """Also ends the pods of a run that was killed, which only the next run can do."""
        if self.process and self.process.exit_code not in (None, 0):
            self.start()
        if self.process:
            self.stop()

    def printed(self) -> str:
        return self.process.log.read_text(errors="replace")

    def wait_printed(self, text: str, limit_seconds: float = WAIT_SECONDS) -> None:
        self.process.wait_until(lambda: text in self.printed(), limit_seconds, repr(text))

    def log_tail(self) -> str:
        log = self.data / "dynamod.log"
        return "\n" + "\n".join(log.read_text(errors="replace").splitlines()[-20:]) if log.exists() else ""

    def write_image_map(self, **image: object) -> str:
        """Returns the flag that selects it."""
        (self.folder / "images.yaml").write_text(json.dumps({"images": [image]}))
        return f"--image-map={self.folder}/images.yaml"

    def environment(self, **variables: str) -> dict[str, str]:
        return {**os.environ, "PATH": self.path, "KUBECONFIG": str(self.kubeconfig), **variables}

    def execute(self, *words: object, stdin: str = "", **variables: str) -> subprocess.CompletedProcess[str]:
        """Runs a command with this cluster in its KUBECONFIG."""
        command, environment = [str(word) for word in words], self.environment(**variables)
        return subprocess.run(
            command, env=environment, input=stdin, text=True, capture_output=True, timeout=_COMMAND_SECONDS
        )

    def dynamod(self, *words: object, stdin: str = "") -> subprocess.CompletedProcess[str]:
        return self.execute(DYNAMOD, *words, stdin=stdin)

    def kubectl(self, *words: object, stdin: str = "") -> str:
        """Returns the output of a command that must succeed."""
        done = self.execute(PROGRAMS / "kubectl", *words, stdin=stdin)
        assert done.returncode == 0, f"kubectl {' '.join(map(str, words))}\n{done.stdout}{done.stderr}{self.log_tail()}"
        return done.stdout

    def get(self, *words: object) -> dict[str, Any]:
        return json.loads(self.kubectl("get", *words, "-o", "json"))

    def apply(self, *objects: dict[str, Any]) -> None:
        self.kubectl("apply", "-f", "-", stdin="\n".join(map(json.dumps, objects)))

    def patch(self, model: str, **spec: object) -> None:
        self.kubectl("patch", "dynamomodel", model, "--type=merge", "-p", json.dumps({"spec": spec}))


def lora(name: str, base: str, uri: str, **spec: object) -> dict[str, Any]:
    """A DynamoModel whose modelName is `name`, unless `spec` has another."""
    fields = {"modelName": name, "baseModelName": base, "modelType": "lora", "source": {"uri": uri}, **spec}
    return {"apiVersion": "nvidia.com/v1alpha1", "kind": "DynamoModel", "metadata": {"name": name}, "spec": fields}
