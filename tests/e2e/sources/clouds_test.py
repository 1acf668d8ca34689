"""gs:// on fake-gcs-server and az:// on Azurite, both filled by the official Python clients."""

import base64
import json
import re
import subprocess
import tarfile
import time
from dataclasses import dataclass
from pathlib import Path

import pytest

from cloud_servers import ACCOUNT, ACCOUNT_KEY, BreakingProxy, azurite, call_client, fake_gcs_server
from harness.metadata import NO_METADATA
from harness.paths import DYNAMOD
from harness.ports import free_port
from sources_test import check, content_digest, start, write_adapter

ODD = ["odd/a b+c%41", "odd/=&;,@$~(d)!'*", "odd/éß漢😀"]
FILLERS = 1050  # more than one page, and listed before the adapter's files


@dataclass
class Cloud:
    root: str
    port: int
    variable: str
    setting: str  # with {port}

    def environment(self, port: int = 0) -> dict:
        return {self.variable: self.setting.format(port=port or self.port)}

    def upload(self, objects: dict, *arguments: str) -> None:
        call_client(f"upload_{self.root[:2]}", self.environment(), objects, *arguments)


def under(prefix: str, directory: Path) -> dict:
    return {f"{prefix}/{file.name}": file for file in directory.iterdir()}


def problem_of(report: dict) -> str:
    [problem] = report["problems"]
    return f"{problem['reason']}: {problem['message']}"


@pytest.fixture(scope="module")
def local(tmp_path_factory) -> Path:
    """The adapters small, other and large, and small.tar.gz."""
    directory = tmp_path_factory.mktemp("adapters")
    for name, size in (("small", 1 << 12), ("other", 1 << 13), ("large", 20 << 20)):
        write_adapter(directory / name, size)
    with tarfile.open(directory / "small.tar.gz", "w:gz") as archive:
        archive.add(directory / "small", "small")
    return directory


def contents(local: Path) -> dict:
    objects = under("team/small", local / "small") | under("team/other", local / "other")
    objects |= under("team/other/checkpoint-1", local / "large") | under("large", local / "large")
    for prefix in (*ODD, "many"):
        objects |= under(prefix, local / "small")
    objects |= {f"many/{number}.log": "" for number in range(FILLERS)}
    return objects | {"packed/a b.tar.gz": local / "small.tar.gz"}


@pytest.fixture(scope="module")
def gs(tmp_path_factory, local):
    port = free_port()
    url = f"http://127.0.0.1:{port}"
    flags = ["-scheme", "http", "-host", "127.0.0.1", "-port", port, "-backend", "memory", "-external-url", url]
    process = start("gcs", [fake_gcs_server(), *flags], port, tmp_path_factory.mktemp("gcs"))
    cloud = Cloud("gs://loras/", port, "STORAGE_EMULATOR_HOST", "http://127.0.0.1:{port}")
    cloud.upload(contents(local))
    yield cloud
    process.kill()


def start_azurite(directory: Path, port: int, *flags):
    command = [azurite(), "--blobHost", "127.0.0.1", "--blobPort", port, "--inMemoryPersistence", "--disableTelemetry"]
    accounts = {"AZURITE_ACCOUNTS": f"{ACCOUNT}:{ACCOUNT_KEY}"}
    return start("azurite", [*command, "--skipApiVersionCheck", *flags], port, directory, accounts)


def azure_cloud(port: int, secret: str = f"AccountKey={ACCOUNT_KEY}", scheme: str = "http") -> Cloud:
    setting = f"AccountName={ACCOUNT};BlobEndpoint={scheme}://127.0.0.1:{{port}}/{ACCOUNT};{secret}"
    return Cloud(f"az://{ACCOUNT}/models/", port, "AZURE_STORAGE_CONNECTION_STRING", setting)


@pytest.fixture(scope="module")
def az(tmp_path_factory, local):
    port = free_port()
    process = start_azurite(tmp_path_factory.mktemp("azurite"), port)
    cloud = azure_cloud(port)
    cloud.upload(contents(local))
    yield cloud
    process.kill()


@pytest.fixture(params=["gs", "az"])
def cloud(request) -> Cloud:
    return request.getfixturevalue(request.param)


@pytest.mark.parametrize("path", ["team/small", "team/small/", *ODD, "packed/a b.tar.gz"])
def test_fetches(tmp_path, local, cloud, path):
    report = check(cloud.root + path, tmp_path, cloud.environment())
    assert report.get("digest") == content_digest(local / "small"), report


def test_reads_further_pages(tmp_path, local, cloud):
    with BreakingProxy(cloud.port, 1 << 30) as proxy:
        report = check(f"{cloud.root}many", tmp_path, cloud.environment(proxy.port))
    assert report.get("digest") == content_digest(local / "small"), report
    assert re.search(rb"&(pageToken|marker)=", b"".join(proxy.requests))


def test_says_what_is_there(tmp_path, cloud):
    def problem(uri: str) -> str:
        return problem_of(check(uri, tmp_path, cloud.environment()))

    assert problem(f"{cloud.root}team/none") == (
        f"SourceNotFound: {cloud.root}team/none/: nothing is there; {cloud.root}team/ has other/, small/"
    )
    assert problem(f"{cloud.root}none.zip").startswith(f"SourceNotFound: {cloud.root}none.zip: ")
    assert problem(f"{cloud.root[:-1]}2/a").startswith("SourceNotFound: ")


def test_lists_the_adapters_of_a_prefix(tmp_path, local, cloud):
    command = [DYNAMOD, "cache", "add", f"{cloud.root}team/*", "--cache-dir", tmp_path]
    ran = subprocess.run(command, capture_output=True, text=True, env=NO_METADATA | cloud.environment(), timeout=120)
    assert ran.returncode == 0, ran.stderr
    cached = {f"sha256:{directory.name}" for directory in (tmp_path / "adapters").iterdir()}
    assert cached == {content_digest(local / name) for name in ("small", "other")}


def test_resumes_a_broken_download(tmp_path, local, cloud):
    with BreakingProxy(cloud.port, 700_000) as proxy:  # Every range of the weights is longer.
        report = check(f"{cloud.root}large", tmp_path, cloud.environment(proxy.port))
    assert report.get("digest") == content_digest(local / "large"), report
    ranges = [tuple(map(int, ends)) for ends in re.findall(rb"Range: bytes=(\d+)-(\d+)", b"".join(proxy.requests))]
    assert proxy.has_cut
    assert any(first < resumed <= last for resumed, _ in ranges for first, last in ranges), ranges


def test_gs_decompresses_objects_with_content_encoding(tmp_path, local, gs):
    gs.upload(under("gzip/large", local / "large"))
    with BreakingProxy(gs.port, 3 << 20) as proxy:
        report = check(f"{gs.root}gzip/large", tmp_path, gs.environment(proxy.port))
    assert report.get("digest") == content_digest(local / "large"), report
    assert proxy.has_cut


def test_az_checks_content_md5(tmp_path, local, az):
    az.upload(under("damaged/a", local / "small") | {"damaged/a.tar.gz": local / "small.tar.gz"})
    for path in ("damaged/a", "damaged/a.tar.gz"):
        assert "has the MD5 " in problem_of(check(az.root + path, tmp_path, az.environment()))


def test_az_skips_directory_entries(tmp_path, local, az):
    az.upload({"tree/adapter_model.safetensors/": "", "tree/adapter_config.json": local / "small/adapter_config.json"})
    assert problem_of(check(f"{az.root}tree", tmp_path, az.environment())).endswith(
        "has no adapter_model.safetensors; there is adapter_config.json"
    )


def test_az_names_a_wrong_key_without_showing_it(tmp_path, az):
    wrong = base64.b64encode(b"wrong").decode()
    problem = problem_of(check(f"{az.root}a", tmp_path, azure_cloud(az.port, f"AccountKey={wrong}").environment()))
    assert problem.startswith("SourceDenied: ") and wrong not in problem
    assert problem.endswith("Asked with the account key in AZURE_STORAGE_CONNECTION_STRING")


def test_az_takes_a_sas(tmp_path, local, az):
    def with_sas(path: str, permission: str) -> dict:
        sas = call_client("container_sas", {}, ACCOUNT, ACCOUNT_KEY, permission)
        variables = {"AZURE_STORAGE_ACCOUNT": ACCOUNT, "AZURE_STORAGE_SAS_TOKEN": sas}
        return check(az.root + path, tmp_path, azure_cloud(az.port, "").environment() | variables)

    assert with_sas(ODD[0], "rl").get("digest") == content_digest(local / "small")
    assert with_sas("packed/a b.tar.gz", "r").get("digest") == content_digest(local / "small")
    problem = problem_of(with_sas("team/small", "r"))
    assert problem.startswith("SourceDenied: ") and "sig=" not in problem
    assert problem.endswith("Asked with the SAS in AZURE_STORAGE_SAS_TOKEN")


def test_az_reads_only_public_containers_anonymously(tmp_path, local, az):
    az.upload(under("a", local / "small"), "public")
    anonymous = azure_cloud(az.port, "").environment()
    assert check(f"az://{ACCOUNT}/public/a", tmp_path, anonymous).get("digest") == content_digest(local / "small")
    assert "Asked without credentials" in problem_of(check(f"{az.root}team/small", tmp_path, anonymous))


def token_answer(audience: str):
    """Azurite checks a token's claims, but not its signature."""
    now = int(time.time())
    claims = {"aud": audience, "iss": "https://sts.windows.net/t/", "iat": now - 60, "nbf": now - 60, "exp": now + 3600}
    parts = [json.dumps({"alg": "RS256", "typ": "JWT"}), json.dumps(claims), "signature"]
    token = ".".join(base64.urlsafe_b64encode(part.encode()).decode().rstrip("=") for part in parts)
    return 200, {}, json.dumps({"access_token": token, "expires_in": 3600})


def test_az_takes_a_workload_identity(tmp_path, local, stores):
    certificate, key = stores.authority.server("azurite", ["IP:127.0.0.1"])
    trust = {"REQUESTS_CA_BUNDLE": str(stores.authority.certificate)}
    (tmp_path / "token").write_text("projected")
    port = free_port()
    process = start_azurite(tmp_path, port, "--oauth", "basic", "--cert", certificate, "--key", key)
    try:
        call_client("upload_az", azure_cloud(port, scheme="https").environment() | trust, under("a", local / "small"))
        cloud = azure_cloud(port, "", "https")
        identity = {
            "AZURE_AUTHORITY_HOST": stores.url,
            "AZURE_TENANT_ID": "t",
            "AZURE_CLIENT_ID": "c",
            "AZURE_FEDERATED_TOKEN_FILE": str(tmp_path / "token"),
        }
        environment = cloud.environment() | trust | identity
        stores.failures = [token_answer("https://storage.azure.com")]
        assert check(f"{cloud.root}a", tmp_path, environment).get("digest") == content_digest(local / "small")
        stores.failures = [token_answer("https://other.test")]
        problem = problem_of(check(f"{cloud.root}a", tmp_path, environment))
        assert problem.startswith("SourceDenied: ") and problem.endswith("Asked as the client c of Workload Identity")
    finally:
        process.kill()
