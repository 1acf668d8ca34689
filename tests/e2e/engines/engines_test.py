"""Plain vLLM, SGLang, and Dynamo's vLLM worker, two of each: what a completion says proves which weights are loaded."""

import json
import os
import signal
import sys
import urllib.error
import urllib.request
from collections.abc import Iterator
from pathlib import Path

from harness import engine_environment as environment
import pytest
from harness.engine_environment import CPU
from harness import tiny_model, workers
from harness.paths import CACHE, DYNAMOD
from harness.ports import free_port
from harness.process import Process

BASE = "tiny"
VLLM = ["--enable-lora", "--max-loras", "2", "--max-cpu-loras", "4", "--max-lora-rank", "16", "--max-model-len", "512",
        "--max-num-seqs", "8", "--dtype", "float32", "--enforce-eager", "--num-gpu-blocks-override", "256"]
SGLANG = ["--enable-lora", "--max-lora-rank", "16", "--lora-target-modules", "all", "--lora-backend", "torch_native", "--device", "cpu",
          "--attention-backend", "torch_native", "--dtype", "float32", "--context-length", "512", "--max-total-tokens", "4096",
          "--max-running-requests", "4", "--mem-fraction-static", "0.3", "--disable-overlap-schedule",
          "--skip-server-warmup", "--sleep-on-idle"]
NEWEST = {"vllm": environment.NEWEST_VLLM, "sglang": environment.NEWEST_SGLANG, "dynamo": environment.VLLM}  # of Dynamo: its vLLM
API_KEY, ADMIN_KEY = "test-api-key", "test-admin-key"
KEYS = {"vllm": {"VLLM_API_KEY": API_KEY}, "sglang": {"SGLANG_API_KEY": API_KEY, "SGLANG_ADMIN_API_KEY": ADMIN_KEY}, "dynamo": {}}
START_SECONDS = 900  # a minute on an idle machine


def ready(url: str) -> bool:
    try:
        with urllib.request.urlopen(url, timeout=5) as answer:
            return answer.status == 200
    except OSError:
        return False


def post(url: str, body: dict):
    headers = {"Content-Type": "application/json", "Authorization": f"Bearer {API_KEY}"}
    return urllib.request.urlopen(urllib.request.Request(url, json.dumps(body).encode(), headers), timeout=600)


def end(process: Process) -> None:
    """As a crash, with the processes that the engine has started."""
    try:
        os.killpg(process.pid, signal.SIGKILL)
    except ProcessLookupError:
        pass
    process.kill()


class Engine:
    """The agent drives `url`; `chat_port` answers completions. vLLM and SGLang require keys."""

    def __init__(self, kind: str, folder: Path, model: Path, version: str = "", flags: tuple = (), variables: dict | None = None):
        self.kind, self.folder, self.model = kind, folder, model
        self.version, self.flags, self.variables = version or NEWEST[kind], flags, {**KEYS[kind], **(variables or {})}
        self.port = self.chat_port = free_port()
        folder.mkdir(exist_ok=True)
        self.start()

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.port}"

    def start(self) -> None:
        programs = (environment.ensure_sglang if self.kind == "sglang" else environment.ensure_vllm)(self.version)
        if self.kind == "vllm":
            command = [programs / "vllm", "serve", self.model, "--served-model-name", BASE, "--host", "127.0.0.1", "--port", self.port,
                       *VLLM]
            variables = {"VLLM_ALLOW_RUNTIME_LORA_UPDATING": "True"}
        elif self.kind == "sglang":
            command = [programs / "python", "-W", "ignore", "-m", "sglang.launch_server", "--model-path", self.model,
                       "--served-model-name", BASE, "--host", "127.0.0.1", "--port", self.port, "--api-key", API_KEY, *SGLANG]
            variables = {"PYTHONPATH": str(Path(__file__).resolve().parent / "sglang_cpu")}
        else:
            command = [programs / "python", "-m", "dynamo.vllm", "--model", self.model, "--served-model-name", BASE, *VLLM]
            variables = {**discovery(self.folder.parent), "DYN_SYSTEM_HOST": "127.0.0.1", "DYN_SYSTEM_PORT": str(self.port),
                         "DYN_LORA_ENABLED": "true", "DYN_LORA_PATH": str(self.folder / "loras")}
        self.process = Process(self.kind, [*command, *self.flags], self.folder / f"{self.kind}.log", {**CPU, **variables, **self.variables})
        self.process.wait_until(lambda: ready(f"{self.url}/health"), START_SECONDS, "health")

    def question(self, model: str, words: int) -> tuple[str, dict]:
        if self.kind == "sglang" and model != BASE:
            model = f"{BASE}:{model}"  # by another name it answers for the base model
        return f"http://127.0.0.1:{self.chat_port}/v1/chat/completions", {
            "model": model, "messages": [{"role": "user", "content": "hello world"}], "max_tokens": words, "temperature": 0}

    def ask(self, model: str, words: int = 12) -> str:
        try:
            with post(*self.question(model, words)) as answer:
                return json.load(answer)["choices"][0]["message"]["content"]
        except urllib.error.HTTPError as error:
            return f"{error.code}"

    def stream(self, model: str, words: int) -> Iterator[str]:
        """The answer's pieces as they come."""
        url, body = self.question(model, words)
        with post(url, {**body, "stream": True}) as answer:
            for line in answer:
                choices = json.loads(line[6:])["choices"] if line.startswith(b"data: {") else []
                yield from filter(None, (choice["delta"].get("content") for choice in choices))


def discovery(folder: Path) -> dict:
    (folder / "store").mkdir(exist_ok=True)
    return {"DYN_DISCOVERY_BACKEND": "file", "DYN_FILE_KV": str(folder / "store"), "DYN_REQUEST_PLANE": "tcp",
            "DYN_EVENT_PLANE": "zmq", "DYN_TCP_RPC_HOST": "127.0.0.1", "DYN_TCP_RESPONSE_STREAM_HOST": "lo",
            "DYN_EVENT_PLANE_HOST": "127.0.0.1"}


def start_frontend(folder: Path, port: int, version: str = environment.VLLM) -> Process:
    frontend = Process("frontend", [environment.ensure_vllm(version) / "python", "-m", "dynamo.frontend", "--http-host", "127.0.0.1",
                                    "--http-port", port], folder / "frontend.log",
                       # With allocation it asks only some of an adapter's workers, and the others cannot be probed.
                       {**CPU, **discovery(folder), "DYN_LORA_ENABLED": "true", "DYN_LORA_ALLOCATION_ENABLED": "false"})
    frontend.wait_until(lambda: ready(f"http://127.0.0.1:{port}/v1/models"), 300, "list of models")
    return frontend


class Agent:
    def __init__(self, engine: Engine, store: str, keys: dict | None = None):
        """With `keys`, its variables instead of the engine's, the agent may not become ready."""
        self.port, self.engine, self.store, self.keys = free_port(), engine, store, keys
        self.start()

    def start(self) -> None:
        engine = self.engine
        frontend = ["--frontend-url", f"http://127.0.0.1:{engine.chat_port}"] if engine.kind == "dynamo" else []
        self.process = Process("agent", [
            DYNAMOD, "agent", "--engine", engine.kind, "--engine-url", engine.url, "--host", "127.0.0.1", "--port", self.port,
            "--cache-dir", engine.folder / "cache", "--base-dir", engine.model, "--base-model", BASE, *frontend],
            engine.folder / "agent.log", KEYS[engine.kind] if self.keys is None else self.keys)
        path = "health" if self.keys is None else "metrics"
        self.process.wait_until(lambda: ready(f"http://127.0.0.1:{self.port}/{path}"), 60, path)

    def get(self, path: str) -> dict:
        return json.loads(workers.call("GET", f"http://127.0.0.1:{self.port}{path}")[1])

    def load(self, name: str, adapter: str, **more) -> dict:
        return json.loads(workers.call("POST", f"http://127.0.0.1:{self.port}/v1/loras", {
            "lora_name": name, "source": {"uri": f"{self.store}/{adapter}"}, **more}, 600)[1])

    def unload(self, name: str) -> dict:
        return json.loads(workers.call("DELETE", f"http://127.0.0.1:{self.port}/v1/loras/{name}", limit_seconds=600)[1])


@pytest.mark.parametrize("kind", ["vllm", "sglang", "dynamo"])
def test_engines(kind, tmp_path):
    data, store_port = tiny_model.ensure(CACHE), free_port()
    (tmp_path / "adapters").symlink_to(data / "adapters")
    tiny_model.write_adapter(tmp_path / "idle", 5, 8, effect=0)
    store = Process("store", [sys.executable, "-m", "http.server", store_port, "--bind", "127.0.0.1", "--directory", tmp_path],
                    tmp_path / "store.log")
    engines, agents, others = [], [], [store]
    try:
        for number in range(2):
            engines.append(Engine(kind, tmp_path / f"{kind}-{number}", data / "model"))
        if kind == "dynamo":
            chat_port = free_port()
            others.append(start_frontend(tmp_path, chat_port))
            for engine in engines:
                engine.chat_port = chat_port
        for engine in engines:
            agents.append(Agent(engine, f"http://127.0.0.1:{store_port}"))
        check(engines, agents, store)
    finally:
        for process in [*(part.process for part in [*agents, *engines]), *others]:
            end(process)


def check(engines: list[Engine], agents: list[Agent], store: Process) -> None:
    def soon(name: str, text: str) -> None:
        """A frontend learns of a change a moment after the worker."""
        for engine in engines:
            engine.process.wait_until(lambda: engine.ask(name) == text, 120, f"{name} answering {text!r}")

    first = engines[0]
    base = first.ask(BASE)
    for agent in agents:
        assert agent.load("one", "adapters/alpha", probe=True)["status"] == "success"
        assert agent.load("two", "adapters/beta")["status"] == "success"
        assert agent.load("idle", "idle", probe=True)["reason"] == "NoEffect"
    first.process.wait_until(lambda: not first.ask("two").isdigit(), 120, "both adapters")
    alpha, beta = first.ask("one"), first.ask("two")
    assert len({base, alpha, beta}) == 3
    soon("one", alpha)

    # A request in flight ends with the weights that it was begun with.
    with_alpha = "".join(first.stream("one", 300))
    flight = first.stream("one", 300)
    begun = next(flight)
    for agent in agents:
        assert "hot-swapped" in agent.load("one", "adapters/beta")["message"]
    assert begun + "".join(flight) == with_alpha
    soon("one", beta)

    for agent in agents:
        assert agent.load("one", "adapters/broken")["reason"] == "InvalidAdapter"
        assert agent.load("one", "adapters/bigrank")["reason"] == "RankTooHigh"  # the engine's own refusal
        assert "served again" in agent.load("one", "idle", probe=True)["message"]
    soon("one", beta)

    # Cut off from the store, an engine that is started again has its adapters from the cache.
    store.stop()
    end(first.process)
    first.start()
    agents[0].process.wait_until(lambda: ready(f"http://127.0.0.1:{agents[0].port}/health"), 120, "health")
    soon("one", beta)
    soon("two", beta)
    assert "already loaded" in agents[0].load("two", "adapters/beta")["message"]
    assert agents[0].load("three", "adapters/gamma")["reason"] == "SourceUnavailable"

    for agent in agents:
        agent.process.kill()
        agent.start()
        assert "already loaded" in agent.load("two", "adapters/beta")["message"]
        assert agent.unload("one")["status"] == "success"
    first.process.wait_until(lambda: first.ask("one").isdigit(), 120, "the adapter gone")
    soon("two", beta)
