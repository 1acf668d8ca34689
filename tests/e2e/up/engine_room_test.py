"""The rank limit and the modules that `dynamod serve` starts with, and the restarts that add to them."""

import json
import math
import struct
from concurrent.futures import ThreadPoolExecutor

import pytest

from conftest import eventually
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


def spoil(directory):
    """Leaves the header as it is, and makes the last weight NaN."""
    weights = directory / WEIGHTS
    weights.write_bytes(weights.read_bytes()[:-4] + struct.pack("<f", math.nan))


def test_an_added_adapter_raises_the_limit_once_and_no_request_fails(user, monkeypatch):  # noqa: F811
    monkeypatch.setenv("DYNAMOD_MOCK_TOKEN_RATE", "100")
    small = user.train("small", rank=16)
    user.serve("small", "--workers=2")
    first = workers(user)
    assert limits(user) == [16, 16]

    user.train("huge", rank=128)
    user.train("spoilt", rank=64)
    spoil(user.folder / "spoilt")
    assert [user.dynamod("add", name, str(user.folder / name)).returncode for name in ("huge", "spoilt")] == [1, 1]
    assert workers(user) == first

    large = user.train("large", rank=17)
    stream = LongStream(f"http://127.0.0.1:{user.port}", "small", 300, ignore_eos=True).wait_begun()
    with ThreadPoolExecutor() as pool:
        added = pool.submit(user.do, "add", "large", "large")
        while not added.done():
            assert user.weights("small") == small
            assert len(set(limits(user))) <= 1  # Old and new engines never need a GPU at once.
    added.result()
    assert (user.weights("large"), stream.outcome()) == (large, "whole")
    eventually(lambda: SERVES in user.do("logs"), "the end of the restart")
    assert (user.do("logs").count(RESTARTS), limits(user)) == (1, [64, 64])


def release(user):  # noqa: F811
    user.do("set", "small", "large")
    return "small", {}


def try_as_canary(user):  # noqa: F811
    user.do("canary", "set", "small", "large")
    return "small", CANARY


@pytest.mark.costly
@pytest.mark.parametrize("arrive", [release, try_as_canary])
def test_the_limit_rises_for_a_new_version_too(user, arrive):  # noqa: F811
    user.train("run/small")
    large = user.train("large", rank=24)
    user.serve("run")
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
def test_vllm_restarts_once_for_the_vocabulary(served):  # noqa: F811
    def has_flag():
        return [VOCABULARY in words for words in workers(served).values()]

    small = served.save("own/small")
    words = "base", "--adapters-from=my/=own"
    assert VOCABULARY in served.run(*words, "--dry-run", "-o", "yaml").stdout
    served.serve(*words)
    assert (served.ask("my/small"), limits(served), has_flag()) == (small, [64], [False])

    save_head(served, "own/head")
    assert served.ask("my/head").startswith("My weights are")
    assert (served.ask("my/small"), limits(served), has_flag()) == (small, [64], [True])
    assert f"vLLM gets {VOCABULARY}: my/head has embed_tokens or lm_head." in served.printed()
    served.wait_printed(f"The engine serves with rank limit 64 and {VOCABULARY}.")
    assert served.printed().count("The engine restarts.") == 1
    assert f"{VOCABULARY}: an adapter has" in served.run(*words, "--dry-run").stderr


@pytest.mark.costly
@pytest.mark.usefixtures("vllm_runtime")
def test_an_engine_that_cannot_start_with_the_higher_limit_goes_back(served):  # noqa: F811
    served.before_engine('case "$*" in *--max-lora-rank=64*) exit 1;; esac')
    small = served.save("small")
    served.serve("base", "small")
    served.save("large", rank=24)
    added = served.dynamod("add", "large", str(served.folder / "large"))
    assert (added.returncode, served.ask("small"), limits(served)) == (1, small, [16])
    assert "The engine cannot start with rank limit 64, so it goes back to rank limit 16" in served.printed()


@pytest.mark.usefixtures("vllm_runtime")
def test_an_adapter_whose_vocabulary_the_engine_would_skip_is_refused(served):  # noqa: F811
    small = served.save("own/small")
    served.serve("base", "--adapters-from=my/=own", "--", "--no-enable-lora-embedding-modules")
    save_head(served, "own/head")
    assert (served.ask("my/head"), served.ask("my/small")) == ("502", small)
