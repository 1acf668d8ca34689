"""What the table says about each Dynamo version, on its real runtime and frontend with a stand-in engine."""

import json
import re
import shutil
import subprocess
from pathlib import Path

import oracle
import pytest

from harness import workers

RELEASES = [oracle.Release("dynamo", version) for version in workers.RULE_VERSIONS]
FIRST, SECOND, THIRD = "127.0.0.2", "127.0.0.3", "127.0.0.4"
MESSAGES = [{"role": "user", "content": "hello"}]
AFFINITY = ["--router-session-affinity-ttl-secs", "60"]


def rules(release):
    return oracle.table("dynamo", release)


def releases_with(rule):
    return pytest.mark.parametrize("release", [one for one in RELEASES if rules(one)[rule]], ids=str)


every_release = pytest.mark.parametrize("release", RELEASES, ids=str)


@pytest.fixture
def fleet(release, tmp_path):
    with workers.Fleet(tmp_path, release.version) as started:
        yield started


def load(fleet, address):
    request = {"lora_name": "alpha", "source": {"uri": f"file://{fleet.adapter('alpha')}"}}
    code, body = workers.call("POST", f"{workers.worker_url(address)}/v1/loras", request)
    assert code == 200, body


def test_the_newest_release_is_the_newest_that_the_table_knows():
    major, minor = RELEASES[-1].minor
    assert rules(RELEASES[-1])["is_known"]
    assert not rules(oracle.Release("dynamo", f"{major}.{minor + 1}"))["is_known"]


@every_release
def test_whether_requests_go_only_to_the_holders(release, fleet):
    for address in (FIRST, SECOND):
        fleet.start_worker(address)
    load(fleet, FIRST)
    frontend = fleet.start_frontend()
    frontend.wait_until(lambda: workers.ask("alpha") == fleet.answer("alpha"), 60, "answer of the adapter")
    answers = {workers.ask("alpha") for _ in range(8)}
    assert (answers == {fleet.answer("alpha")}) == rules(release)["routes_to_holders"], answers


def router_modes(fleet):
    usage = subprocess.check_output([fleet.python, "-m", "dynamo.frontend", "--help"], text=True)
    return re.search(r"--router-mode\s+\{(.*?)\}", usage)[1].split(",")


def refuses_lora(flags):
    program = oracle.BUILD / "tests" / "engine_rules" / "engine_rules_dynamo"
    return json.loads(subprocess.check_output([program, "router", json.dumps({"args": flags})]))


def serves(fleet, flags, variables):
    """Whether such a frontend builds a route for the base model. One that does not logs why."""
    frontend = fleet.launch_frontend(*flags, variables=variables)

    def has_refused():
        return re.search(r"(ERROR|failed).*(LoRA|DYN_LORA)", frontend.log.read_text(errors="replace"))

    frontend.wait_until(lambda: workers.served_models() or has_refused(), 120, f"model or refusal with {flags}")
    is_listed = bool(workers.served_models())
    frontend.kill()
    frontend.log.unlink()
    return is_listed


@releases_with("routes_to_holders")
def test_which_router_modes_the_lora_variable_stops(fleet):
    fleet.start_worker(FIRST)
    modes = [["--router-mode", mode] for mode in router_modes(fleet)]
    settings = modes + [flags + AFFINITY for flags in modes if not refuses_lora(flags)]
    stopped = [flags for flags in settings if not serves(fleet, flags, {})]
    assert stopped == [flags for flags in settings if refuses_lora(flags)]
    assert serves(fleet, stopped[0], {"DYN_LORA_ENABLED": "false"})


@every_release
def test_which_namespaces_a_frontend_uses(release, fleet):
    own, generation, other = "prod-chat", "prod-chat-0a1b2c3d", "prod-chat-staging"
    for address, name in ((FIRST, other), (SECOND, generation), (THIRD, own)):
        fleet.start_worker(address, "--name", name, variables={"DYN_NAMESPACE": name})

    def check(variables, expected):
        frontend = fleet.launch_frontend(variables={"DYN_NAMESPACE": own, **variables})
        frontend.wait_until(lambda: workers.served_models() >= expected, 120, f"models {expected}")
        assert workers.ask(own) == fleet.answer(None)
        assert workers.served_models() == expected
        frontend.kill()

    check({}, {own})
    if release.minor < (1, 0):  # it has no prefix
        return
    strict = {own, generation} if rules(release)["limits_prefix"] else {own, generation, other}
    check({"DYN_NAMESPACE_PREFIX": own, "DYN_NAMESPACE_PREFIX_STRICT": "true"}, strict)


@releases_with("checks_health")
def test_the_health_check_fails_a_worker_whose_engine_fails(fleet, tmp_path):
    fleet.data = shutil.copytree(fleet.data, tmp_path / "data")
    worker = fleet.start_worker(FIRST, variables={"DYN_HEALTH_CHECK_ENABLED": "true", "DYN_CANARY_WAIT_TIME": "1"})
    load(fleet, FIRST)

    def statuses():
        return {workers.call("GET", workers.worker_url(FIRST) + path)[0] for path in ("/health", "/live")}

    assert statuses() == {200}
    (fleet.data / "model" / "model.safetensors").unlink()
    worker.wait_until(lambda: statuses() == {503}, 120, "failing probes")


@every_release
def test_whether_a_tenants_salt_reaches_the_worker(release, fleet):
    variables = {"PYTHONPATH": str(fleet.script.parent)}
    fleet.script = Path(__file__).with_name("salt_worker.py")
    fleet.start_worker(FIRST, variables=variables)
    fleet.start_frontend()

    def post(path, **members):
        body = {"model": workers.BASE_MODEL, "cache_salt": "a", "nvext": {"cache_salt": "a"}, **members}
        return workers.call("POST", workers.frontend_url() + path, body)[0]

    statuses = {post("/v1/completions", prompt="hello"), post("/v1/chat/completions", messages=MESSAGES)}
    post("/v1/responses", input="hello")
    passes = rules(release)["passes_salt"]
    assert statuses == {200 if passes else 400}
    assert fleet.calls(FIRST).count("salt a") == (3 if passes else 0)


@every_release
def test_whether_the_sglang_worker_reads_the_salt(release):
    sources = list(workers.ensure_dynamo(release.version).glob("lib/*/site-packages/dynamo/sglang/**/*.py"))
    assert sources
    reads_salt = any("cache_salt" in path.read_text() for path in sources if "tests" not in path.parts[-4:])
    assert reads_salt == rules(release)["sglang_takes_salt"]
