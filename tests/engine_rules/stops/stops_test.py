"""What SIGTERM does to a running answer: in the table, in each engine, and in the stand-ins for them."""

import ast
import contextlib
import os
import signal
import subprocess
import sys
import time

import oracle
import pytest

from harness import engine_environment as environment
from harness import long_roll, tiny_model, workers
from harness.long_stream import LongStream
from harness.metadata import NO_METADATA
from harness.paths import CACHE, REPOSITORY, STAND_INS
from harness.ports import free_port
from harness.process import Process

VLLM = oracle.Release("vllm", environment.VLLM)
DYNAMO = [oracle.Release("dynamo", version) for version in workers.RULE_VERSIONS]
MODEL = tiny_model.ensure(CACHE) / "model"
WORKER = "127.0.0.2"
START_SECONDS = 900
EXIT_SECONDS = 120
# vLLM may end its engine before that has reported the abort. It then waits for its clients to leave.
SILENCE_SECONDS = 20
VLLM_FLAGS = "--max-model-len=512 --dtype=float32 --enforce-eager --num-gpu-blocks-override=256"
SGLANG_FLAGS = """--device cpu --attention-backend torch_native --dtype float32 --context-length 512
    --max-total-tokens 4096 --mem-fraction-static 0.3 --disable-overlap-schedule --skip-server-warmup --sleep-on-idle"""


def rules(release):
    return oracle.table("stops", release)


@contextlib.contextmanager
def serving(command, variables, folder):
    """Yields an engine that serves the model `m`, and its URL."""
    port = free_port()
    arguments = [*command, "--host=127.0.0.1", f"--port={port}", "--served-model-name=m"]
    engine = Process("engine", arguments, folder / "engine.log", environment.CPU | NO_METADATA | variables, folder)
    url = f"http://127.0.0.1:{port}"
    try:
        engine.wait_until(
            lambda: LongStream(url, "m", 1, ignore_eos=True).outcome() == "whole", START_SECONDS, "answer"
        )
        yield engine, url
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(engine.pid, signal.SIGKILL)
        engine.kill()


def finishes_and_exits(engine, stream):
    stream.wait_begun()
    assert stream.is_running()
    engine.signal(signal.SIGTERM)
    outcome = stream.outcome()
    deadline = time.monotonic() + EXIT_SECONDS
    while engine.exit_code is None:
        assert time.monotonic() < deadline, f"it still runs after its answer: {outcome}\n{engine.log_tail()}"
        time.sleep(0.1)
    print(outcome)
    return outcome == "whole"


def test_vllm_on_cpus(tmp_path):
    command = [oracle.python_of(VLLM).parent / "vllm", "serve", MODEL, *VLLM_FLAGS.split(), *long_roll.SLOW_FLAGS]
    with serving(command, {"PYTHONPATH": long_roll.slow_engine_path()}, tmp_path) as (engine, url):
        assert (
            finishes_and_exits(engine, LongStream(url, "m", 60, SILENCE_SECONDS, ignore_eos=True))
            == rules(VLLM)["finishes"]
        )


@pytest.mark.parametrize("release", oracle.SGLANG, ids=str)
def test_sglang_on_cpus(release, tmp_path):
    command = [oracle.python_of(release), "-m", "sglang.launch_server", f"--model-path={MODEL}", *SGLANG_FLAGS.split()]
    with serving(command, {"PYTHONPATH": str(oracle.SGLANG_KERNELS)}, tmp_path) as (engine, url):
        assert finishes_and_exits(engine, LongStream(url, "m", 480, ignore_eos=True)) == rules(release)["finishes"]


@pytest.mark.parametrize("release", [one for one in oracle.MAIN_RELEASES if one.engine == "vllm"], ids=str)
def test_vllm_allows_its_requests_no_time_by_default(release):
    """The kernels of most versions need a GPU. Older ones lack the setting, and have no code that waits."""
    tree = ast.parse((oracle.source_of(release) / "engine/arg_utils.py").read_text())
    fields = [node for node in ast.walk(tree) if isinstance(node, ast.AnnAssign)]
    limits = [ast.literal_eval(node.value) for node in fields if ast.unparse(node.target) == "shutdown_timeout"]
    assert any(limits) == rules(release)["finishes"]
    assert limits or release.minor < VLLM.minor


@pytest.mark.parametrize("release", [VLLM, oracle.SGLANG[-1]], ids=str)
def test_the_stand_in_for_a_plain_engine(release, tmp_path):
    command = [sys.executable, STAND_INS / "batching_engine.py", release.engine, "--model=m", "--enable-lora"]
    command += ["--sequences=8", "--token-seconds=0.05"]
    variables = {"PYTHONPATH": f"{REPOSITORY}/examples/dynamo/engine", "HOSTNAME": "pod"}
    variables |= {"TEST_DIRECTORY": str(tmp_path), "DYNAMOD_TINY_MODEL": str(MODEL)}
    with serving(command, variables, tmp_path) as (engine, url):
        assert finishes_and_exits(engine, LongStream(url, "m", 100, SILENCE_SECONDS)) == rules(release)["finishes"]


def syntax_tree(release, module):
    package = next(workers.ensure_dynamo(release.version).glob("lib/python*/site-packages/dynamo"))
    path = package / module
    return ast.parse(path.read_text() if path.exists() else "")


def calls(tree, name):
    return [node for node in ast.walk(tree) if isinstance(node, ast.Call) and ast.unparse(node.func).endswith(name)]


@pytest.mark.parametrize("release", DYNAMO, ids=str)
def test_dynamos_worker_aborts_at_the_event_that_the_stand_in_uses(release):
    """dynamo.vllm needs one particular vLLM for each release, so its syntax tree is read."""
    handlers = calls(syntax_tree(release, "vllm/main.py"), "install_signal_handlers")
    assert ["shutdown_event" in ast.unparse(call) for call in handlers] == [True] * bool(
        rules(release)["delay_seconds"]
    )
    [monitor] = [
        node
        for node in syntax_tree(release, "vllm/handlers.py").body
        if isinstance(node, ast.ClassDef) and node.name == "BaseWorkerHandler"
    ]
    assert calls(monitor, "shutdown_event.wait") and calls(monitor, "engine_client.abort")
    raised = {
        ast.unparse(node.exc.func)
        for node in ast.walk(monitor)
        if isinstance(node, ast.Raise) and isinstance(node.exc, ast.Call)
    }
    assert raised & {"EngineShutdown", "GeneratorExit"}

    settings = {
        ast.unparse(node.targets[0]): node.value.value
        for node in syntax_tree(release, "common/utils/graceful_shutdown.py").body
        if isinstance(node, ast.Assign) and isinstance(node.value, ast.Constant)
    }
    assert settings.get("_GRACE_PERIOD_ENV", "") == rules(release)["delay_variable"]
    assert settings.get("_DEFAULT_GRACE_PERIOD_SECS", 0) == rules(release)["delay_seconds"]


@pytest.fixture
def fleet(release, tmp_path):
    with workers.Fleet(tmp_path, release.version) as started:
        yield started


def dynamo_stream(seconds):
    return LongStream(workers.frontend_url(), workers.BASE_MODEL, 10 * seconds)


def open_requests():
    page = workers.call("GET", f"{workers.worker_url(WORKER)}/metrics")[1]
    lines = "\n".join(line for line in page.splitlines() if "_bucket{" not in line)
    return int(subprocess.check_output([oracle.BUILD / "tests/engine_rules/engine_rules_stops", "open", lines]))


@pytest.mark.parametrize("release", DYNAMO, ids=str)
def test_the_stand_in_for_dynamos_worker_counts_its_answers_and_aborts_them(release, fleet):
    variable = rules(release)["delay_variable"]
    worker = fleet.start_worker(WORKER, "--token-seconds=0.1", variables={variable: "20"} if variable else {})
    fleet.start_frontend()
    assert dynamo_stream(1).outcome() == "whole"
    worker.wait_until(lambda: open_requests() == 0, 60, "count of 0")
    long, short = dynamo_stream(600).wait_begun(), dynamo_stream(8).wait_begun()
    assert open_requests() == 2
    assert not finishes_and_exits(worker, long)
    assert (short.outcome() == "whole") == bool(variable)


@pytest.mark.parametrize("release", DYNAMO, ids=str)
def test_whether_dynamos_frontend_finishes_answers_beyond_its_own_time_limits(release, fleet):
    """We leave these limits alone, because a frontend answers 503 on its open connections until the first ends."""
    fleet.start_worker(WORKER, "--token-seconds=0.1")
    limits = {f"DYN_{part}_GRACEFUL_SHUTDOWN_TIMEOUT_SECS": "1" for part in ("HTTP", "RUNTIME")}
    frontend = fleet.launch_frontend(variables=limits)
    frontend.wait_until(lambda: dynamo_stream(1).outcome() == "whole", 60, "answer")
    assert finishes_and_exits(frontend, dynamo_stream(8)) == rules(release)["frontend_finishes"]
