"""Runs the `console` blocks of the reference pages on their example server, and compares the output.

In a block, `...` stands for any text of a line, or alone on a line for any lines.
"""

import re
import subprocess
import time

import pytest

from conftest import REPOSITORY
from harness.ports import free_port
from harness.transcript import PATIENCE_SECONDS, matches, parse
from plugin_fleet import install_plugin

REFERENCE = REPOSITORY / "docs/reference"
# These change nothing, so they are repeated until a status or a metric has caught up.
ONLY_READS = re.compile(r"kubectl (get|events|dynamo rollout history) |curl -s \$AGENT/")


def blocks_of(page, language):
    found = re.findall(rf"^```{language}\n(.*?)^```$", page.read_text(), re.M | re.S)
    return "".join(found).replace("\\\n", "")


def run(command, environment):
    done = subprocess.run(
        ["bash", "-c", command],
        cwd=REPOSITORY,
        env=environment,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=300,
    )
    return done.stdout


@pytest.fixture
def example_server(machine):
    """Returns the environment of a shell that has started the server."""
    environment = {name: value for name, value in machine.environment().items() if not name.startswith("XDG_")}
    environment |= {"HOME": str(machine.folder), "DYNAMOD_PORT": str(machine.port), "HF_HUB_OFFLINE": "1"}
    environment["PATH"] = f"{install_plugin(machine.folder / 'bin')}:{environment['PATH']}"
    port = free_port()
    start = blocks_of(REFERENCE / "gateway.md", "sh")
    start = start.replace("dynamod serve ", f"dynamod serve --port {port} ").replace(":8000", f":{port}")
    try:
        printed = run(f"set -e\n{start}\nenv", environment)
        exported = dict(re.findall(r"^(KUBECONFIG|GATEWAY|AGENT)=(.+)$", printed, re.M))
        assert len(exported) == 3, printed
        yield environment | exported
    finally:
        machine.dynamod("down", "--data-dir", machine.folder / "dynamod-serve")


@pytest.mark.parametrize(
    "page",
    [page for page in sorted(REFERENCE.glob("*.md")) if blocks_of(page, "console")],
    ids=lambda page: page.stem,
)
def test_the_examples_print_what_the_reference_shows(machine, example_server, page):
    for step in parse(blocks_of(page, "console")):
        command = step.command.replace("/tmp/", f"{machine.folder}/")
        expected = [line if line == "..." else line.replace("...", "{...}") for line in step.expected]
        deadline = time.monotonic() + (PATIENCE_SECONDS if ONLY_READS.match(command) else 0)
        while not matches(expected, (printed := run(command, example_server)).splitlines()):
            assert time.monotonic() < deadline, f"$ {step.command}\n{printed}"
            time.sleep(0.2)
