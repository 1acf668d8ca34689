"""Runs the commands of the README and the guides, applies the examples, and checks the command line reference.

walkthrough.py says which blocks of a page are run, and how their output is compared.
"""

import dataclasses
import hashlib
import os
import re
import shutil
import subprocess

import pytest

from conftest import DYNAMOD, EXAMPLES, REPOSITORY
from integrity_test import RECORDED, sign
from walkthrough import Step, Walkthrough, matches, steps_of


@pytest.mark.parametrize(
    ("page", "answer", "count"),
    [
        ("docs/models.md", "mock answer from adapter acme/support", 2),
        ("docs/demo.md", "mock answer from adapter captain", 2),
        ("docs/publishing.md", "mock answer from adapter policy@", 1),
        ("docs/folders.md", "mock answer from adapter acme/support@", 1),
        ("docs/idle.md", "mock answer from adapter support@", 1),
        ("docs/serving.md", "mock answer from adapter robot", 1),
        ("docs/rollouts.md", "mock answer from adapter support", 1),
        ("docs/retraining.md", "mock answer from adapter support@", 2),
        ("docs/one-machine.md", "mock answer from adapter my-custom-lora", 1),
        ("docs/placement.md", "mock answer from adapter rare", 1),
        ("docs/clients.md", "mock answer from adapter support", 3),
        ("docs/tutorial.md", "mock answer from adapter pirate", 1),
        ("docs/base-weights.md", "condition met", 2),
        ("docs/second-base-model.md", "mock answer from adapter legal", 1),
        ("docs/new-base-model.md", "mock answer from adapter support@69f18b2e", 2),
        ("docs/tenants.md", "mock answer from adapter acme/support", 1),
        ("docs/requests.md", "mock answer from adapter support", 1),
        ("docs/security.md", "mock answer from adapter private", 1),
        ("docs/reference/adapters.md", "RankTooHigh", 1),
    ],
)
def test_the_commands_of_a_page_work(machine, page, answer, count):
    printed = Walkthrough(machine).follow(steps_of(REPOSITORY / page))
    assert printed.count(answer) >= count, printed


def test_the_dashboard_of_the_daily_commands_is_served(machine):
    printed = Walkthrough(machine).follow(steps_of(REPOSITORY / "docs/kubectl.md"))
    assert "mock answer from adapter acme/support" in printed and "<title>dynamod" in printed, printed


def test_the_api_server_accepts_the_injected_deployment(machine):
    steps = steps_of(REPOSITORY / "docs/plain-engines.md")
    steps[0].commands[:0] = ["dynamod up --detach", "export KUBECONFIG=~/.local/state/dynamod/kubeconfig"]
    names = "kubectl apply --dry-run=server -f injected.yaml -o jsonpath={..containers[*].name}"
    steps.append(dataclasses.replace(steps[-1], commands=[names], output="vllm-openai dynamod-agent"))
    Walkthrough(machine).follow(steps)


def test_the_command_of_the_service_serves_until_sigterm(machine):
    page = REPOSITORY / "docs/service.md"
    blocks = re.findall(r"^```bash\n(.*?)^```", page.read_text(), re.M | re.S)
    command = re.search(r"^ExecStart=%h/.local/bin/(.*)", page.read_text().replace("\\\n", ""), re.M)[1]
    commands = [
        *blocks[0].splitlines(),
        "mkdir ~/adapters && cp -r examples/adapters/pirate ~/adapters/support-v1",
        command.replace("%h", "$HOME").replace("0.0.0.0", "127.0.0.1") + " &",
        blocks[1].splitlines()[-1],
        "curl -s http://127.0.0.1:8000/v1/models",
        "kill $! && wait $!",
    ]
    assert "invalid_api_key" in Walkthrough(machine).follow([Step(page, 1, "", commands, None)])


def test_the_commands_of_the_readme_work_on_the_demo(machine):
    steps = steps_of(REPOSITORY / "README.md")
    steps[0].commands[:0] = ["dynamod demo --detach"]
    steps[2].commands.append("dynamod down")
    printed = Walkthrough(machine).follow(steps)
    assert printed.count("mock answer from adapter support") == 2 and "canary version" in printed, printed
    assert "rolled back to revision 1" in printed


def test_the_commands_of_the_guides_work_on_the_demo(machine):
    answers = {
        "monitoring": 'state="ready"} 2',
        "troubleshooting": "BROKEN",
        "operations": "my-deployment condition met",
    }
    guides = [steps_of(REPOSITORY / f"docs/{page}.md") for page in answers]
    # Each guide starts and stops the demo. To save time they share that of the first, which has one more flag.
    starts = [guide[0].commands.pop(0) for guide in guides]
    stops = [guide[-1].commands.pop() for guide in guides]
    assert all(starts[0].startswith(start) for start in starts) and len(set(stops)) == 1
    for guide in guides:
        guide[0].commands.insert(0, "unset KUBECONFIG")
    steps = [step for guide in guides for step in guide]
    steps[0].commands.insert(0, starts[0])
    steps[-1].commands.append(stops[0])
    printed = Walkthrough(machine).follow(steps)
    assert [page for page, answer in answers.items() if answer not in printed] == [], printed


@pytest.mark.parametrize(
    ("shown", "printed", "expected"),
    [
        ("a   1", "a 1\n", True),
        ("a 1", "a 2", False),
        ("a", "a\nb", False),
        ("a\nb", "a", False),
        ("a\n...\nd", "a\nb\nc\nd", True),
        ("a\n...\nd", "a\nd", True),
        ("a\n...\nd", "a\nb\nc", False),
        ("a ... d", "a b c d", True),
        ("a ...", "a b\nc", False),
        ("w-79c85df5cf-pdcbj 3s ago", "w-55cb4dbb64-zmh7j 1m ago", True),
        ("sha256:0346b99f6313", "sha256:34180752022d", False),
    ],
)
def test_output_is_compared_without_what_differs_between_runs(shown, printed, expected):
    assert matches(shown, printed) == expected


def test_a_page_with_wrong_output_fails(machine, tmp_path, monkeypatch):
    monkeypatch.delenv("DYNAMOD_UPDATE_GENERATED", raising=False)
    page = tmp_path / "page.md"
    page.write_text("```sh\necho one\n```\n\n```text\ntwo\n```\n")
    with pytest.raises(AssertionError, match=r"page\.md:1 shows"):
        Walkthrough(machine).follow(steps_of(page))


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
