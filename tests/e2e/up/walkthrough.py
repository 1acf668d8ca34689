"""Follows a page of the manual in one shell, and compares what its commands print with what the page shows.

- Blocks marked `sh` are run, with the mock engine. Mark a block `bash` if it needs a cluster or a real engine.
- A `text` block directly after an `sh` block is its output, standard error included. A line `...` stands for any
  lines, and `...` within a line for any text. Spacing, times, ports, generated names and the progress lines
  "Waiting: " are not compared.
- A command that must fail ends with the comment `# exits with 1`.
- A `yaml` block that begins with `# NAME.yaml` is saved under that name.

With DYNAMOD_UPDATE_GENERATED=1, output that differs is written into the page. An empty `text` block is filled that way.
"""

import os
import re
import select
import shutil
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

from harness import workers
from harness.paths import REPOSITORY
from harness.ports import free_port
from plugin_fleet import install_plugin

_BLOCK = re.compile(
    r"^```(?:sh\n(?P<script>.*?)^```\n(?:\n```text\n(?P<output>.*?)^```$)?"
    r"|yaml\n# (?P<file>[\w-]+\.yaml)\n(?P<content>.*?)^```$)",
    re.M | re.S,
)
# Other suites run these: tests/e2e/packages, cluster and demo.
_RUN_ELSEWHERE = re.compile(r"make |helm |dynamod runtime install ")
# Views follow a change after a moment, so a block of only these commands is repeated until it matches.
_READS = re.compile(
    r"export |kubectl (get|logs) |(kubectl dynamo|dynamod( kubectl)?) (list|status|why|doctor|rollout history)"
)
_READ_SECONDS = 30
_STEP_SECONDS = 600  # only ends a command that hangs
# The reader opens the printed address, and then stops the server.
_VISIT_UI = "exec 3< <(exec dynamod ui 2>&1); curl -fsS --compressed $(grep -om1 'http://[^ ]*' <&3) || true; kill $! "
_VARIES = re.compile(
    r"""-[b-df-hj-np-tv-z2-9]{6,10}-[b-df-hj-np-tv-z2-9]{5}\b  # the end of a pod's name
    | \d{4}-\d\d-\d\dT[\d:.]+Z | \[\d+:\d\d\]
    | \b(?:\d+(?:\.\d+)?(?:ms|s|m))+\b | (?<=dur=)[\d.]+ | (?<=_ms=)[\d.]+
    | (?<=Server-Timing:\ ).*(?=total;)  # a phase is left out if it rounds to 0
    | \b127(?:\.\d+){3}(?::\d+)?
    | (?<=\ )[0-9a-f]{12}\b  # a key's ID; digests have a prefix, and are compared
    | (?<=dynamod[ :])\d+\.\d+\.\d+""",
    re.X,
)


@dataclass
class Step:
    page: Path
    line: int
    block: str  # as the page has it, with its output
    commands: list[str]
    output: str | None


def steps_of(page: Path) -> list[Step]:
    text = page.read_text()
    steps = []
    for block in _BLOCK.finditer(text):
        if block["file"]:
            script = f"cat > {block['file']} <<'EOF'\n{block['content']}EOF\n"
        else:
            script = block["script"].replace("\\\n", "")
        commands = re.sub(r"\S+ +# with the mock engine: ", "", script).splitlines()
        steps.append(Step(page, text.count("\n", 0, block.start()) + 1, block[0], commands, block["output"]))
    return steps


def matches(shown: str, printed: str) -> bool:
    pattern = "".join(
        r"(?:.*\n)*" if line == "..." else ".*".join(map(re.escape, line.split("..."))) + "\n"
        for line in _stable(shown)
    )
    return re.fullmatch(pattern, "".join(line + "\n" for line in _stable(printed))) is not None


def _stable(output: str) -> list[str]:
    lines = (line for line in output.strip().splitlines() if not line.startswith("Waiting: "))
    return [" ".join(_VARIES.sub("*", line).split()) for line in lines]


class Walkthrough:
    """The shell of a reader whose home is /home/me, in the checkout /home/me/dynamod."""

    def __init__(self, machine):
        self._machine = machine
        self._port = free_port()
        self._shell = None

    def follow(self, steps: list[Step]) -> str:
        """Returns all that was printed. Stops whatever the steps have started, also after a failure."""
        self._shell = self._start_shell()
        try:
            return "".join(self._check(step) for step in steps)
        finally:
            self._shell.kill()
            self._shell.wait()
            for kubeconfig in self._machine.folder.rglob("kubeconfig"):
                self._machine.dynamod("down", "--data-dir", kubeconfig.parent)

    def _start_shell(self) -> subprocess.Popen:
        home = self._machine.folder
        checkout = shutil.copytree(REPOSITORY / "examples", home / "dynamod" / "examples").parent
        for name in ("deploy", "tools"):
            (checkout / name).symlink_to(REPOSITORY / name)
        environment = {
            key: value
            for key, value in self._machine.environment().items()
            if not key.startswith(("XDG_", "KUBECONFIG"))
        }
        environment |= {"HOME": str(home), "DYNAMOD_PORT": str(self._machine.port)}
        sdks = workers.ensure_environment("sdks") / "bin"
        environment["PATH"] = f"{install_plugin(home / 'bin')}:{sdks}:{environment['PATH']}"
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        return subprocess.Popen(["bash", "-eu", "-o", "pipefail"], cwd=checkout, env=environment, text=True, **pipes)

    def _check(self, step: Step) -> str:
        printed = self._run(step)
        if step.output is None:
            return printed
        deadline = time.monotonic() + (_READ_SECONDS if step.output and all(map(_READS.match, step.commands)) else 0)
        while not matches(step.output, printed) and time.monotonic() < deadline:
            time.sleep(0.5)
            printed = self._run(step)
        if matches(step.output, printed):
            return printed
        assert os.environ.get("DYNAMOD_UPDATE_GENERATED"), (
            f"{step.page}:{step.line} shows\n{step.output}\nbut the commands print\n{printed}"
        )
        current = step.block.removesuffix(step.output + "```") + printed.strip("\n") + "\n```"
        step.page.write_text(step.page.read_text().replace(step.block, current, 1))
        return printed

    def _run(self, step: Step) -> str:
        home = self._machine.folder
        script, log = home / "step.sh", home / "step.txt"
        script.write_text("".join(self._localize(line) + "\n" for line in step.commands))
        log.unlink(missing_ok=True)  # an earlier step's background command may still write to it
        self._shell.stdin.write(f"source '{script}' </dev/null >'{log}' 2>&1; echo done\n")
        self._shell.stdin.flush()
        ended = select.select([self._shell.stdout], [], [], _STEP_SECONDS)[0] and self._shell.stdout.readline()
        printed = log.read_text(errors="replace").replace(str(home), "/home/me")
        assert ended, f"{step.page}:{step.line} failed:\n{script.read_text()}\n{printed}"
        printed = printed.replace(f"dynamod-serve/{self._port}", "dynamod-serve/8000")
        return printed.replace(f":{self._port}", ":8000").replace(f":{self._machine.port}", ":6443")

    def _localize(self, line: str) -> str:
        """The real engine takes gigabytes, so tests/e2e/demo checks its answers. Fixed ports may be taken."""
        if _RUN_ELSEWHERE.match(line):
            return ":"
        return (
            re.sub(r"(.*?) +# exits with 1$", r'status=0; \1 || status=$?; test "$status" = 1', line)
            .replace("dynamod demo ", "dynamod demo --engine mock ")
            .replace("dynamod serve ", f"dynamod serve --engine mock --port {self._port} ")
            .replace("dynamod-demo/vllm", "dynamod-demo/mock")
            .replace("dynamod-serve/8000", f"dynamod-serve/{self._port}")
            .replace("dynamod ui ", _VISIT_UI)
            .replace("127.0.0.1:8000", f"127.0.0.1:{self._port}")
            .replace("127.0.0.1:9464", f"127.0.0.1:{self._port}")
            .replace(" 8000:8000", f" {self._port}:8000")
        )
