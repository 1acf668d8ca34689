"""Runs the commands of the README and the guides, and checks the generated command line reference."""

import os
import re
import subprocess

import pytest

from conftest import DYNAMOD, REPOSITORY
from harness import workers
from harness.ports import free_port
from plugin_fleet import install_plugin

# Other suites run these: tests/e2e/packages, cluster and demo.
RUN_ELSEWHERE = re.compile(r"make |helm |dynamod runtime install ")
# The real engine takes gigabytes; tests/e2e/demo checks its answers.
DEMO = "dynamod demo "
SERVE = "dynamod serve "


def commands_of(page):
    blocks = re.findall(r"^```sh\n(.*?)^```$", (REPOSITORY / page).read_text(), re.M | re.S)
    script = re.sub(r"\S+ +# with the mock engine: ", "", "".join(blocks))
    return script.replace("\\\n", "").splitlines()


@pytest.mark.parametrize(
    ("page", "answer", "count"),
    [
        ("README.md", "mock answer from adapter captain", 3),
        ("docs/serving.md", "mock answer from adapter robot", 1),
        ("docs/rollouts.md", "mock answer from adapter support", 1),
        ("docs/one-machine.md", "mock answer from adapter my-custom-lora", 1),
        ("docs/placement.md", "mock answer from adapter rare", 1),
        ("docs/clients.md", "mock answer from adapter rare", 3),
    ],
)
def test_the_commands_of_a_page_work(machine, page, answer, count):
    lines = [line.replace(DEMO, DEMO + "--engine mock ") for line in commands_of(page) if not RUN_ELSEWHERE.match(line)]
    port = free_port()
    lines = [
        line.replace(SERVE, f"{SERVE}--engine mock --port {port} ").replace("127.0.0.1:8000", f"127.0.0.1:{port}")
        for line in lines
    ]
    environment = {name: value for name, value in machine.environment().items() if not name.startswith("XDG_")}
    environment |= {"HOME": str(machine.folder), "DYNAMOD_PORT": str(machine.port)}
    sdks = workers.ensure_environment("sdks") / "bin"
    environment["PATH"] = f"{install_plugin(machine.folder / 'bin')}:{sdks}:{environment['PATH']}"
    try:
        done = subprocess.run(
            ["bash", "-eux", "-o", "pipefail", "-c", "\n".join(lines)],
            cwd=REPOSITORY,
            env=environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=600,
        )
    finally:
        for kubeconfig in machine.folder.rglob("kubeconfig"):
            machine.dynamod("down", "--data-dir", kubeconfig.parent)
    assert done.returncode == 0, done.stdout + done.stderr
    assert done.stdout.count(answer) >= count, done.stdout


def test_the_command_line_reference_is_current():
    page = REPOSITORY / "docs" / "reference" / "cli.md"
    printed = subprocess.check_output([DYNAMOD, "help", "--markdown"], text=True, env={})
    if os.environ.get("DYNAMOD_UPDATE_GENERATED"):
        page.write_text(printed)
    assert page.read_text() == printed, "run this test with DYNAMOD_UPDATE_GENERATED=1"
