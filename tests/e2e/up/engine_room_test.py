"""The rank limit and the modules that `dynamod serve` starts with, and the restarts that add to them."""

import json
import math
import shutil
import socket
import struct
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from conftest import eventually
from harness.folder_fleet import FolderStore
from harness.long_stream import LongStream
from retraining_test import CANARY, WEIGHTS, user  # noqa: F401 (a fixture)
from serve_test import served, vllm_runtime  # noqa: F401 (these two are fixtures)
from trainer import BASE

RESTARTS = "so the rank limit rises from 16 to 64."
SERVES = "The engine serves with rank limit 64."
VOCABULARY = "--enable-lora-embedding-modules"


def workers(instance):
    pods = instance.pods("-l", "nvidia.com/dynamo-component-type=worker")
    return {name: pod["spec"]["containers"][0]["args"] for name, pod in pods.items()}


def limits(instance):
    flags = [word for words in workers(instance).values() for word in words if word.startswith("--max-lora-rank=")]
    return [int(flag.partition("=")[2]) for flag in flags]


def first_limit(instance, *words):
    done = instance.run("org/base", "--engine=mock", "--dry-run", *words)
    assert done.returncode == 0, done.stderr
    return int(done.stdout.partition(" and rank limit ")[2].split()[0])


def spoil(directory):
    """Leaves the header as it is, and makes the last weight NaN."""
    weights = directory / WEIGHTS
    weights.write_bytes(weights.read_bytes()[:-4] + struct.pack("<f", math.nan))


def test_the_first_limit_follows_the_ranks_that_the_sources_have(served, monkeypatch):  # noqa: F811
    for path, rank in ("small/a", 4), ("small/huge", 128), ("mixed/a", 4), ("mixed/team/b", 24):
        served.save(path, rank=rank)
    with FolderStore() as store:
        store.put("acme/team/b", {file.name: file.read_bytes() for file in (served.folder / "mixed/team/b").iterdir()})
        for name, value in store.variables().items():
            monkeypatch.setenv(name, value)
        cases = {
            "--adapters-from=a/=small": 16,
            "--adapters-from=a/=mixed": 32,
            "--adapters-from=a/=s3://loras/acme/": 32,
            "--adapters-from=a/=s3://loras/": 32,
            f"--publish-from={served.folder}/small": 16,
            "--adapters-from=a/=missing": 64,
            "--adapters-from=a/=s3://loras/none/": 64,
            f"--publish-from={served.folder}/missing": 64,
            "--adapters-from=a/=small --adapters-from=b/=missing": 64,
            "--adapters-from=a/=mixed -- --max-lora-rank=8": 8,
        }
        assert {words: first_limit(served, *words.split()) for words in cases} == cases
    assert first_limit(served, "--adapters-from=a/=s3://loras/acme/") == 64  # The store is gone.
    manifests = served.run("org/base", "--adapters-from=a/=small", "--dry-run", "-o", "json").stdout
    assert ("--max-lora-rank=64" in manifests, "CEILING" in manifests) == (True, False)


@pytest.mark.costly
def test_a_store_that_hangs_counts_as_empty(served, monkeypatch):  # noqa: F811
    with socket.create_server(("127.0.0.1", 0)) as silent, FolderStore() as store:
        for name, value in store.variables().items():
            monkeypatch.setenv(name, value.replace(str(store.server_port), str(silent.getsockname()[1])))
        began = time.monotonic()
        assert first_limit(served, "--adapters-from=a/=s3://loras/acme/") == 64
        assert 4 < time.monotonic() - began < 20


def test_a_folder_raises_the_limit_once_and_no_request_fails(user, monkeypatch):  # noqa: F811
    monkeypatch.setenv("DYNAMOD_MOCK_TOKEN_RATE", "100")
    small = user.train("own/small", rank=16)
    words = "--adapters-from=my/=own", "--workers=2"
    user.serve(*words)
    first = workers(user)
    assert limits(user) == [16, 16]

    user.train("own/huge", rank=128)
    user.train("own/spoilt", rank=64)
    spoil(user.folder / "own/spoilt")
    assert [user.weights(f"my/{name}") for name in ("huge", "spoilt", "small")] == [502, 502, small]
    assert workers(user) == first

    wanted = {f"my/r{rank}": user.train(f"own/r{rank}", rank) for rank in (17, 64)}
    stream = LongStream(f"http://127.0.0.1:{user.port}", "my/small", 300, ignore_eos=True).wait_begun()
    with ThreadPoolExecutor() as pool:
        answers = {name: pool.submit(user.weights, name) for name in wanted}
        while not all(answer.done() for answer in answers.values()):
            assert user.weights("my/small") == small
            assert len(set(limits(user))) <= 1  # Old and new engines never need a GPU at once.
    assert {name: answer.result() for name, answer in answers.items()} == wanted
    assert stream.outcome() == "whole"
    eventually(lambda: SERVES in user.do("logs"), "the end of the restart")
    assert (user.do("logs").count(RESTARTS), limits(user)) == (1, [64, 64])
    assert user.weights("my/huge") == 502


def test_a_restart_remembers_the_adapter_that_its_sample_misses(user):  # noqa: F811
    user.train("own/small")
    large = user.train("own/small/checkpoint-1", rank=24)
    user.serve("--adapters-from=my/=own")
    assert limits(user) == [16]
    assert user.weights("my/small/checkpoint-1") == large

    user.restart("--adapters-from=my/=own")
    assert (user.weights("my/small/checkpoint-1"), limits(user)) == (large, [32])
    shutil.rmtree(user.folder / "own/small/checkpoint-1")
    user.restart("--adapters-from=my/=own")
    small = user.digest("own/small")
    assert (user.weights("my/small"), limits(user)) == (small, [16])
    assert not (user.data / "serve/cache/rank-request-1").exists()


def add(user):  # noqa: F811
    user.do("add", "large", "large")
    return "large", {}


def release(user):  # noqa: F811
    user.do("set", "small", "large")
    return "small", {}


def try_as_canary(user):  # noqa: F811
    user.do("canary", "set", "small", "large")
    return "small", CANARY


def publish(user):  # noqa: F811
    shutil.copytree(user.folder / "large", user.folder / "run/large")
    status, text = user.call("/v1/load_lora_adapter", {"lora_name": "step", "lora_path": f"{user.folder}/run/large"})
    assert status == 200, text
    return "step", {}


def save_checkpoint(user):  # noqa: F811
    shutil.copytree(user.folder / "large", user.folder / "run/small", dirs_exist_ok=True)
    return "small", {}


def overwrite(user):  # noqa: F811
    assert user.weights("my/small") == user.digest("run/small")
    shutil.copytree(user.folder / "large", user.folder / "run/small", dirs_exist_ok=True)
    # The interval would take 30 s.
    user.kubectl("annotate", "dynamomodels", "-l", "dynamod.dev/from-folder", "dynamod.dev/reconcile=now")
    return "my/small", {}


def wake(user):  # noqa: F811
    eventually(lambda: not workers(user), "the engine's end")
    shutil.copytree(user.folder / "large", user.folder / "run/large")
    assert user.weights("my/large") == user.digest("large")
    return "my/large", {}


@pytest.mark.parametrize(
    ("arrive", "flags"),
    [
        (add, ""),
        pytest.param(release, "", marks=pytest.mark.costly),
        pytest.param(try_as_canary, "", marks=pytest.mark.costly),
        (publish, "--publish-from={}/run"),
        (save_checkpoint, "--watch"),
        pytest.param(overwrite, "--adapters-from=my/=run", marks=pytest.mark.costly),
        pytest.param(wake, "--adapters-from=my/=run --idle-after=5s", marks=pytest.mark.costly),
    ],
)
def test_the_limit_rises_whichever_way_the_adapter_arrives(user, arrive, flags):  # noqa: F811
    user.train("run/small")
    large = user.train("large", rank=24)
    user.serve("run", *flags.format(user.folder).split())
    assert limits(user) == [16]
    name, headers = arrive(user)
    user.await_weights(name, large, **headers)
    assert limits(user) == [64]
    assert user.call("/v1/completions", {"model": BASE, "prompt": "Hi"})[0] == 200


def test_a_limit_that_the_user_wrote_stays(user):  # noqa: F811
    user.train("own/large", rank=24)
    user.serve("--adapters-from=my/=own", "--", "--max-lora-rank=16")
    assert (user.weights("my/large"), limits(user)) == (502, [16])


def save_head(instance, path):
    """Saves an adapter that has only lm_head."""
    base = json.loads((instance.folder / "base/config.json").read_text())
    header, end = {}, 0
    for factor, shape in (("A", [1, base["hidden_size"]]), ("B", [base["vocab_size"], 1])):
        start, end = end, end + 2 * max(shape)
        name = f"base_model.model.lm_head.lora_{factor}.weight"
        header[name] = {"dtype": "BF16", "shape": shape, "data_offsets": [start, end]}
    text = json.dumps(header).encode()
    directory = instance.folder / path
    directory.mkdir()
    (directory / WEIGHTS).write_bytes(len(text).to_bytes(8, "little") + text + b"\x3c" * end)
    config = {"peft_type": "LORA", "r": 1, "lora_alpha": 1, "target_modules": ["lm_head"]}
    (directory / "adapter_config.json").write_text(json.dumps(config))


@pytest.mark.usefixtures("vllm_runtime")
def test_vllm_restarts_once_for_the_rank_and_once_for_the_vocabulary(served):  # noqa: F811
    def has_flag():
        return [VOCABULARY in words for words in workers(served).values()]

    small = served.save("own/small")
    words = "base", "--adapters-from=my/=own"
    assert VOCABULARY in served.run(*words, "--dry-run", "-o", "yaml").stdout
    served.serve(*words)
    large = served.save("own/large", rank=24)
    assert (served.ask("my/large"), limits(served), has_flag()) == (large, [64], [False])
    assert f"my/large has rank 24, {RESTARTS}\nAt rank 64, " in served.printed()

    save_head(served, "own/head")
    assert served.ask("my/head").startswith("My weights are")
    assert (served.ask("my/small"), limits(served), has_flag()) == (small, [64], [True])
    assert f"vLLM gets {VOCABULARY}: my/head has embed_tokens or lm_head." in served.printed()
    served.wait_printed(f"The engine serves with rank limit 64 and {VOCABULARY}.")
    assert served.printed().count("The engine restarts.") == 2
    assert f"{VOCABULARY}: an adapter has" in served.run(*words, "--dry-run").stderr


@pytest.mark.costly
@pytest.mark.usefixtures("vllm_runtime")
def test_an_engine_that_cannot_start_with_the_higher_limit_goes_back(served):  # noqa: F811
    served.before_engine('case "$*" in *--max-lora-rank=64*) exit 1;; esac')
    small = served.save("own/small")
    served.serve("base", "--adapters-from=my/=own")
    served.save("own/large", rank=24)
    assert (served.ask("my/large"), served.ask("my/small"), limits(served)) == ("502", small, [16])
    assert "The engine cannot start with rank limit 64, so it goes back to rank limit 16" in served.printed()


@pytest.mark.usefixtures("vllm_runtime")
def test_an_adapter_whose_vocabulary_the_engine_would_skip_is_refused(served):  # noqa: F811
    small = served.save("own/small")
    served.serve("base", "--adapters-from=my/=own", "--", "--no-enable-lora-embedding-modules")
    save_head(served, "own/head")
    assert (served.ask("my/head"), served.ask("my/small")) == ("502", small)
