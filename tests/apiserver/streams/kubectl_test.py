"""Unmodified kubectl: logs, exec, attach, cp and port-forward."""

import hashlib
import http.server
import os
import pty
import re
import select
import subprocess
import threading
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import pytest

from conftest import LIMIT_SECONDS


@pytest.fixture(params=["true", "false"], ids=["WebSocket", "SPDY"])
def wire(pods, request):
    """kubectl goes both ways: SPDY was its only one until 1.31, and is still that of client-go's older callers."""
    for what in ("REMOTE_COMMAND", "PORT_FORWARD"):
        pods.environment[f"KUBECTL_{what}_WEBSOCKETS"] = request.param


on_both_wires = pytest.mark.usefixtures("wire")


@on_both_wires
def test_exec_tells_output_errors_and_exit_code(pods, web):
    assert pods.kubectl("exec", "web", "--", "sh", "-c", "echo out; echo err >&2") == b"out\n"
    said = pods.kubectl("exec", "web", "--", "sh", "-c", "echo err >&2; exit 42", code=42)
    assert said == b"err\ncommand terminated with exit code 42\n"


@on_both_wires
def test_stdin_ends(pods, web):
    text = os.urandom(3_000_000)
    assert pods.kubectl("exec", "-i", "web", "--", "sha256sum", input=text).split()[0].decode() == hashlib.sha256(text).hexdigest()


@on_both_wires
def test_a_process_that_leaves_stdin_unread_loses_no_output(pods, web):
    assert pods.kubectl("exec", "-i", "web", "--", "head", "-c", "5", input=b"x" * 5_000_000) == b"xxxxx"


@on_both_wires
def test_large_output_arrives_whole(pods, web):
    size = 30_000_000
    with pods.start("exec", "web", "--", "head", "-c", size, "/dev/zero", stdout=subprocess.PIPE) as running:
        assert len(running.stdout.read()) == size
    assert running.returncode == 0


@on_both_wires
def test_a_terminal_has_the_size_of_ours(pods, web):
    ours, theirs = pty.openpty()
    os.set_inheritable(theirs, True)
    subprocess.run(["stty", "rows", "33", "cols", "101"], stdin=theirs, check=True)
    # The size comes by a message of its own, perhaps after the start.
    script = "until test \"$(stty size)\" = '33 101'; do :; done; test -t 0 && echo it-is-a-terminal"
    running = subprocess.Popen(pods.command("exec", "-it", "web", "--", "sh", "-c", script), env=pods.environment,
                               stdin=theirs, stdout=theirs, stderr=theirs, start_new_session=True)
    os.close(theirs)
    text = read_until(ours, b"it-is-a-terminal")
    assert running.wait(LIMIT_SECONDS) == 0, text
    os.close(ours)


def read_until(descriptor: int, wanted: bytes) -> bytes:
    text = b""
    deadline = time.monotonic() + LIMIT_SECONDS
    while wanted not in text:
        assert select.select([descriptor], [], [], deadline - time.monotonic())[0], text
        text += os.read(descriptor, 65536)
    return text


@on_both_wires
def test_attach_speaks_with_the_container(pods, web):
    assert pods.kubectl("attach", "-i", "web", input=b"hello\n") == b"hello\n"


@on_both_wires
def test_cp_takes_a_folder_there_and_back(pods, web, tmp_path):
    there = tmp_path / "there"
    (there / "deep").mkdir(parents=True)
    (there / "deep" / "file").write_bytes(os.urandom(1_000_000))
    (there / "empty").touch()
    copied = tmp_path.name
    pods.kubectl("cp", there, f"web:{copied}")
    assert (web / copied / "deep" / "file").read_bytes() == (there / "deep" / "file").read_bytes()
    pods.kubectl("cp", f"web:{copied}", tmp_path / "back")
    assert (tmp_path / "back" / "deep" / "file").read_bytes() == (there / "deep" / "file").read_bytes()
    assert (tmp_path / "back" / "empty").exists()


def test_logs_by_container_by_tail_and_followed(pods):
    folder = pods.add("two", ["main", "side"], **{"kubectl.kubernetes.io/default-container": "side"})
    (folder / "main.log").write_text("one\ntwo\nthree\n")
    (folder / "side.log").write_text("aside\n")
    assert pods.kubectl("logs", "two", "-c", "main", "--tail=2") == b"two\nthree\n"
    assert pods.kubectl("logs", "two") == b"aside\n"
    with pods.start("logs", "-f", "two", "-c", "main", stdout=subprocess.PIPE) as following:
        assert [following.stdout.readline() for _ in range(3)] == [b"one\n", b"two\n", b"three\n"]
        with (folder / "main.log").open("a") as log:
            log.write("four\n")
        assert following.stdout.readline() == b"four\n"
        (folder / "main.log").unlink()  # the container has ended
        assert following.stdout.read() == b""
    assert following.returncode == 0


def test_refusals_are_those_of_kubernetes(pods, web):
    pods.add("young", ["main"])
    said = pods.kubectl("logs", "young", code=1).decode()
    assert said == ('Error from server (BadRequest): container "main" in pod "young" is waiting to start: '
                    "ContainerCreating\n")
    assert "container none is not valid for pod web" in pods.kubectl("exec", "web", "-c", "none", "--", "ls", code=1).decode()


class Answer(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = self.path.encode() * 100_000
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


@on_both_wires
def test_port_forward_carries_many_connections_at_once(pods, web):
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Answer)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    with pods.start("port-forward", "web", f":{server.server_port}", stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as forward:
        line = forward.stdout.readline().decode()
        threading.Thread(target=forward.stdout.read, daemon=True).start()  # it says each connection
        local = re.match(r"Forwarding from 127.0.0.1:(\d+) ->", line)
        assert local, line

        def fetch(number: int) -> bool:
            with urllib.request.urlopen(f"http://127.0.0.1:{local[1]}/{number}", timeout=LIMIT_SECONDS) as answer:
                return answer.read() == f"/{number}".encode() * 100_000

        with ThreadPoolExecutor(8) as threads:
            assert all(threads.map(fetch, range(24)))
        assert forward.poll() is None
        forward.terminate()
    server.shutdown()


@on_both_wires
def test_port_forward_says_when_nobody_listens(pods, web):
    with pods.start("port-forward", "web", ":1", stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as forward:
        local = re.match(r"Forwarding from 127.0.0.1:(\d+) ->", forward.stdout.readline().decode())[1]
        try:
            urllib.request.urlopen(f"http://127.0.0.1:{local}/", timeout=LIMIT_SECONDS)
        except OSError:
            pass
        text = b""
        while b"refused" not in text:
            line = forward.stdout.readline()
            assert line, text
            text += line
        assert b"error forwarding port 1 to pod web" in text
        forward.terminate()
