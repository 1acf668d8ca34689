"""`dynamod check` against the engines' own loaders: each adapter is applied, skipped in part, or refused, as it says."""

import hashlib
import json
import os
import re
import subprocess
from collections import Counter
from functools import cache
from itertools import pairwise
from pathlib import Path

import oracle
import pytest
import vllm_registry
from oracle import Release

from harness import engine_environment as environment
from harness.paths import CACHE, REPOSITORY

HERE = Path(__file__).resolve().parent
OLDEST, PINNED = oracle.VLLM[0], Release("vllm", environment.VLLM)

# These exist only inside a multimodal model, and are checked there.
NESTED = {"glm4v_text", "glm4v_moe_text", "qwen2_vl_text", "qwen2_5_vl_text", "qwen3_vl_text", "qwen3_vl_moe_text"}
# transformers has no class for these, so their names cannot be checked.
REMOTE_CODE = {"interns1", "internvl_chat", "minicpmv"}
EMBEDDERS = {"bert", "xlm-roberta"}
# What an engine cannot build here, with or without LoRA: it lacks the model, needs a GPU for its attention, or cannot
# read a config of transformers 5.
UNBUILDABLE = {
    OLDEST: """deepseek_v2 deepseek_v3 gemma3 gemma3_text gemma4 gemma4_text granite_speech internvl lfm2_vl llama4_text
               llava llava_next llava_next_video ministral3 olmo3 qwen3_5 qwen3_5_moe qwen3_5_moe_text qwen3_5_text""",
    oracle.SGLANG[0]: "gemma4 gemma4_text llava qwen2_5_omni",
    oracle.SGLANG[1]: "qwen2_5_omni",
}
# The types that are also checked between the main releases. A test demands that this has every type whose rules change.
CHANGING = """arcee bert gemma ministral mistral3 olmo2 olmo3 olmoe paligemma phi phi3 qwen2 qwen2_5_omni qwen2_5_vl qwen2_moe
              qwen2_vl qwen3_5 qwen3_5_moe qwen3_5_moe_text qwen3_5_text seed_oss smollm3 stablelm xlm-roberta internvl"""
# A note may leave an adapter to a flag. It is then loaded again with that flag, on these models.
FLAGS = {
    "--enable-lora-embedding-modules": ("vllm", (0, 35), "llama", ["head", "embedding"]),
    "--enable-mixed-moe-lora-format": ("vllm", (0, 22), "qwen3_moe", ["fused-experts"]),
    "--enable-moe-shared-loras": ("vllm", (0, 26), "qwen3_moe", ["tinker-experts"]),
    "--experts-shared-outer-loras": ("sglang", (0, 5), "qwen3_moe", ["tinker-experts"]),
}
# The types whose default config in transformers is a whole model.
FULL_SIZE_TYPES = """
    apertus arcee cohere cohere2 deepseek_v2 deepseek_v3 ernie4_5 exaone4 gemma gemma2 gemma3 glm4_moe gpt_oss granite
    idefics3 internvl llama llava llava_next ministral3 mistral mistral3 mixtral olmo2 olmo3 olmoe paligemma phi phi3
    qwen2 qwen2_5_vl qwen2_moe qwen2_vl qwen3 qwen3_5 qwen3_5_moe qwen3_moe qwen3_next qwen3_vl qwen3_vl_moe seed_oss
    smollm3 smolvlm stablelm
""".split()  # noqa: SIM905


def table(release: Release) -> dict:
    return oracle.table("adapters", release)


def model_types() -> list[str]:
    return sorted(set(table(PINNED)["modules"]) - NESTED - REMOTE_CODE | EMBEDDERS)


def loader_releases() -> list[Release]:
    """As oracle.releases_of(), without the changes that are checked by reading the source of every release."""
    wanted = set(oracle.MAIN_RELEASES)
    for older, newer in pairwise(oracle.VLLM):
        if table(older)["loader"] != table(newer)["loader"]:
            wanted |= {older, newer}
    return [release for release in oracle.ALL_RELEASES if release in wanted]


def run_writer(script: str, *arguments: str | Path) -> None:
    command = [environment.ensure_peft() / "python", "-W", "ignore", HERE / script, *arguments]
    subprocess.run(command, env=os.environ | environment.CPU, check=True)


@cache
def data() -> Path:
    """The models and adapters, kept until their writers change."""
    sources = [path.read_text() for path in sorted([*HERE.glob("write_*.py"), HERE / "bases.py"])]
    key = hashlib.sha256(repr((sources, model_types(), environment.PEFT)).encode()).hexdigest()[:16]
    directory = CACHE / "engine-adapters" / key
    if not (directory / "options" / "keys.json").exists():
        subprocess.run(["rm", "-rf", directory], check=True)
        run_writer("write_architectures.py", directory / "types", *model_types())
        run_writer("write_adapters.py", directory / "options")
    return directory


def question(release: Release) -> list[dict]:
    types = model_types() if release in oracle.MAIN_RELEASES else sorted(CHANGING.split())
    bases = [f"types/{kind}" for kind in types if kind not in UNBUILDABLE.get(release, "").split()]
    bases += (
        ["options/llama", "options/phi3"] if release.engine == "sglang" else ["options/llama", "options/classifier"]
    )
    if release.engine == "vllm" and release != OLDEST:
        bases += ["options/gemma3", "options/qwen3_moe", "options/gpt_oss"]
    models = [
        {"directory": str(data() / base), "adapters": sorted(os.listdir(data() / base / "adapters")), "options": {}}
        for base in bases
    ]
    for flag, (engine, since, kind, adapters) in FLAGS.items():
        if engine == release.engine and release.minor >= since:
            options = {flag.removeprefix("--").replace("-", "_"): True}
            models.append({"directory": str(data() / "types" / kind), "adapters": adapters, "options": options})
    return models


@cache
def answers(release: Release) -> list[tuple[dict, dict]]:
    models = question(release)
    return list(zip(models, oracle.ask(release, HERE / "ask_loader.py", models), strict=True))


def check(adapter: Path, base: Path, release: Release, cache_directory: Path) -> dict:
    command = [oracle.DYNAMOD, "check", adapter, "--base", base, "--cache-dir", cache_directory, "-o", "json"]
    command += ["--engine", release.engine, "--engine-version", release.version, "--max-lora-rank", "16"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    report = json.loads(done.stdout)
    assert done.returncode == (0 if report["ok"] else 1), done.stderr
    return report


def check_each(base: Path, names: list[str], release: Release) -> dict[str, dict]:
    """As `check`, with the same code in one process."""
    directories = [directory for name in names for directory in (base / "model", base / "adapters" / name)]
    program = oracle.BUILD / "tests" / "engine_rules" / "engine_rules_adapters"
    return dict(zip(names, json.loads(subprocess.check_output([program, *release, *directories])), strict=True))


def leaves(paths: list[str]) -> Counter:
    """Counted as `dynamod check` names modules."""
    return Counter(re.sub(r"(\.base_layer|\.\d+)$", "", path).rpartition(".")[2] for path in paths)


def disagreement(name: str, answer: dict, report: dict, is_right_base: bool) -> str | None:
    problems = " ".join(problem["message"] for problem in report["problems"])
    notes = " ".join(report.get("notes", []))
    if is_right_base and "another base model" in problems:
        return "the base model is blamed"
    if answer["verdict"] == "refused":
        if report["ok"]:
            return None if any(flag in notes for flag in FLAGS) else "false pass"
        unknown = leaves(answer["unknown"]) | Counter("expert" for path in answer["unknown"] if ".experts." in path)
        return "wrong cause" if is_right_base and unknown and not any(leaf in problems for leaf in unknown) else None
    if not report["ok"]:
        # The engine loads these, and computes nonsense.
        is_deliberate = not is_right_base and re.search("NaN|another base model", problems)
        return None if is_deliberate or answer["verdict"] == "unchanged" else "false refusal"
    if answer["verdict"] == "unchanged" and report["hasEffect"]:
        return "it has no effect"
    if leaves(answer["skipped"]) != Counter(report["skippedModules"]):
        return f"check skips {report['skippedModules']}"
    if answer["skipped"] and not notes:
        return "no note"
    if name == "alpha-pattern" and ("ignores alpha_pattern" in notes) == (answer["scale"] > 2.1):
        return "alpha_pattern"
    return None


@pytest.mark.parametrize("release", loader_releases(), ids=str)
def test_check_agrees_with_the_loader(release):
    wrong, verdicts = [], Counter()
    for model, answer in answers(release):
        base = Path(model["directory"])
        if model["options"]:
            continue
        # Since 0.33, vLLM refuses such a model as early as in its config.
        if "failure" in answer and "`SupportsLoRA` interface" not in answer["failure"]:
            wrong.append(f"{base.name} was not built: {answer['failure']}")
            continue
        adapters = answer.get("adapters", {model["adapters"][0]: None})
        for name, report in check_each(base, list(adapters), release).items():
            verdict = adapters[name]
            said = [problem["message"] for problem in report["problems"]][:2] + report.get("notes", [])
            if (verdict is None) != any("to start" in text for text in said):
                wrong.append(f"{base.name}: does the engine start with LoRA? {answer.get('refusal', 'yes')} {said}")
                break
            if verdict and (cause := disagreement(name, verdict, report, base.parent.name == "types")):
                engine = verdict.get("error") or dict(leaves(verdict["skipped"]))
                wrong.append(f"{base.parent.name}/{base.name}/{name}: {cause}; engine: {engine}; check: {said}")
            verdicts[verdict and verdict["verdict"]] += 1
    print(release, dict(verdicts))
    assert not wrong, "\n".join(wrong)
    assert all(verdicts[verdict] for verdict in ("changed", "unchanged", "refused"))


@pytest.mark.parametrize("release", loader_releases(), ids=str)
def test_the_flags_that_notes_name_help(release, tmp_path):
    for model, answer in answers(release):
        for option in model["options"]:
            for name in model["adapters"]:
                verdict = answer["adapters"][name]
                assert (verdict["verdict"], verdict.get("skipped")) == ("changed", []), (option, name, verdict)
                base = Path(model["directory"])
                report = check(base / "adapters" / name, base / "model", release, tmp_path)
                assert report["ok"], report["problems"]
                assert f"--{option.replace('_', '-')}" in " ".join(report["notes"])


@pytest.mark.parametrize("release", loader_releases(), ids=str)
def test_the_table_has_every_module_of_the_engine(release):
    for model, answer in answers(release):
        base = Path(model["directory"])
        if "modules" not in answer:
            continue
        if release.engine == "sglang":
            assert set(answer["modules"]) == set(table(release)["loader"]["targets"])
            continue
        config = json.loads((base / "model" / "config.json").read_text())
        if ours := table(release)["modules"].get(config.get("text_config", config)["model_type"]):
            # vLLM implements this convolution as a linear layer. No trainer saves a pair of matrices for it.
            assert set(answer["modules"]) - {"conv1d"} <= set(ours), base.name


def test_types_whose_rules_change_are_checked_at_the_change():
    for older, newer in pairwise(oracle.VLLM):
        before, after = (set(map(tuple, table(release)["loader"]["rules"])) for release in (older, newer))
        checked = model_types() if {older, newer} <= set(oracle.MAIN_RELEASES) else CHANGING.split()
        for types, _ in before ^ after:
            assert set(types.split()) - NESTED <= set(checked), (newer, types)


@pytest.mark.parametrize("release", oracle.VLLM, ids=str)
def test_classes_without_lora_are_those_of_the_registry(release):
    support = vllm_registry.lora_support(oracle.source_of(release))
    assert len(support) > 200
    assert set(table(release)["classesWithoutLora"]) == {name for name, supports in support.items() if not supports}


@pytest.mark.parametrize("release", oracle.VLLM, ids=str)
def test_rules_that_only_the_source_shows(release):
    package, ours = oracle.source_of(release), table(release)
    fields = (package / "config" / "lora.py").read_text()
    for flag in ("--enable-mixed-moe-lora-format", "--enable-moe-shared-loras"):
        has_flag = f"\n    {flag.removeprefix('--').replace('-', '_')}:" in fields
        assert (flag in ours["flags"]) == has_flag == (release.minor >= FLAGS[flag][1])
    assert ours["takesHead"] == ('"classifier"' in (package / "lora" / "model_manager.py").read_text())
    assert ours["takesBias"] == ('"bias"' in (package / "lora" / "utils.py").read_text())
    # Latent attention decodes with its own copy of kv_b_proj, W_UK_T. That needs a GPU.
    files = [
        *package.glob("model_executor/layers/attention/mla_attention.py"),
        *package.glob("v1/attention/backends/mla/common.py"),
    ]
    attention = "".join(file.read_text() for file in files)
    assert "W_UK_T" in attention
    assert ("kv_b_proj" in ours["promptOnly"]) == ("kv_b_lora" not in attention)


@pytest.mark.parametrize("release", oracle.VLLM, ids=str)
def test_text_models_that_run_through_transformers_take_names_without_a_prefix(release):
    classes = vllm_registry.registered_classes(oracle.source_of(release))
    for kind in model_types():
        config = json.loads((data() / "types" / kind / "model" / "config.json").read_text())
        if "text_config" not in config and (place := classes.get(config["architectures"][0])):
            assert (kind in table(release)["addsPrefix"]) == (".transformers" in place[0]), kind


def test_every_key_of_peft_is_classified_and_documented():
    keys = set(json.loads((data() / "options" / "keys.json").read_text()))
    options = (REPOSITORY / "src/adapter/verify/lora_options.cc").read_text()
    assert set(re.findall(r'^      \{"(\w+)"', options, re.MULTILINE)) == keys
    assert keys <= set(re.findall(r"`(\w+)`", (REPOSITORY / "docs/reference/adapters.md").read_text()))


def test_shapes_are_those_of_transformers(tmp_path):
    run_writer("write_shapes.py", tmp_path, *FULL_SIZE_TYPES)
    wrong = []
    for kind in FULL_SIZE_TYPES:
        base = tmp_path / kind
        right = check(base / "right", base, PINNED, tmp_path / "cache")
        if not right["ok"] or any("compared" in note for note in right["notes"]):
            wrong.append(f"{kind}: {right['problems']} {right['notes']}")
        for side in ("input", "output"):
            if len(check(base / side, base, PINNED, tmp_path / "cache")["problems"]) != sum(right["modules"].values()):
                wrong.append(f"{kind}: not every wrong {side} is refused")
    assert not wrong, "\n".join(wrong)
