"""Given the same settings, dynamod and huggingface_hub ask the same hub with the same token, or read the same cache."""

import re
from pathlib import Path

import pytest

from clients import Comparison, Outcome, Settings
from stores import COMMIT

STORED = {".cache/huggingface/token": "stored\n"}
OFFLINE = {"HF_HUB_OFFLINE": "1"}


def hub(variables: dict | None = None, files: dict | None = None) -> Settings:
    return Settings({"SSL_CERT_FILE": "{ca}", "HF_HUB_DISABLE_PROGRESS_BARS": "1"} | (variables or {}), files or {})


REQUESTS = {
    "nothing": hub(),
    "endpoint": hub({"HF_ENDPOINT": "https://mirror.test:8443//", "HF_TOKEN": "t"}),
    "endpoint with a path": hub({"HF_ENDPOINT": "{url}/artifactory/hub", "HF_TOKEN": "t"}),
    "proxy in capitals": hub({"HF_ENDPOINT": "http://mirror.test", "http_proxy": None, "HTTP_PROXY": "{url}"}),
    "staging": hub(
        {"HUGGINGFACE_CO_STAGING": "yes", "HF_ENDPOINT": "{url}"},
        STORED | {".cache/huggingface_staging/token": "staging"},
    ),
    "token": hub({"HF_TOKEN": "new", "HUGGING_FACE_HUB_TOKEN": "old"}, STORED),
    "older token variable": hub({"HF_TOKEN": "", "HUGGING_FACE_HUB_TOKEN": "old"}, STORED),
    "token with blanks": hub({"HF_TOKEN": " a\r\nb \n"}),
    "blank token": hub({"HF_TOKEN": " "}, STORED),
    "stored token": hub({}, STORED),
    "long stored token": hub({}, {".cache/huggingface/token": "\n " + "t" * 6000}),
    "empty stored token": hub({}, {".cache/huggingface/token": "\n"}),
    "token in XDG_CACHE_HOME": hub({"XDG_CACHE_HOME": "~/x"}, STORED | {"x/huggingface/token": "xdg"}),
    "token in HF_HOME": hub(
        {"HF_HOME": "$HOME/h", "XDG_CACHE_HOME": "~/x"}, {"h/token": "home", "x/huggingface/token": "xdg"}
    ),
    "token path": hub({"HF_TOKEN_PATH": "~/${NAME}", "NAME": "t"}, STORED | {"t": "path"}),
    "absent token path": hub({"HF_TOKEN_PATH": "~/absent"}, STORED),
    "the cache does not move the token": hub({"HF_HUB_CACHE": "~/c"}, STORED),
    "implicit token off": hub({"HF_HUB_DISABLE_IMPLICIT_TOKEN": "On", "HF_TOKEN": "t"}, STORED),
    "implicit token on": hub({"HF_HUB_DISABLE_IMPLICIT_TOKEN": "0"}, STORED),
}

CACHES = {
    "default": {},
    "XDG_CACHE_HOME": {"XDG_CACHE_HOME": "{home}/x"},
    "HF_HOME": {"HF_HOME": "~/h", "XDG_CACHE_HOME": "{home}/x"},
    "older variable": {"HUGGINGFACE_HUB_CACHE": "~/old", "HF_HOME": "{home}/h"},
    "newer variable": {"HF_HUB_CACHE": "${HOME}/new", "HUGGINGFACE_HUB_CACHE": "~/old"},
    "without links": {"HF_HUB_DISABLE_SYMLINKS": "1", "HF_HUB_DISABLE_SYMLINKS_WARNING": "1"},
    "without shared blobs": {"HF_HUB_DISABLE_SHARED_BLOBS": "1"},
}

# These change neither where a request goes nor its token.
HARMLESS = {
    "HF_ASSETS_CACHE": "~/a",
    "HF_DEBUG": "1",
    "HF_DEVICE_CODE_OAUTH_CLIENT_ID": "a",
    "HF_EDITOR": "true",
    "HF_HUB_DISABLE_EXPERIMENTAL_WARNING": "1",
    "HF_HUB_DISABLE_TELEMETRY": "1",
    "HF_HUB_DISABLE_UPDATE_CHECK": "1",
    "HF_HUB_DISABLE_XET": "1",
    "HF_HUB_DOWNLOAD_TIMEOUT": "60",
    "HF_HUB_ENABLE_HF_TRANSFER": "1",
    "HF_HUB_ETAG_TIMEOUT": "60",
    "HF_HUB_USER_AGENT_ORIGIN": "a",
    "HF_HUB_VERBOSITY": "error",
    "HF_INFERENCE_ENDPOINT": "https://inference.test",
    "HF_OIDC_ID_TOKEN": "a",
    "HF_XET_CACHE": "~/x",
    "HF_XET_HIGH_PERFORMANCE": "1",
    "HUGGINGFACE_ASSETS_CACHE": "~/a",
}

# Names of Python constants, which no variable sets.
NOT_VARIABLES = {"HF_STORED_TOKENS_PATH", "HUGGINGFACE_CO_URL_HOME", "HUGGINGFACE_CO_URL_TEMPLATE"}


def destinations(outcome: Outcome) -> set[tuple]:
    """Where the requests for the repository went, and with which token."""
    return {
        (
            request.origin + re.sub("(/api/models)?/org/model.*", "", request.path),
            request.is_proxied,
            request.headers["Authorization"],
        )
        for request in outcome.requests
        if "/org/model" in request.path
    }


def run_both(
    compare: Comparison, settings: Settings, revision: str = "main", directory: str = ""
) -> tuple[Outcome, Outcome]:
    compare.configure(settings)
    ours = compare.ours(f"hf://org/model/{directory}".rstrip("/") + f"@{revision}")
    return compare.theirs("download_snapshot", revision, directory), ours


def assert_same(theirs: Outcome, ours: Outcome) -> None:
    assert (theirs.error, ours.error) == ("", "")
    assert destinations(ours) == destinations(theirs)
    assert {name: ours.result[name] for name in ("revision", "digest")} == theirs.result


@pytest.mark.parametrize("name", REQUESTS)
def test_same_requests(compare, name):
    theirs, ours = run_both(compare, REQUESTS[name])
    assert_same(theirs, ours)
    assert len(destinations(ours)) == 1


@pytest.mark.parametrize("name", HARMLESS)
def test_harmless_settings(compare, name):
    theirs, ours = run_both(compare, hub({name: HARMLESS[name]}, STORED))
    assert_same(theirs, ours)
    assert destinations(ours) == {("https://huggingface.co", True, "Bearer stored")}


@pytest.mark.parametrize(("revision", "directory"), [("main", "runs/1"), ("refs/pr/1", ""), (COMMIT, "runs/1")])
def test_revisions_and_directories_online_and_offline(compare, revision, directory):
    assert_same(*run_both(compare, hub(), revision, directory))
    theirs, ours = run_both(compare, hub(OFFLINE), revision, directory)
    assert_same(theirs, ours)
    assert ours.requests == []


@pytest.mark.parametrize("name", CACHES)
def test_reads_the_cache_that_huggingface_hub_wrote(compare, name):
    theirs, ours = run_both(compare, hub(CACHES[name] | OFFLINE))
    assert "LocalEntryNotFoundError" in theirs.error
    assert "HF_HUB_OFFLINE is enabled" in ours.error
    assert_same(*run_both(compare, hub(CACHES[name])))
    assert_same(*run_both(compare, hub(CACHES[name] | OFFLINE)))


@pytest.mark.parametrize(
    ("hub_offline", "transformers_offline"),
    [
        *((value, None) for value in ["1", "on", "Yes", "tRUE", "0", "false", "2", "y"]),
        (None, "1"),
        ("", "True"),
        ("0", "1"),
    ],
)
def test_offline_switches(compare, hub_offline, transformers_offline):
    theirs, ours = run_both(compare, hub({"HF_HUB_OFFLINE": hub_offline, "TRANSFORMERS_OFFLINE": transformers_offline}))
    assert bool(ours.error) == bool(theirs.error)
    assert destinations(ours) == destinations(theirs)


def test_the_cache_stands_in_for_a_failing_hub(compare):
    assert_same(*run_both(compare, hub()))
    compare.stores.failures = [(503, {}, "")] * 100
    assert_same(*run_both(compare, hub()))


def test_a_profile_is_ignored(compare):
    _, ours = run_both(compare, hub({"HF_PROFILE": "other", "HF_TOKEN": "t"}))
    assert ours.error == ""
    assert ours.requests[0].headers["authorization"] == "Bearer t"


def test_oidc_is_refused_by_name(compare):
    theirs, ours = run_both(compare, hub({"HF_OIDC_RESOURCE": "org/model", "HF_TOKEN": "t"}))
    assert "HF_OIDC_RESOURCE" in theirs.error
    assert "HF_OIDC_RESOURCE is not supported" in ours.error
    assert ours.requests == []


@pytest.mark.parametrize(
    "headers",
    [
        {"RateLimit": '"api";r=0;t=2'},
        {"ratelimit": '"api" ; r=0 ; t=2', "Retry-After": "1"},
        {"RateLimit": '"api";r=7;t=600', "Retry-After": "3"},
    ],
)
def test_both_wait_for_a_rate_limit(compare, headers):
    compare.configure(hub())
    for run in (lambda: compare.ours("hf://org/model"), lambda: compare.theirs("download_snapshot", COMMIT, "")):
        compare.stores.failures = [(429, headers, "{}")]
        outcome = run()
        assert outcome.error == ""
        assert outcome.requests[1].time - outcome.requests[0].time >= 3


@pytest.mark.parametrize(
    "uri",
    [
        "hf://models/org/model",
        "hf://models/org/model@v1/runs/1",
        "hf://models/org/model@refs/pr/1/runs/1",
        "huggingface.co/org/model",
        "hf.co/org/model/tree/v1",
        "huggingface.co/org/model/tree/main/runs/1",
        "huggingface.co/org/model/tree/refs%2Fpr%2F1/runs",
        "huggingface.co/org/model/tree/feature%2Fx/runs/1",
    ],
)
def test_advice_names_what_huggingface_hub_parses(compare, uri):
    compare.configure(hub())
    [[repository, directory, revision]] = compare.theirs("parse_hub_uris", [uri]).result
    expected = f"hf://{repository}/{directory}".rstrip("/") + (f"@{revision}" if revision else "")
    assert f"write {expected} instead" in compare.ours(uri).error


def test_every_setting_of_huggingface_hub_is_classified(official):
    """A newer huggingface_hub that reads one more setting fails here."""
    names = official.call("setting_names", {}, "huggingface_hub")["result"]
    assert len(names) > 25
    known = set(re.findall(r"\w+", Path(__file__).read_text()))
    assert [name for name in names if name not in known] == []
