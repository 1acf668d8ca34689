"""What bench/gateway measures: engines without a model, and nginx, vllm-router and dynamod in front of them.

Everything listens on local addresses of the benchmark's own network namespace.
"""

import os
import subprocess
import time
import urllib.request
from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml

from benchlib.arena import BENCH, TOOLS, Base
from harness import environments
from harness.kube import Kube
from harness.kubelet import HASH_LABEL, Kubelet, base_model_hash
from harness.metadata import NO_METADATA
from harness.paths import DYNAMOD, REPOSITORY
from harness.process import Process

NGINX = Path("/usr/sbin/nginx")
BASE_MODEL = "bench/base"
GATEWAY, AGENT, BOTH = "gateway", "agent", "gateway and agent"
NGINX_PORT = 8001
START_LIMIT_SECONDS = 120
READY_MODELS_PER_SECOND_MIN = 20

API_KEY = "sk-bench"  # inference_load sends it
QUIET_API_KEY = "sk-quiet"
# With limits that are checked and never reached. A baseline may be too old to read this form.
TENANTS = f"""version: 1
tenants:
  - name: bench
    keys: [{API_KEY}]
    models: ["adapters/*", {BASE_MODEL}]
    limits: {{parallelRequests: 100000, requestsPerMinute: 100000000, tokensPerMinute: 100000000000}}
  - name: quiet
    keys: [{QUIET_API_KEY}]
    models: ["adapters/*"]
"""

NGINX_CONFIGURATION = """
daemon off;
user root;
worker_processes {workers};
pid {directory}/nginx.pid;
events {{ worker_connections 4096; }}
http {{
  access_log off;
  keepalive_requests 100000000;
  client_max_body_size 0;
  client_body_temp_path {directory}; proxy_temp_path {directory}; fastcgi_temp_path {directory};
  uwsgi_temp_path {directory}; scgi_temp_path {directory};
  upstream engines {{ {servers} keepalive 256; keepalive_requests 100000000; }}
  server {{
    listen 127.0.0.1:{port};
    location / {{
      proxy_pass http://engines;
      proxy_http_version 1.1;
      proxy_set_header Connection "";
      proxy_buffering off;
      {retries}
    }}
  }}
}}
"""
NGINX_WITHOUT_RETRIES = "proxy_request_buffering off;"
# It repeats only a body that it has buffered, and a POST only with non_idempotent.
NGINX_WITH_RETRIES = """proxy_next_upstream error timeout http_500 http_502 http_503 http_429 non_idempotent;
      proxy_next_upstream_tries 3;"""


@dataclass(frozen=True)
class Slots:
    batch: int = 8
    host: int = 32

    def flags(self) -> tuple[str, ...]:
        """The agent and gpu_engine take the same flags."""
        return f"--batch-slots={self.batch}", f"--host-slots={self.host}"


@dataclass
class Proxy:
    """A way to the engines, with the processes whose CPU time counts, by the name of their column."""

    name: str
    port: int
    parts: dict[str, list[int]] = field(default_factory=dict)

    def cpu_seconds(self) -> dict[str, float]:
        return {part: sum(map(process_cpu_seconds, pids)) for part, pids in self.parts.items()}


def dynamod_proxy(name: str, port: int, gateway: Process, agents: list[Process]) -> Proxy:
    pids = [agent.pid for agent in agents]
    return Proxy(name, port, {GATEWAY: [gateway.pid], AGENT: pids, BOTH: [gateway.pid, *pids]})


def process_cpu_seconds(pid: int) -> float:
    """User and system time of all threads. The clock is that of clock_getcpuclockid(3); /proc counts in 10 ms."""
    return time.clock_gettime((~pid << 3) | 2)


def install_router() -> Path:
    """Needs the network the first time."""
    return (
        environments.ensure_environment("vllm-router", REPOSITORY / "bench/benchlib/vllm-router.txt")
        / "bin/vllm-router"
    )


def answers(url: str) -> bool:
    try:
        urllib.request.urlopen(url, timeout=5).close()
    except OSError:
        return False
    return True


def endpoint_slice(pods: list[dict[str, Any]]) -> dict[str, Any]:
    """What Kubernetes' controller, which does not run here, would publish for the base model's Service."""
    hashed = base_model_hash(BASE_MODEL)
    endpoints = [
        {
            "addresses": [pod["status"]["podIP"]],
            "conditions": {"ready": True},
            "targetRef": {"kind": "Pod", **{key: pod["metadata"][key] for key in ("namespace", "name", "uid")}},
        }
        for pod in pods
    ]
    labels = {"kubernetes.io/service-name": f"dynamo-model-{hashed}", HASH_LABEL: hashed}
    return {
        "metadata": {"name": "workers", "labels": labels},
        "addressType": "IPv4",
        "ports": [{"name": "system", "port": 9090}],
        "endpoints": endpoints,
    }


class Site(ExitStack):
    """Starts processes, and stops them in reverse order at the end of `with`."""

    def __init__(self, directory: Path, number: int = 0, engines: int = 2, program: Path = DYNAMOD) -> None:
        """Sites with different numbers can run at once, but only one with nginx."""
        super().__init__()
        directory.mkdir(parents=True)
        self.program = self.agent_program = program
        self.workers = Base(BASE_MODEL, 10 * number, engines)
        first = 8100 + 100 * number
        self.api_port, self.gateway_port, self.metrics_port, self.operator_port = range(first, first + 4)
        self.router_port, self.router_metrics_port = first + 4, first + 5
        self.engine_ports = range(first + 10, first + 10 + engines)
        self.directory = directory
        self.kubeconfig = directory / "apiserver" / "kubeconfig"
        self.number = number
        self.processes: list[Process] = []
        # A caller may change these before it starts processes.
        self.variables = dict(NO_METADATA)
        self.slots = Slots()
        self.shares_cache = True  # An adapter that one agent has downloaded is then on disk for all.

    def draw_engine_ports(self, seed: int) -> None:
        """Gives each of 200 consecutive seeds other ports, so that a hash of the engines' addresses is a new draw."""
        first = 10_000 + 100 * (seed % 200) + 10 * self.number
        self.engine_ports = range(first, first + len(self.engine_ports))

    def start(self, name: str, *command: str | Path) -> Process:
        process = Process(name, list(command), self.directory / f"{name}.log", self.variables, self.directory)
        self.processes.append(process)
        self.callback(process.stop)
        return process

    def serve(self, name: str, health_url: str, *command: str | Path) -> Process:
        process = self.start(name, *command)
        process.wait_until(lambda: answers(health_url), START_LIMIT_SECONDS, health_url)
        return process

    def start_engines(self, options: Sequence[str] = ("--instant",)) -> Proxy:
        for port in self.engine_ports:
            flags = [f"--port={port}", f"--base-model={BASE_MODEL}", *options]
            self.serve(f"engine-{port}", f"http://127.0.0.1:{port}/health", TOOLS / "gpu_engine", *flags)
        return Proxy("direct", self.engine_ports[0])

    def start_nginx(self, retries: str = NGINX_WITHOUT_RETRIES) -> Proxy:
        count, configuration = len(os.sched_getaffinity(0)), self.directory / "nginx.conf"
        servers = " ".join(f"server 127.0.0.1:{port};" for port in self.engine_ports)
        values = {"workers": count, "directory": self.directory, "servers": servers, "port": NGINX_PORT}
        configuration.write_text(NGINX_CONFIGURATION.format(**values, retries=retries))
        master = self.serve(
            "nginx", f"http://127.0.0.1:{NGINX_PORT}/health", NGINX, "-c", configuration, "-e", "stderr"
        )
        children = Path(f"/proc/{master.pid}/task/{master.pid}/children")
        master.wait_until(lambda: len(children.read_text().split()) == count, START_LIMIT_SECONDS, "workers")
        return Proxy("nginx", NGINX_PORT, {"nginx": list(map(int, children.read_text().split()))})

    def start_router(self, policy: str = "round_robin", options: Sequence[str] = ()) -> Proxy:
        flags = ["--worker-urls", *(f"http://127.0.0.1:{port}" for port in self.engine_ports), f"--policy={policy}"]
        flags += ["--host=127.0.0.1", f"--port={self.router_port}", "--prometheus-host=127.0.0.1"]
        flags += [f"--prometheus-port={self.router_metrics_port}", *options]
        health_url = f"http://127.0.0.1:{self.router_port}/health"
        router = self.serve("vllm-router", health_url, install_router(), *flags, "--log-level=warning")
        return Proxy("vllm-router", self.router_port, {"vllm-router": [router.pid]})

    def start_api_server(self) -> Kube:
        """The embedded one, with the CRD of DynamoModel."""
        data = self.kubeconfig.parent
        server = self.start("apiserver", self.program, "apiserver", f"--data-dir={data}", f"--port={self.api_port}")
        server.wait_until(self.kubeconfig.exists, START_LIMIT_SECONDS, "kubeconfig")
        api = Kube(
            f"https://127.0.0.1:{self.api_port}", data / "ca.crt", token=(data / "admin.token").read_text().strip()
        )
        definition = yaml.safe_load((REPOSITORY / "deploy/crds/nvidia.com_dynamomodels.yaml").read_text())
        api.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition)
        return api

    def start_agents(self, api: Kube, options: Sequence[str] = ()) -> list[Process]:
        """One for each engine, each with a pod."""
        api.create("/api/v1/namespaces", {"metadata": {"name": BENCH}})
        accounts = f"/api/v1/namespaces/{BENCH}/serviceaccounts"
        for name in ("default", "operator", "gateway"):
            api.create(accounts, {"metadata": {"name": name}})
        request = {"spec": {"audiences": [f"dynamod.dev/agent/{BENCH}"], "expirationSeconds": 14400}}
        (self.directory / "token").write_text(api.create(f"{accounts}/gateway/token", request)["status"]["token"])
        kubelet = Kubelet(api, BENCH)
        kubelet.prepare()
        agents, pods = [], []
        for number, port in enumerate(self.engine_ports):
            address = self.workers.address(number)
            flags = ["--engine=vllm", f"--engine-url=http://127.0.0.1:{port}", f"--base-model={BASE_MODEL}"]
            cache = "cache" if self.shares_cache else f"cache-{number}"
            flags += [f"--host={address}", f"--cache-dir={cache}", "--no-base-search"]
            flags += [*self.slots.flags(), "--versioned-names", *options]
            flags += ["--agent-auth", f"--operator-account={BENCH}/operator", "--gateway-account=gateway"]
            flags += [f"--kubeconfig={self.kubeconfig}", f"--namespace={BENCH}"]
            health_url = f"http://{address}:9090/health"
            agents.append(self.serve(f"agent-{number}", health_url, self.agent_program, "agent", *flags))
            pods.append(kubelet.create_worker_pod(self.workers.pod(number), address, BASE_MODEL))
        api.create(f"/apis/discovery.k8s.io/v1/namespaces/{BENCH}/endpointslices", endpoint_slice(pods))
        return agents

    def start_gateway(self) -> Process:
        flags = [f"--kubeconfig={self.kubeconfig}", f"--namespace={BENCH}"]
        flags += ["--host=127.0.0.1", f"--port={self.gateway_port}", f"--metrics-port={self.metrics_port}"]
        flags += ["--agent-token-file=token", "--drain-delay=1s", "--api-keys-file=keys"]
        (self.directory / "keys").write_text(TENANTS)
        return self.serve("gateway", f"http://127.0.0.1:{self.metrics_port}/readyz", self.program, "gateway", *flags)

    def start_operator(self) -> Process:
        flags = [f"--kubeconfig={self.kubeconfig}", f"--namespace={BENCH}", "--controllers=model"]
        flags += ["--webhook-bind-address=0", "--metrics-bind-address=0", "--service-account=operator"]
        flags += [f"--health-probe-bind-address=127.0.0.1:{self.operator_port}"]
        return self.serve("operator", f"http://127.0.0.1:{self.operator_port}/readyz", self.program, "operator", *flags)

    def declare_models(self, sources: str, count: int) -> None:
        """Creates OnDemand models, and returns when the operator has made all of them ready."""
        flags = [f"--kubeconfig={self.kubeconfig}", f"--namespace={BENCH}", f"--base={BASE_MODEL}", f"--count={count}"]
        flags += [
            "--ready=0",
            "--total=0",
            f"--on-demand={sources}",
            f"--limit={30 + count // READY_MODELS_PER_SECOND_MIN}",
        ]
        subprocess.run([TOOLS / "model_load", "create", *flags], check=True, stdout=subprocess.DEVNULL)

    def start_dynamod(self, name: str, sources: str, models: int, agent_flags: Sequence[str] = ()) -> Proxy:
        """All of its processes, in front of engines that are running."""
        agents = self.start_agents(self.start_api_server(), agent_flags)
        gateway = self.start_gateway()
        if models:
            self.start_operator()
            self.declare_models(sources, models)
        return dynamod_proxy(name, self.gateway_port, gateway, agents)
