"""Runs the commands of the README and the guides, applies the examples, and checks the command line reference."""

import hashlib
import os
import re
import shutil
import subprocess

import pytest

from conftest import DYNAMOD, EXAMPLES, REPOSITORY
from harness import workers
from harness.ports import free_port
from integrity_test import RECORDED, sign
from plugin_fleet import install_plugin

# Other suites run these: tests/e2e/packages, cluster and demo.
RUN_ELSEWHERE = re.compile(r"make |helm |dynamod runtime install ")
# The real engine takes gigabytes; tests/e2e/demo checks its answers.
DEMO = "dynamod demo "
SERVE = "dynamod serve "
# The reader opens the printed address, and then stops the server.
UI = "dynamod ui "
VISIT_UI = "exec 3< <(exec dynamod ui 2>&1); curl -fsS --compressed $(grep -om1 'http://[^ ]*' <&3) || true; kill $! "


def commands_of(page):
    blocks = re.findall(r"^```sh\n(.*?)^```$", (REPOSITORY / page).read_text(), re.M | re.S)
    script = re.sub(r"\S+ +# with the mock engine: ", "", "".join(blocks))
    return script.replace("\\\n", "").splitlines()


def output_of(machine, commands):
    lines = [line.replace(DEMO, DEMO + "--engine mock ") for line in commands if not RUN_ELSEWHERE.match(line)]
    port = free_port()
    lines = [
        line.replace(SERVE, f"{SERVE}--engine mock --port {port} ")
        .replace("127.0.0.1:8000", f"127.0.0.1:{port}")
        .replace("127.0.0.1:9464", f"127.0.0.1:{port}")
        .replace(UI, VISIT_UI)
        .replace(" 8000:8000", f" {port}:8000")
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
    return done.stdout


@pytest.mark.parametrize(
    ("page", "answer", "count"),
    [
        ("README.md", "mock answer from adapter pirate", 1),
        ("docs/demo.md", "mock answer from adapter captain", 2),
        ("docs/publishing.md", "mock answer from adapter policy-v1", 1),
        ("docs/serving.md", "mock answer from adapter robot", 1),
        ("docs/rollouts.md", "mock answer from adapter support", 1),
        ("docs/one-machine.md", "mock answer from adapter my-custom-lora", 1),
        ("docs/placement.md", "mock answer from adapter rare", 1),
        ("docs/clients.md", "mock answer from adapter rare", 3),
        ("docs/tutorial.md", "mock answer from adapter pirate", 1),
        ("docs/kubectl.md", "mock answer from adapter acme/support", 1),
        ("docs/tenants.md", "mock answer from adapter acme/support", 1),
        ("docs/security.md", "mock answer from adapter private", 1),
    ],
)
def test_the_commands_of_a_page_work(machine, page, answer, count):
    printed = output_of(machine, commands_of(page))
    assert printed.count(answer) >= count, printed


def test_the_commands_of_the_guides_work_on_the_demo(machine):
    answers = {
        "monitoring": 'state="ready"} 2',
        "plain-engines": "name: dynamod-agent",
        "dashboard": "<title>dynamod",
        "troubleshooting": "still broken",
        "operations": "my-deployment condition met",
    }
    guides = [commands_of(f"docs/{page}.md") for page in answers]
    # Each guide starts and stops the demo. To save time they share that of the first, which has one more flag.
    start, *_, stop = guides[0]
    assert all(start.startswith(guide[0]) and guide[-1] == stop for guide in guides)
    printed = output_of(machine, [start, *(line for guide in guides for line in guide[1:-1]), stop])
    assert [page for page, answer in answers.items() if answer not in printed] == [], printed


def test_the_examples_that_no_page_runs_work(machine):
    machine.start(f"--image-map={EXAMPLES}/mock/images.yaml", "-f", EXAMPLES / "mock/my-fleet.yaml")
    machine.kubectl("create", "--dry-run=server", "-n", "default", "-f", EXAMPLES / "tutorial")

    machine.kubectl("apply", "-f", EXAMPLES / "security/api-keys.yaml")
    listed = machine.dynamod("kubectl", "key", "list", "--secret=gateway-keys")
    for tenant in ("acme", "batch"):
        key_id = hashlib.sha256(f"example-key-of-{tenant}".encode()).hexdigest()[:12]
        assert re.search(rf"^{tenant} +{key_id}", listed.stdout, re.M), listed.stdout + listed.stderr

    adapter = shutil.copytree(RECORDED / "adapter", machine.folder / "adapter")
    sign(adapter, "p256")
    manifest = machine.folder / "signed.yaml"
    manifest.write_text(re.sub(r"s3://\S+", adapter.as_uri(), (EXAMPLES / "security/signed.yaml").read_text()))
    machine.kubectl("apply", "-f", manifest)
    machine.kubectl("wait", "dynamomodel/signed", "--for=condition=Ready", "--timeout=2m")
    assert machine.get("dynamomodel", "signed")["status"]["accepted"]["integrity"]


def test_the_command_line_reference_is_current():
    page = REPOSITORY / "docs" / "reference" / "cli.md"
    printed = subprocess.check_output([DYNAMOD, "help", "--markdown"], text=True, env={})
    if os.environ.get("DYNAMOD_UPDATE_GENERATED"):
        page.write_text(printed)
    assert page.read_text() == printed, "run this test with DYNAMOD_UPDATE_GENERATED=1"
