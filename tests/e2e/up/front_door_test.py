"""What a newcomer sees of the demo and of `status`. Each test has its own network, because the ports are fixed."""

import fcntl
import os
import pty
import re
import shlex
import struct
import subprocess
import sys
import termios

import pytest

from conftest import eventually
from harness.metadata import NO_METADATA
from harness.paths import DYNAMOD

URL = "http://127.0.0.1:8800/v1"
DEMO = "dynamod demo --engine mock --detach"
LISTENER = "import socket, sys; server = socket.create_server(('127.0.0.1', 8800)); print(flush=True); sys.stdin.read()"


class Newcomer:
    def __init__(self, home, holder):
        self.home = home
        self.prefix = ["nsenter", f"--target={holder}", "--net"]
        if os.geteuid() != 0:
            self.prefix += ["--user", "--preserve-credentials"]
        path = f"{DYNAMOD.parent}:{os.environ['PATH']}"
        self.environment = {"HOME": str(home), "PATH": path, "TERM": "xterm", "HF_HUB_OFFLINE": "1", **NO_METADATA}

    def start(self, script, **options):
        return subprocess.Popen([*self.prefix, "sh", "-ec", script], cwd=self.home, env=self.environment, **options)

    def run(self, script, status=0):
        with self.start(script, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
            printed = process.communicate(timeout=600)[0]
        assert process.returncode == status, printed
        return printed

    def on_terminal(self, script, until=None):
        """Returns what it prints to 80 columns, until it ends or has printed `until`."""
        ours, theirs = pty.openpty()
        fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("HHHH", 24, 80, 0, 0))
        printed = b""
        with self.start(script, stdin=subprocess.DEVNULL, stdout=theirs, stderr=theirs) as process:
            os.close(theirs)
            try:
                while until is None or until.encode() not in printed:
                    printed += os.read(ours, 4096)
                process.terminate()
            except OSError:  # The last writer has closed the terminal.
                pass
        os.close(ours)
        return printed.decode().replace("\r\n", "\n")

    def ask(self, url, model):
        body = shlex.quote(f'{{"model": "{model}", "prompt": "Hello"}}')
        return self.run(f"curl -fsS --retry 30 --retry-all-errors --retry-delay 1 {url}/completions -d {body}")


@pytest.fixture
def user(machine):
    unshare = ["unshare", "--net"] + (["--map-root-user"] if os.geteuid() != 0 else [])
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen([*unshare, "sh", "-ec", "ip link set lo up; echo; exec cat"], **pipes) as holder:
        assert holder.stdout.readline()
        made = Newcomer(machine.folder, holder.pid)
        yield made
        for kubeconfig in list(made.home.rglob("kubeconfig")):
            machine.dynamod("down", "--data-dir", kubeconfig.parent)


def url_in(printed):
    return printed.partition("API at ")[2].split()[0]


def test_the_demo_starts_with_few_lines_and_keeps_its_port_after_a_kill(user):
    printed = user.run(DEMO)
    start = printed.partition("$ dynamod ask")[0]
    assert not re.search("PodNotReady|endpoint|waiting|applied", start), start
    assert "The mock engine is starting" in start
    assert len(start.splitlines()) <= 12, start
    assert url_in(printed) == URL
    assert "adapter robot" in user.ask(URL, "robot")

    other = user.run(f"{DEMO} --data-dir other")
    assert "Port 8800 is in use" in other
    assert url_in(other) != URL
    user.run("dynamod down --data-dir other")

    process = re.search(r"as process (\d+)", user.run("dynamod status"))[1]
    user.run(f"kill -9 {process}")
    eventually(lambda: user.run("dynamod status >/dev/null 2>&1 || echo gone"), "the end")
    assert url_in(user.run(DEMO)) == URL


def test_a_taken_port_does_not_stop_the_demo(user):
    user.run(f"{DEMO}; dynamod down")
    listen = f"exec {sys.executable} -c {shlex.quote(LISTENER)}"
    with user.start(listen, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as listener:
        assert listener.stdout.readline()
        printed = user.run(DEMO)
        assert "Port 8800 is in use" in printed
        assert url_in(printed) != URL
        eventually(lambda: "Gateways: 1 of 1 ready" in user.run("dynamod status"), "one gateway")
        [url] = re.findall(r"^URL: (.*)", user.run("dynamod status"), re.M)
        assert url == url_in(printed)
        assert "adapter robot" in user.ask(url, "robot")


def test_the_demo_keeps_the_users_own_flags_for_the_gateway(user):
    user.run(DEMO)
    [manifest] = user.home.rglob("manifests/my-deployment.yaml")
    user.environment["KUBECONFIG"] = str(manifest.parents[2] / "kubeconfig")
    (user.home / "graph.yaml").write_text(manifest.read_text().replace(":8800", ":8801"))
    user.run(f"dynamod apply -f graph.yaml; dynamod down; {DEMO}")
    assert "adapter robot" in user.ask(URL.replace("8800", "8801"), "robot")


@pytest.mark.parametrize("flags", ["--hold-limit 31s", '["--hold-limit=31s"]'])
def test_the_next_start_adds_the_port_to_the_users_own_flags(user, flags):
    user.run(DEMO)
    [manifest] = user.home.rglob("manifests/my-deployment.yaml")
    user.environment["KUBECONFIG"] = str(manifest.parents[2] / "kubeconfig")
    user.run(f"kubectl annotate --overwrite dgd --all dynamod.dev/gateway-args={shlex.quote(flags)}; dynamod down")
    assert url_in(user.run(DEMO)) == URL
    assert "adapter robot" in user.ask(URL, "robot")
    assert "--hold-limit=31s" in user.run("kubectl get deployments -o yaml; dynamod down")

    listen = f"exec {sys.executable} -c {shlex.quote(LISTENER)}"
    with user.start(listen, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as listener:
        assert listener.stdout.readline()
        assert url_in(user.run(DEMO)) != URL
        assert "--hold-limit=31s" in user.run("kubectl get deployments -o yaml")


@pytest.mark.parametrize("variables", [{}, {"DYNAMOD_DATA_DIR": "my data"}])
def test_a_refused_canary_prints_the_commands_that_run_one(user, variables):
    user.environment |= variables
    user.run(DEMO)
    refusal = user.run("dynamod canary set my-lora s3://my-bucket/loras/robot --weight 10", status=1)
    advice = refusal.partition("This demo cannot run canaries")[2]
    assert advice in user.run("dynamod why my-lora", status=1)
    [manifest] = user.home.rglob("manifests/robot.yaml")
    canary = "spec:\n  canary: {source: {uri: 's3://my-bucket/my-lora'}, weight: 5}"
    (user.home / "robot.yaml").write_text(manifest.read_text().replace("spec:", canary))
    assert advice in user.run("dynamod apply -f robot.yaml", status=1)
    assert "gets 10 % of the requests" in user.run(advice.partition("\n")[2])


@pytest.mark.costly
def test_the_status_of_a_thousand_models_is_one_screen_in_each_spelling(user):
    user.run(f"{DEMO} --on-demand; dynamod canary set customer-0999 s3://my-bucket/loras/robot --weight 10")
    user.ask(URL, "customer-0999")
    for spelling in ("dynamod status", "dynamod kubectl status 2>/dev/null"):
        for text in (user.run(spelling), user.on_terminal(spelling)):
            lines = [line for line in text.splitlines() if not line.startswith("export KUBECONFIG=")]
            assert len(lines) < 23 and max(map(len, lines)) <= 80, text
            assert f"URL: {URL}" in lines and "Nothing needs attention." in lines, text
            assert re.search(r"^customer-0999 .* 10% ", text, re.M), text
    assert user.run("dynamod status -o wide").count("\ncustomer-") == 1000

    assert "\x1b[7mMODEL" in user.on_terminal("exec dynamod top", until="TTFT P95")
    for text in (user.on_terminal("NO_COLOR=1 exec dynamod top", until="TTFT P95"), user.run("dynamod top")):
        assert "TTFT P95" in text and not re.search(r"\x1b\[\d*m", text)


def test_only_a_terminal_gets_wrapped_messages(user):
    piped, shown = user.run("dynamod status", status=1), user.on_terminal("dynamod status")
    assert piped.count("\n") == 1 < shown.count("\n")
    assert shown.split() == piped.split()
    assert all(line.count("`") % 2 == 0 for line in shown.splitlines())


@pytest.mark.parametrize(("host", "has_requests"), [("127.0.0.1", True), ("0.0.0.0", False)])
def test_serve_shows_the_metrics_of_requests_but_not_past_its_keys(user, host, has_requests):
    (user.home / "keys").write_text("sesame-sesame-sesame\n")
    flags = f"--engine mock --detach --api-keys-file keys --metrics-bind-address {host}:9464"
    assert ("asks for no key" not in user.run(f"dynamod serve acme/base {flags}")) == has_requests
    user.run("DYNAMOD_API_KEY=sesame-sesame-sesame dynamod ask acme/base Hello")
    page = user.run("curl -fsS http://127.0.0.1:9464/metrics")
    assert "dynamod_leader" in page
    assert ('dynamod_gateway_requests_total{result="ok"} 1' in page) == has_requests
    families = re.findall(r"^# TYPE (\S+)", page, re.M)
    assert len(families) == len(set(families))
    clients = "curl -sS http://127.0.0.1:8000/metrics"
    assert "invalid_api_key" in user.run(clients)
    assert "--metrics-bind-address" in user.run(f"{clients} -H 'Authorization: Bearer sesame-sesame-sesame'")
