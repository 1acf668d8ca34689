"""`dynamod check` against real engines: it agrees with whether they load an adapter and change their output.

A script of tests/engine_rules/adapters writes the adapters with PEFT, and those in verdicts/ ask the engines.
DYNAMOD_VERDICTS_DIR keeps their results for the next run.
"""

import json
import os
import re
import subprocess
from pathlib import Path

import pytest

from engines_test import KEYS, Engine, end, ready
from harness import engine_environment as environment
from harness import tiny_model, workers
from harness.paths import CACHE, DYNAMOD, REPOSITORY
from harness.ports import free_port
from harness.process import Process

SCRIPTS = Path(__file__).resolve().parent / "verdicts"
WRITERS = REPOSITORY / "tests" / "engine_rules" / "adapters"
SCRIPT_SECONDS = 1800  # a few minutes on an idle machine

# Refused on purpose, although the engine loads them: it then computes nonsense. The value is in the problem.
NONSENSE = {
    "vllm": {
        "llama/nan": "NaN",
        "llama/infinite": "NaN",
        "llama/narrower": "another base model",
        "llama/deeper": "another base model",
    },
    "sglang": {
        "llama/nan": "NaN",
        "llama/infinite": "NaN",
        "llama/more-key-heads": "another base model",
        "llama/wider-mlp": "another base model",
    },
}
# Accepted, although the engine refuses them with its default flags. A note names the flag.
NEEDS_FLAG = {"vllm": {"qwen3_moe/fused": "--enable-mixed-moe-lora-format"}, "sglang": {}}
# Served, but not as they were trained. A note names the key; no other adapter has such a note.
IGNORED_BY_BOTH = {
    "llama/alpha-pattern": "alpha_pattern",
    "llama/alora": "alora_invocation_tokens",
    "llama/lora-bias": "lora_bias",
    "llama/olora": "init_lora_weights",
    "llama/pissa": "init_lora_weights",
    "llama/pissa-niter": "init_lora_weights",
}
IGNORED = {
    "vllm": IGNORED_BY_BOTH
    | {"llama/bdlora": "use_bdlora", "llama/rank-pattern": "rank_pattern", "llama/replicated": "layer_replication"},
    "sglang": IGNORED_BY_BOTH
    | {
        "llama/bias-all": "bias",
        "llama/json-null-bias": "bias",
        "llama/rslora": "use_rslora",
        "llama/saved-head": "modules_to_save",
        "llama/saved-norm": "modules_to_save",  # since 1.0
        "llama/trainable-tokens": "trainable_token_indices",
    },
}


def run_script(programs: Path, script: str, *arguments: str | Path, variables: dict | None = None) -> None:
    subprocess.run(
        [programs / "python", "-W", "ignore", SCRIPTS / script, *arguments],
        env=os.environ | environment.CPU | (variables or {}),
        timeout=SCRIPT_SECONDS,
        check=True,
    )


@pytest.fixture(scope="module")
def data(tmp_path_factory) -> Path:
    folder = Path(os.environ.get("DYNAMOD_VERDICTS_DIR") or tmp_path_factory.mktemp("verdicts"))
    if not (folder / "keys.json").exists():
        tokenizer = tiny_model.ensure(CACHE) / "model" / "tokenizer.json"
        run_script(environment.ensure_peft(), WRITERS / "write_adapters.py", folder, tokenizer)
    return folder


def check(adapter: Path, base: Path, cache: Path, *flags: str) -> dict:
    command = [DYNAMOD, "check", f"file://{adapter}", "--base", base, "--cache-dir", cache, "-o", "json", *flags]
    done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    report = json.loads(done.stdout)
    assert done.returncode == (0 if report["ok"] else 1), done.stderr
    return report


def disagreement(engine: str, version: str, name: str, verdict: str, report: dict) -> str | None:
    notes = "\n".join(report.get("notes", []))
    problems = "\n".join(problem["message"] for problem in report["problems"])
    if name in NONSENSE[engine]:
        agrees = verdict == "changed" and NONSENSE[engine][name] in problems
    elif name in NEEDS_FLAG[engine]:
        agrees = verdict == "refused" and report["ok"] and NEEDS_FLAG[engine][name] in notes
    elif verdict == "changed":
        is_honoured = version == environment.NEWEST_VLLM and name.endswith("-pattern")
        ignored = [IGNORED[engine][name]] if name in IGNORED[engine] and not is_honoured else []
        agrees = report["ok"] and report["hasEffect"] and re.findall(r"ignores (\w+):", notes) == ignored
    elif verdict == "unchanged":
        agrees = not report.get("hasEffect", True) and (not report["ok"] or "changes nothing" in notes)
    else:
        agrees = not report["ok"]
    return None if agrees else f"{name}: {verdict} by {engine}; problems: {problems!r}; notes: {notes!r}"


def compare(engine: str, version: str, bases: list[Path], cache: Path) -> None:
    verdicts, wrong = [], []
    flags = ["--engine", engine, "--engine-version", version, "--max-lora-rank", "16"]
    for base in bases:
        for name, answer in json.loads((base / f"{engine}-{version}.json").read_text()).items():
            report = check(base / "adapters" / name, base / "model", cache, *flags)
            verdicts.append(answer["verdict"])
            if text := disagreement(engine, version, f"{base.name}/{name}", answer["verdict"], report):
                wrong.append(f"{text}; {answer.get('error', '')}")
    counts = {verdict: verdicts.count(verdict) for verdict in ("changed", "unchanged", "refused")}
    print(f"{engine} {version}: {len(verdicts)} adapters on {len(bases)} models, {counts}")
    assert not wrong, "\n".join(wrong)
    assert len(verdicts) >= 60
    assert all(counts.values())


@pytest.mark.parametrize("version", [environment.VLLM, environment.NEWEST_VLLM])
def test_check_agrees_with_vllm(version, data, tmp_path):
    bases = sorted(model.parent for model in data.glob("*/model"))
    if version == environment.NEWEST_VLLM:  # one model of each kind, to save time
        bases = [data / name for name in ("llama", "classifier", "gemma3", "gpt_oss")]
    file = f"vllm-{version}.json"
    if missing := [base for base in bases if not (base / file).exists()]:
        run_script(environment.ensure_vllm(version), "ask_vllm.py", file, *missing)
    compare("vllm", version, bases, tmp_path)


@pytest.mark.parametrize("version", [environment.SGLANG, environment.NEWEST_SGLANG])
def test_check_agrees_with_sglang(version, data, tmp_path):
    file = f"sglang-{version}.json"
    if not (data / "llama" / file).exists():
        kernels = {"PYTHONPATH": str(SCRIPTS.parent / "sglang_cpu")}
        run_script(environment.ensure_sglang(version), "ask_sglang.py", file, data / "llama", variables=kernels)
    compare("sglang", version, [data / "llama"], tmp_path)


@pytest.mark.parametrize("kind", ["vllm", "sglang"])
def test_agent_finds_the_base_model_by_asking_the_engine(kind, data, tmp_path):
    engine = Engine(kind, tmp_path / kind, data / "llama" / "model")
    port = free_port()
    command = [DYNAMOD, "agent", "--engine", kind, "--engine-url", engine.url, "--host", "127.0.0.1", "--port", port]
    variables = environment.CPU | KEYS[kind]
    agent = Process("agent", [*command, "--cache-dir", tmp_path / "cache"], tmp_path / "agent.log", variables)
    url = f"http://127.0.0.1:{port}"

    def load(name: str) -> dict:
        request = {"lora_name": name, "source": {"uri": f"file://{data}/llama/adapters/{name}"}}
        return json.loads(workers.call("POST", f"{url}/v1/loras", request, 600)[1])

    try:
        agent.wait_until(lambda: ready(f"{url}/health"), 60, "health")
        agent.wait_until(lambda: "another base model" in load("narrower")["message"], 60, "refusal by shape")
        assert load("alpha-pattern")["status"] == "success"
        listed = json.loads(workers.call("GET", f"{url}/v1/loras")[1])["adapters"]
        notes = {adapter["name"]: adapter.get("notes") for adapter in listed}
        if kind == "vllm":  # honours the option since 0.32, so the agent must know the version
            assert notes["alpha-pattern"] is None
        else:
            assert "ignores alpha_pattern" in notes["alpha-pattern"][0]
            assert "ignores alpha_pattern" in agent.log.read_text()
    finally:
        end(agent)
        end(engine.process)
