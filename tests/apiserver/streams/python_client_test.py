"""The Python client's `stream`, as its own end-to-end tests use it (they are not in its package)."""

import http.server
import socketserver
import threading

import pytest
from kubernetes import client, config
from kubernetes.client.rest import ApiException
from kubernetes.stream import portforward, stream

from conftest import LIMIT_SECONDS
from kubectl_test import Answer


@pytest.fixture
def core(pods, web):
    config.load_kube_config(str(pods.kubeconfig))
    return client.CoreV1Api()


def test_exec_gives_the_output(core):
    said = stream(core.connect_get_namespaced_pod_exec, "web", "default", command=["sh", "-c", "echo one; echo two >&2"],
                  stderr=True, stdin=False, stdout=True, tty=False)
    assert sorted(said.split()) == ["one", "two"]


def test_exec_talks_with_a_shell(core):
    shell = stream(core.connect_post_namespaced_pod_exec, "web", "default", command="/bin/sh", stderr=True, stdin=True,
                   stdout=True, tty=False, _preload_content=False)
    shell.write_stdin("echo test string 1\n")
    assert shell.readline_stdout(timeout=LIMIT_SECONDS) == "test string 1"
    assert shell.peek_stderr() == ""
    shell.write_stdin("echo test string 2 >&2\n")
    assert shell.readline_stderr(timeout=LIMIT_SECONDS) == "test string 2"
    shell.write_stdin("exit\n")
    shell.run_forever(timeout=LIMIT_SECONDS)
    assert not shell.is_open()
    assert shell.returncode == 0


@pytest.mark.parametrize("code", [0, 7])
def test_exec_tells_the_exit_code(core, code):
    ended = stream(core.connect_get_namespaced_pod_exec, "web", "default", command=["sh", "-c", f"exit {code}"], stderr=True,
                   stdin=False, stdout=True, tty=False, _preload_content=False)
    ended.run_forever(timeout=LIMIT_SECONDS)
    assert ended.returncode == code


def test_exec_carries_bytes(core):
    said = stream(core.connect_get_namespaced_pod_exec, "web", "default", command=["printf", "\\377\\000x"], stderr=True,
                  stdin=False, stdout=True, tty=False, binary=True)
    assert said == b"\xff\x00x"


def test_exec_ends_with_its_stdin(core):
    cat = stream(core.connect_post_namespaced_pod_exec, "web", "default", command=["cat"], stderr=True, stdin=True,
                 stdout=True, tty=False, binary=True, _preload_content=False)
    cat.write_stdin(b"a line\n")
    assert cat.readline_stdout(timeout=LIMIT_SECONDS) == b"a line"
    cat.close_channel(0)
    cat.run_forever(timeout=LIMIT_SECONDS)
    assert cat.returncode == 0


def test_logs(core, web):
    (web / "main.log").write_text("a\nb\n")
    # With its content loaded, this client gives the text "b'b\\n'", on every server.
    assert core.read_namespaced_pod_log("web", "default", tail_lines=1, _preload_content=False).data == b"b\n"
    with pytest.raises(ApiException) as refused:
        core.read_namespaced_pod_log("web", "default", tail_lines=-1)
    assert refused.value.status == 422


class Echo(socketserver.BaseRequestHandler):
    def handle(self):
        while data := self.request.recv(65536):
            self.request.sendall(data)


def receive(connection, size: int) -> bytes:
    text = b""
    while len(text) < size and (piece := connection.recv(65536)):
        text += piece
    return text


def test_port_forward_of_several_ports_one_of_them_closed(core):
    servers = [socketserver.ThreadingTCPServer(("127.0.0.1", 0), Echo) for _ in range(2)]
    for server in servers:
        threading.Thread(target=server.serve_forever, daemon=True).start()
    ports = [server.server_address[1] for server in servers]
    forward = portforward(core.connect_get_namespaced_pod_portforward, "web", "default", ports=",".join(map(str, [*ports, 1])))
    connections = [forward.socket(port) for port in ports]
    for port, connection in zip(ports, connections, strict=True):
        connection.settimeout(LIMIT_SECONDS)
        sent = str(port).encode() * 20_000
        connection.sendall(sent)
        assert receive(connection, len(sent)) == sent
    refused = forward.socket(1)
    refused.settimeout(LIMIT_SECONDS)
    assert refused.recv(10) == b""
    assert forward.error(1).startswith("error forwarding port 1 to pod web")
    assert [forward.error(port) for port in ports] == [None, None]
    for connection in [*connections, refused]:
        connection.close()
    for server in servers:
        server.shutdown()


def test_port_forward_of_http(core):
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Answer)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    port = server.server_port
    forward = portforward(core.connect_get_namespaced_pod_portforward, "web", "default", ports=str(port))
    socket = forward.socket(port)
    socket.settimeout(LIMIT_SECONDS)
    socket.sendall(b"GET /x HTTP/1.0\r\n\r\n")
    text = b""
    while piece := socket.recv(65536):
        text += piece
    assert text.endswith(b"/x" * 100_000)
    assert forward.error(port) is None
    socket.close()
    server.shutdown()
