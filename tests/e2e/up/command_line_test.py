"""The first things that people type."""

import subprocess

import pytest

from conftest import DYNAMOD


def test_the_version_has_two_spellings(machine):
    assert machine.dynamod("--version").stdout == machine.dynamod("version").stdout != ""


def test_no_argument_lists_the_commands(machine):
    done = machine.dynamod()
    assert done.returncode == 2
    assert done.stdout == machine.dynamod("help").stdout
    for command in ("demo", "ask", "up", "runtime", "uninstall", "inject", "completion"):
        assert f"\n  {command} " in done.stdout


@pytest.mark.parametrize("command", [["up"], ["runtime", "install"]])
def test_help_describes_a_command_as_its_own_flag_does(machine, command):
    assert machine.dynamod("help", *command).stdout == machine.dynamod(*command, "--help").stdout != ""


@pytest.mark.parametrize(
    ("words", "meant"),
    [
        ("stop", '"down"'),
        ("restart", '"down"'),
        ("run", '"serve" or "ask"'),
        ("get", '"list"'),
        ("ls", '"list"'),
        ("ps", '"status"'),
        ("rm", '"delete"'),
        ("key rm", '"revoke"'),
        ("cache list", '"ls"'),
        ("kubectl stop", ""),
    ],
)
def test_a_word_of_another_tool_gets_the_command_that_does_the_same(machine, words, meant):
    done = machine.dynamod(*words.split())
    assert done.returncode == 2
    assert done.stderr.partition("Did you mean ")[2].partition("?")[0] == meant


def test_a_mistyped_command_gets_a_suggestion_and_stays_text(machine):
    done = machine.dynamod("stauts")
    assert done.returncode == 2
    assert 'Did you mean "status"?' in done.stderr
    assert "\x1b" not in machine.dynamod("\x1b[2J").stderr


@pytest.mark.parametrize(
    ("line", "completions"),
    [("ru", "runtime"), ("demo --engine mo", "mocker mock"), ("runtime rm v", "vllm vllm-serve")],
)
def test_bash_completes(line, completions):
    script = f"""source <("$0" completion bash)
        COMP_WORDS=("$0" {line}); COMP_CWORD=$((${{#COMP_WORDS[@]}} - 1)); _dynamod; echo "${{COMPREPLY[@]}}" """
    assert subprocess.check_output(["bash", "-c", script, DYNAMOD], text=True).strip() == completions


def test_a_service_link_sets_no_flag_but_a_number_does(machine, monkeypatch):
    missing = machine.folder / "none"
    monkeypatch.setenv("DYNAMOD_WORKER_PORT", "tcp://10.96.0.7:9090")
    assert str(missing) in machine.dynamod("operator", "--kubeconfig", missing).stderr
    monkeypatch.setenv("DYNAMOD_WORKER_PORT", "99999")
    assert "is not a port" in machine.dynamod("operator", "--kubeconfig", missing).stderr


def test_inject_reads_a_pipe_and_keeps_its_notes_out_of_the_yaml(machine):
    workload = "{kind: Deployment, spec: {template: {spec: {containers: [{name: e, image: vllm/vllm-openai}]}}}}"
    done = machine.dynamod("inject", "-f", "-", "--base-model", "org/base", stdin=workload)
    assert done.stdout.startswith("---\nkind: Deployment\n")
    assert "name: dynamod-agent" in done.stdout
    assert "--enable-lora" in done.stderr
