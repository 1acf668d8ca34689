"""The gateway as a process: its threads, sockets, TLS, key file and drain. A script is its API server and its agent."""

import hashlib
import http.client
import json
import signal
import socket
import ssl
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from conftest import START_SECONDS, eventually
from harness.certificates import Authority
from harness.paths import DYNAMOD
from harness.ports import free_port
from harness.process import Process

URI = "s3://bucket/a"


def digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


class Script(BaseHTTPRequestHandler):
    """A streamed answer waits after its first event until the test sets `resume`."""

    def log_message(self, *_) -> None:
        pass

    def begin(self, content_type: str = "application/json") -> None:
        self.send_response(200)
        self.send_header("Content-Type", content_type)
        self.send_header("x-dynamod-load", "hit")
        self.end_headers()

    def do_GET(self) -> None:
        self.begin()
        if self.path == "/v1/holdings":
            update = {"epoch": "1", "sequence": 1, "ready": True, "capabilities": ["carry", "on-demand"]}
            while not self.server.stopping.is_set():
                self.wfile.write(json.dumps(update | {"snapshot": update["sequence"] == 1}).encode() + b"\n")
                update["sequence"] += 1
                self.server.stopping.wait(0.5)
        elif "watch=" in self.path:
            self.server.stopping.wait()
        else:
            items = self.server.pods if "/pods" in self.path else self.server.models
            self.wfile.write(json.dumps({"metadata": {"resourceVersion": "1"}, "items": items}).encode())

    def do_POST(self) -> None:
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if not request.get("stream"):
            self.begin()
            self.wfile.write(json.dumps({"prompt": digest(request.get("prompt", ""))}).encode())
            return
        self.begin("text/event-stream")
        self.wfile.write(b"data: 1\n\n")
        self.server.resume.wait()
        self.wfile.write(b"data: [DONE]\n\n")


class Cluster(ThreadingHTTPServer):
    """One worker, and the OnDemand adapter `a`."""

    request_queue_size = 128

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Script)
        self.stopping, self.resume = threading.Event(), threading.Event()
        names = {"namespace": "default", "uid": "1", "resourceVersion": "1"}
        labels = {"nvidia.com/dynamo-base-model-hash": digest("base")[:8]}
        agent = {"name": "dynamod-agent", "env": [{"name": "DYN_SYSTEM_PORT", "value": str(self.server_port)}]}
        self.pods = [
            {
                "metadata": names | {"name": "worker", "labels": labels},
                "spec": {"containers": [agent]},
                "status": {"podIP": "127.0.0.1"},
            }
        ]
        spec = {"baseModelName": "base", "modelType": "lora", "source": {"uri": URI}}
        self.models = [
            {
                "metadata": names | {"name": "a"},
                "spec": spec | {"placement": {"policy": "OnDemand"}},
                "status": {"accepted": {"modelName": "a", "sourceHash": digest(URI), "revision": "1"}},
            }
        ]

    def handle_error(self, *_) -> None:
        """The gateway closes connections on purpose."""


class Gateway:
    def __init__(self, folder, cluster: Cluster):
        self.folder, self.cluster = folder, cluster
        self.port, self.metrics_port = free_port(), free_port()
        self.process: Process | None = None
        config = {
            "clusters": [{"name": "test", "cluster": {"server": f"http://127.0.0.1:{cluster.server_port}"}}],
            "users": [{"name": "test", "user": {}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "current-context": "test",
        }
        (folder / "config").write_text(json.dumps(config))
        self.command = [DYNAMOD, "gateway", f"--kubeconfig={folder}/config", "--host=127.0.0.1", "--threads=3"]
        self.command += [f"--port={self.port}", f"--metrics-port={self.metrics_port}"]

    def start(self, *flags: str) -> None:
        self.process = Process("gateway", [*self.command, *flags], self.folder / "gateway.log")
        self.process.wait_until(lambda: self.probe("/readyz") == 200, START_SECONDS, "readiness")

    def probe(self, path: str) -> int | None:
        connection = http.client.HTTPConnection("127.0.0.1", self.metrics_port, timeout=START_SECONDS)
        try:
            connection.request("GET", path)
            return connection.getresponse().status
        except ConnectionError:
            return None
        finally:
            connection.close()

    def post(self, body: dict, headers: dict | None = None, tls: ssl.SSLContext | None = None):
        if tls:
            connection = http.client.HTTPSConnection("127.0.0.1", self.port, timeout=START_SECONDS, context=tls)
        else:
            connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=START_SECONDS)
        connection.request("POST", "/v1/completions", json.dumps(body | {"model": "a"}), headers or {})
        return connection.getresponse()

    def accepts_connections(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0


@pytest.fixture
def gateway(tmp_path):
    cluster = Cluster()
    threading.Thread(target=cluster.serve_forever, args=(0.05,), daemon=True).start()
    made = Gateway(tmp_path, cluster)
    yield made
    if made.process:
        made.process.kill()
    cluster.stopping.set()
    cluster.resume.set()
    cluster.shutdown()
    cluster.server_close()


def test_threads_share_the_memory_for_bodies_and_refuse_oversize_ones(gateway):
    gateway.start("--body-memory-mib=4", "--hold-limit=5m", "--drain-delay=0s")
    prompts = [str(number) * size for number in range(6) for size in (10, 100_000, 1_500_000)]
    with ThreadPoolExecutor(len(prompts)) as pool:
        answers = list(pool.map(lambda prompt: json.load(gateway.post({"prompt": prompt})), prompts))
    assert answers == [{"prompt": digest(prompt)} for prompt in prompts]

    refused = gateway.post({}, {"Content-Length": str(2**40)})
    assert refused.status == 413
    assert "32 MiB" in json.load(refused)["error"]["message"]
    assert gateway.process.stop(START_SECONDS) == 0


def test_certificates_and_keys_are_rotated_without_a_restart(gateway, tmp_path):
    secret = tmp_path / "secret"

    def mount(name: str) -> ssl.SSLContext:
        """Swaps a symbolic link, as the kubelet does."""
        authority = Authority(tmp_path / name)
        authority.server("tls", ["IP:127.0.0.1"])
        (authority.folder / "keys").write_text(f"key-{name}\n")
        (tmp_path / "link").symlink_to(authority.folder)
        (tmp_path / "link").replace(secret)
        return ssl.create_default_context(cafile=authority.certificate)

    def status(key: str, tls: ssl.SSLContext) -> int | None:
        try:
            return gateway.post({}, {"Authorization": f"Bearer {key}"}, tls).status
        except ssl.SSLCertVerificationError:
            return None

    old = mount("old")
    files = [f"--tls-cert-file={secret}/tls.crt", f"--tls-key-file={secret}/tls.key", f"--api-keys-file={secret}/keys"]
    gateway.start("--access-log", *files)
    assert (status("key-old", old), status("key-new", old)) == (200, 401)
    new = mount("new")
    eventually(lambda: status("key-new", new) == 200, "the new certificate and key")
    assert status("key-old", new) == 401
    log = gateway.process.log.read_text()
    assert "status=401 result=unauthorized" in log
    assert "key-old" not in log


def test_sigterm_fails_readiness_before_the_port_closes(gateway):
    gateway.start("--drain-delay=1h")
    gateway.process.signal(signal.SIGTERM)
    eventually(lambda: gateway.probe("/readyz") == 500, "failing readiness")
    assert gateway.probe("/livez") == 200
    response = gateway.post({})
    assert (response.status, response.headers["Connection"]) == (200, "close")


def test_a_stream_finishes_during_the_drain(gateway):
    gateway.start("--drain-delay=0s", "--drain-limit=1h")
    stream = gateway.post({"stream": True})
    gateway.process.signal(signal.SIGTERM)
    eventually(lambda: not gateway.accepts_connections(), "a closed port")
    gateway.cluster.resume.set()
    assert stream.read() == b"data: 1\n\ndata: [DONE]\n\n"
    eventually(lambda: gateway.process.exit_code == 0, "a clean exit")


def test_a_stream_is_cut_off_at_the_drain_limit(gateway):
    gateway.start("--drain-delay=0s", "--drain-limit=1ms")
    stream = gateway.post({"stream": True})
    assert gateway.process.stop(START_SECONDS) == 0
    with pytest.raises((http.client.IncompleteRead, ConnectionError)):
        stream.read()


@pytest.mark.parametrize(
    ("flags", "message"),
    [
        (["--frontend-url=https://127.0.0.1/v1"], "write it as http://HOST:PORT"),
        (["--tls-cert-file=config"], "requires --tls-key-file"),
        (["--tls-cert-file=config", "--tls-key-file=config"], "config, config: "),
        (["--api-keys-file=none"], "none"),
        (["--api-keys-file=config"], "config: line 1"),
        (["--hold-limit=30"], '--hold-limit: "30" is not a duration'),
        (["--hold-limit=1h"], "at most 5m"),
    ],
)
def test_wrong_settings_are_refused_at_the_start(gateway, flags, message):
    command = [*gateway.command, *flags]
    done = subprocess.run(command, cwd=gateway.folder, text=True, capture_output=True, timeout=START_SECONDS)
    assert done.returncode in (1, 2)
    assert message in done.stderr
