"""The everyday commands of `kubectl dynamo`: add, status, top, ask and completion."""

import contextlib
import http.server
import json
import os
import pty
import re
import select
import signal
import subprocess
import termios
import threading
import urllib.request

import pytest

from conftest import EXAMPLES, START_SECONDS, eventually
from harness.ports import free_port
from plugin_fleet import BASE, NAMESPACE, WAIT

MODELS = {"apiGroups": ["nvidia.com"], "resources": ["dynamomodels"], "verbs": ["get", "list", "watch", "create"]}


class Terminal:
    """A context manager: `kubectl dynamo WORDS` on a pseudo-terminal."""

    def __init__(self, plugin, *words: str):
        self.screen, theirs = pty.openpty()
        termios.tcsetwinsize(theirs, (30, 120))
        environment = plugin.environment(TERM="xterm")
        streams = {"stdin": theirs, "stdout": theirs, "stderr": theirs}
        self.process = subprocess.Popen(["setsid", "--ctty", "kubectl", "dynamo", *words], env=environment, **streams)
        os.close(theirs)
        self.text = ""

    def __enter__(self) -> Terminal:
        return self

    def __exit__(self, *_) -> None:
        self.process.kill()
        self.process.wait()
        os.close(self.screen)

    def expect(self, pattern: str) -> None:
        def is_shown() -> bool:
            with contextlib.suppress(OSError):  # the program has ended
                while select.select([self.screen], [], [], 0)[0]:
                    self.text += os.read(self.screen, 1 << 16).decode()
            shown = re.search(pattern, self.text)
            assert shown or self.process.returncode is None, self.text
            self.process.poll()
            return bool(shown)

        eventually(is_shown, pattern)


@pytest.fixture
def stalled_download():
    """Yields the URL of an adapter, and an event. The second half of its weights waits for the event."""
    resume = threading.Event()

    class Handler(http.server.SimpleHTTPRequestHandler):
        def __init__(self, *arguments):
            super().__init__(*arguments, directory=EXAMPLES / "adapters")

        def copyfile(self, source, outputfile):
            content = source.read()
            outputfile.write(content[: len(content) // 2])
            if self.path.endswith(".safetensors"):
                resume.wait(START_SECONDS)
            with contextlib.suppress(ConnectionError):
                outputfile.write(content[len(content) // 2 :])

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}/robot", resume
        resume.set()
        server.shutdown()


@pytest.fixture(scope="module")
def greeter(plugin) -> subprocess.CompletedProcess:
    """The model Acme/Greeter, added without --base."""
    return plugin.dynamo("add", "Acme/Greeter", plugin.adapter("acme-greeter"), WAIT)


@contextlib.contextmanager
def requests_for(plugin, model: str):
    selector = "nvidia.com/dynamo-component-type=gateway"
    address = plugin.kubectl("get", "pods", "-l", selector, "-o", "jsonpath={.items[0].status.podIP}")
    body = json.dumps({"model": model, "messages": [{"role": "user", "content": "Hi"}]}).encode()
    request = urllib.request.Request(f"http://{address}:8000/v1/chat/completions", body)
    request.add_header("Content-Type", "application/json")
    stopping = threading.Event()

    def send() -> None:
        while not stopping.wait(0.05):
            urllib.request.urlopen(request, timeout=START_SECONDS).read()

    thread = threading.Thread(target=send)
    thread.start()
    try:
        yield
    finally:
        stopping.set()
        thread.join()


def test_add_reports_each_worker_and_suggests_a_command_that_works(plugin, greeter):
    lines = greeter.stdout.splitlines()
    assert lines[0] == "dynamomodel.nvidia.com/acme-greeter created"
    assert len(re.findall(r"^my-fleet-worker-\S+: loaded$", greeter.stdout, re.M)) == 2
    assert "\x1b" not in greeter.stdout
    answered = plugin.shell(lines[-1])
    assert "mock answer from adapter" in answered.stdout, answered.stderr
    assert re.fullmatch(r"\(stable version; sha256:\w{12}\)\n", answered.stderr)


def test_add_draws_the_download_on_a_terminal(plugin, stalled_download):
    url, resume = stalled_download
    with Terminal(plugin, "add", "downloaded", url, WAIT) as terminal:
        terminal.expect(r"my-fleet-worker-\S+ +\[=* +\] fetching [\d.]+ \w+ of [\d.]+ \w+")
        resume.set()
        terminal.expect(r"(?s)2/2 ready.*(\[=+\] loaded.*){2}is ready")
        assert terminal.process.wait(START_SECONDS) == 0


@pytest.mark.usefixtures("greeter")
def test_ask_without_a_prompt_chats_only_on_a_terminal(plugin):
    with Terminal(plugin, "ask", "acme-greeter", "--system", "Be brief.") as terminal:
        for turn in (1, 2):
            terminal.expect(rf"(?s)(>>> .*){{{turn}}}")
            os.write(terminal.screen, b"Hello\n")
            terminal.expect(rf"(?s)(mock answer from adapter.*){{{turn}}}>>> ")
        os.write(terminal.screen, b"\x04")
        assert terminal.process.wait(START_SECONDS) == 0
        assert terminal.text.count("(stable version; ") == 1
    assert "PROMPT is required" in plugin.dynamo("ask", "acme-greeter", stdin="Hello", status=2).stderr


def test_add_ends_early_when_waiting_does_not_help(plugin):
    failed = plugin.dynamo("add", "absent", "file:///no/such/adapter", "-n", NAMESPACE, "--timeout=1h", status=1)
    assert "There is nothing at the source" in failed.stderr
    assert f"kubectl dynamo why absent -n {NAMESPACE}\n" in failed.stderr
    first = plugin.dynamo("status", "-o", "wide").stdout.partition("\n\n")[0]
    assert "error: model absent: There is nothing at the source" in first
    assert plugin.shell(failed.stderr.rpartition("to remove it:")[2]).returncode == 0


def test_add_leaves_the_model_after_its_timeout_or_an_interrupt(plugin, stalled_download):
    with Terminal(plugin, "add", "interrupted", stalled_download[0]) as terminal:
        terminal.expect("fetching")
        terminal.process.send_signal(signal.SIGINT)
        terminal.expect("The model stays")
        assert terminal.process.wait(START_SECONDS) == 1
    failed = plugin.dynamo("add", "late", stalled_download[0], "--timeout=200ms", status=1)
    assert "dynamomodel/late is not ready within --timeout" in failed.stderr
    plugin.kubectl("delete", "dynamomodel", "interrupted", "late", "--wait=false")


def test_add_says_how_to_update_a_model_that_exists(plugin):
    plugin.dynamo("add", "twice", plugin.adapter("twice-1"), "--wait=false")
    uri = plugin.adapter("twice-2", "pirate")
    refused = plugin.dynamo("add", "twice", uri, status=1).stderr
    assert "dynamomodel/twice already exists" in refused
    assert plugin.shell(refused.splitlines()[-1]).returncode == 0
    assert plugin.kubectl("get", "dm", "twice", "-o", "jsonpath={.spec.source.uri}") == uri


def test_a_dry_run_needs_no_cluster_and_creates_nothing(plugin):
    words = "add", "dry", "s3://bucket/dry", "--base", BASE, "--max-replicas=2", "--secret=key"
    printed = plugin.dynamo(*words, "--dry-run", "-o", "yaml", KUBECONFIG="/no/such/file").stdout
    spec = json.loads(plugin.kubectl("apply", "--dry-run=server", "-o=json", "-f", "-", stdin=printed))["spec"]
    assert spec["placement"] == {"policy": "OnDemand", "maxReplicas": 2}
    assert spec["source"] == {"uri": "s3://bucket/dry", "secretRef": {"name": "key"}}
    assert json.loads(plugin.dynamo(*words, "--dry-run=server", "-o=json").stdout)["metadata"]["uid"]
    assert plugin.kubectl("get", "dm", "dry", "--ignore-not-found") == ""
    assert "bucket/dry does not exist" in plugin.dynamo("add", "dry", "bucket/dry", status=2).stderr
    assert "spec.source.uri" in plugin.dynamo("add", "dry", "ftp://bucket/dry", status=2).stderr


@pytest.mark.usefixtures("greeter")
def test_status_shows_workers_slots_and_models(plugin):
    plugin.dynamo("ask", "Acme/Greeter", "hello")
    text = plugin.dynamo("status", "-o", "wide").stdout
    assert re.search(rf"^{BASE} +2/2 +\d+/\d+ +\d+/64$", text, re.M)
    row = rf"^Acme/Greeter +{BASE} +Ready +All +2 +- +\w+ ago +acme-greeter +sha256:"
    assert re.search(row, text, re.M)
    document = json.loads(plugin.dynamo("-A", "status", "-o", "json").stdout)
    workers = [worker for worker in document["workers"] if worker["namespace"] == NAMESPACE]
    assert [(worker["engine"], worker["slots"]) for worker in workers] == [("mock", 32)] * 2
    assert "has no workers and no models" in plugin.dynamo("status", "-n", "kube-public").stdout


@pytest.mark.usefixtures("greeter")
def test_top_shows_traffic_once_in_a_pipe_and_live_on_a_terminal(plugin):
    with requests_for(plugin, "Acme/Greeter"), Terminal(plugin, "top") as terminal:

        def is_measured() -> bool:
            models = json.loads(plugin.dynamo("top", "-o", "json").stdout)["models"]
            return any(each["modelName"] == "Acme/Greeter" and each["stable"]["requestsPerSecond"] for each in models)

        eventually(is_measured, "requests in a sample")
        terminal.expect(r"(?s)\x1b\[\d+A.*Acme/Greeter +stable +[\d.]+ +0.0% .* 100.0%")
        terminal.process.send_signal(signal.SIGINT)
        assert terminal.process.wait(START_SECONDS) == 0
    with Terminal(plugin, "top") as terminal:
        terminal.expect("Requests: ")
        os.write(terminal.screen, b"q")
        assert terminal.process.wait(START_SECONDS) == 0
        assert termios.tcgetattr(terminal.screen)[3] & termios.ECHO
    assert "dynamod.dev/gateway=true" in plugin.dynamo("top", "-n", "kube-public", status=1).stderr


def test_ask_chooses_a_version_or_keeps_a_session_on_one(plugin):
    canary = {"source": {"uri": plugin.adapter("split-2", "robot")}, "weight": 50}
    plugin.add_model("split", plugin.adapter("split-1", "pirate"), canary=canary)
    eventually(lambda: plugin.shell("kubectl dynamo ask split Hi --version canary").returncode == 0, "the canary")
    answers = {
        version: plugin.dynamo("ask", "dm/split", "Hi", "--version", version) for version in ("stable", "canary")
    }
    assert answers["stable"].stdout != answers["canary"].stdout
    assert all(f"{version} version; " in answer.stderr for version, answer in answers.items())
    assert len({plugin.shell("dynamod ask split Hi --session one").stdout for _ in range(4)}) == 1
    assert 'Did you mean "split"?' in plugin.dynamo("ask", "splt", "-", stdin="Hi", status=1).stderr


@pytest.mark.usefixtures("greeter")
def test_kubectl_completes_commands_flags_and_names(plugin):
    def complete(*words: str) -> list[str]:
        return [line.partition("\t")[0] for line in plugin.kubectl("__complete", "dynamo", *words).splitlines()]

    assert complete("sta") == ["status", ":4"]
    assert complete("add", "--ba") == ["--base", ":4"]
    assert complete("add", "--base", "Qwen/Qwen3-0.") == [BASE, ":4"]
    assert complete("ask", "acme-") == ["acme-greeter", ":4"]
    assert complete("ask", "-n", "kube-public", "") == [":4"]
    assert complete("status", "-n", "dynamo-s") == [NAMESPACE, ":4"]
    assert complete("--context", "") == [plugin.kubectl("config", "current-context").strip(), ":4"]


def test_a_user_with_only_the_models_of_one_namespace_can_add_and_see_them(plugin):
    own = {"KUBECONFIG": plugin.user("author", MODELS)}
    added = plugin.dynamo("add", "authored", plugin.adapter("authored"), "--base", BASE, WAIT, **own)
    assert added.stdout.count(": loaded\n") == 2
    status = plugin.dynamo("status", "-o", "wide", **own)
    assert re.search(r"^authored .* Ready ", status.stdout, re.M)
    assert "Pods cannot be listed" in status.stderr
    assert "choose a namespace with -n" in plugin.dynamo("status", "-A", status=1, **own).stderr
    assert "list and watch pods" in plugin.dynamo("top", status=1, **own).stderr


def test_without_a_kubeconfig_it_uses_the_running_dynamod(plugin, tmp_path):
    (tmp_path / "dynamod").symlink_to(plugin.data)
    nothing = {"KUBECONFIG": "", "KUBERNETES_SERVICE_HOST": "", "HOME": str(tmp_path)}
    done = plugin.shell("dynamod kubectl status", XDG_STATE_HOME=str(tmp_path), **nothing)
    assert BASE in done.stdout
    assert f"{plugin.data}/kubeconfig" in done.stderr
    failed = plugin.shell("dynamod kubectl status", XDG_STATE_HOME=str(tmp_path / "none"), **nothing)
    assert (failed.returncode, "there is no kubeconfig" in failed.stderr) == (1, True)


def test_an_unreachable_api_server_is_named(plugin, tmp_path):
    server = f"https://127.0.0.1:{free_port()}"
    config = json.loads(plugin.kubectl("config", "view", "--raw", "-o", "json"))
    config["clusters"][0]["cluster"]["server"] = server
    (tmp_path / "config").write_text(json.dumps(config))
    for words in (["status"], ["add", "x", "s3://bucket/x"]):
        assert server in plugin.dynamo(*words, "--kubeconfig", tmp_path / "config", status=1).stderr
