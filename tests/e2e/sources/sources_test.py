"""`dynamod check` and `dynamod agent` on an S3 server and a hub that others' clients use too."""

import hashlib
import json
import os
import random
import shutil
import socket
import subprocess
import sys
import urllib.request
from pathlib import Path

import pytest

HERE = Path(__file__).resolve().parent

from clients import official_python
from harness import tiny_model, workers
from harness.metadata import NO_METADATA
from harness.paths import CACHE, DYNAMOD, HARNESS
from harness.ports import free_port
from harness.process import Process
from harness.real_s3 import versitygw

KEYS = {"AWS_ACCESS_KEY_ID": "AKIDEXAMPLE", "AWS_SECRET_ACCESS_KEY": "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY",
        "AWS_REGION": "us-east-1"}


def answers(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def start(name: str, command: list, port: int, folder: Path, environment: dict | None = None) -> Process:
    process = Process(name, command, folder / f"{name}.log", environment)
    process.wait_until(lambda: answers(port), 120, "open port")
    return process


def check(uri: str, folder: Path, environment: dict) -> dict:
    """What `dynamod check` says, with a cache of its own."""
    ran = subprocess.run([DYNAMOD, "check", uri, "-o", "json", "--cache-dir", folder / "cache"], capture_output=True, text=True,
                         env={"HOME": str(folder), **NO_METADATA, **environment})
    assert ran.stdout, ran.stderr
    found = json.loads(ran.stdout)
    assert (ran.returncode == 0) == found["ok"]
    return found


FINITE = bytes(byte & 0xBF for byte in range(256))  # without the top bit of its exponent no BF16 is a NaN


def content_digest(folder: Path) -> str:
    lines = "".join(f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}\n" for file in sorted(folder.iterdir()))
    return "sha256:" + hashlib.sha256(lines.encode()).hexdigest()


def write_adapter(folder: Path, weight_bytes: int) -> None:
    """One module of rank 8, as wide as it takes."""
    folder.mkdir()
    (folder / "adapter_config.json").write_text('{"peft_type": "LORA", "r": 8, "lora_alpha": 8, "target_modules": ["q_proj"]}')
    width, half = weight_bytes // 32, weight_bytes // 2
    name = "base_model.model.model.layers.0.self_attn.q_proj.lora_"
    header = json.dumps({f"{name}A.weight": {"dtype": "BF16", "shape": [8, width], "data_offsets": [0, half]},
                         f"{name}B.weight": {"dtype": "BF16", "shape": [width, 8], "data_offsets": [half, 2 * half]}}).encode()
    (folder / "adapter_model.safetensors").write_bytes(len(header).to_bytes(8, "little") + header
                                                       + random.Random(1).randbytes(weight_bytes).translate(FINITE))


@pytest.fixture(scope="module")
def adapters() -> Path:
    return tiny_model.ensure(CACHE) / "adapters"


@pytest.fixture(scope="module")
def s3_python() -> Path:
    return workers.ensure_environment("s3") / "bin" / "python"


class S3:
    """A server that others wrote, with KEYS as its only account."""

    def __init__(self, kind: str, folder: Path, python: Path, *flags):
        port = free_port()
        self.python = python
        self.objects = folder / "objects"  # of versitygw: as files
        self.environment = {**KEYS, "AWS_ENDPOINT_URL": f"http://127.0.0.1:{port}"}
        if kind == "moto":
            command = [python, "-m", "moto.server", "-H", "127.0.0.1", "-p", port]
        else:
            self.objects.mkdir()
            command = [versitygw(), "--port", f"127.0.0.1:{port}", "--access", KEYS["AWS_ACCESS_KEY_ID"], "--secret",
                       KEYS["AWS_SECRET_ACCESS_KEY"], "--quiet", *flags, "posix", self.objects]
        self.process = start(kind, command, port, folder)

    def upload(self, prefix: str, files: Path, *checksum: str) -> None:
        subprocess.run([self.python, HARNESS / "scripts" / "upload.py", self.environment["AWS_ENDPOINT_URL"], "loras", prefix,
                        files, *checksum], check=True, env={**os.environ, **KEYS})


@pytest.fixture(params=["moto", "versitygw"])
def s3(request, tmp_path, s3_python):
    server = S3(request.param, tmp_path, s3_python)
    yield server
    server.process.kill()


@pytest.fixture
def gateway(tmp_path, s3_python):
    server = S3("versitygw", tmp_path, s3_python)
    yield server
    server.process.kill()


def test_s3(tmp_path, adapters, s3):
    for prefix in ("team/alpha", "odd/a+b=c~(d)!'*"):
        s3.upload(prefix, adapters / "alpha")
        found = check(f"s3://loras/{prefix}", tmp_path, s3.environment)
        assert found["digest"] == content_digest(adapters / "alpha"), found
        assert found["rank"] == 8
    [problem] = check("s3://loras/none", tmp_path, s3.environment)["problems"]
    assert problem == {"reason": "SourceNotFound", "message": "s3://loras/none/: nothing is there; s3://loras/ has odd/, team/"}
    [problem] = check("s3://nobucket/none", tmp_path, s3.environment)["problems"]
    assert problem["reason"] == "SourceNotFound" and "NoSuchBucket" in problem["message"]


def test_s3_gives_all_adapters_of_a_prefix(tmp_path, adapters, s3):
    for prefix, name in (("team/a b+c%41", "alpha"), ("team/beta", "beta"), ("team/beta/checkpoint-1", "gamma"), ("teams/x", "gamma")):
        s3.upload(prefix, adapters / name)
    ran = subprocess.run([DYNAMOD, "cache", "add", "s3://loras/team/*", "--cache-dir", tmp_path / "cache"], capture_output=True,
                         text=True, env={**s3.environment, **NO_METADATA}, timeout=120)
    assert ran.returncode == 0, ran.stderr
    assert {f"sha256:{folder.name}" for folder in (tmp_path / "cache" / "adapters").iterdir()} == {
        content_digest(adapters / name) for name in ("alpha", "beta")}


def test_s3_says_who_was_refused(tmp_path, adapters, gateway):
    gateway.upload("a", adapters / "alpha")
    [problem] = check("s3://loras/a", tmp_path, {**gateway.environment, "AWS_SECRET_ACCESS_KEY": "wrong"})["problems"]
    assert problem["reason"] == "SourceDenied" and "SignatureDoesNotMatch" in problem["message"]
    assert "the access key AKIDEXAMPLE of the environment" in problem["message"]
    [problem] = check("s3://loras/a", tmp_path, {"AWS_ENDPOINT_URL": gateway.environment["AWS_ENDPOINT_URL"]})["problems"]
    assert problem["reason"] == "SourceDenied" and "Asked without credentials: none are in AWS_ACCESS_KEY_ID" in problem["message"]


def test_private_authority(tmp_path, adapters, s3_python):
    certificate, key = tmp_path / "server.pem", tmp_path / "server.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2",
                    "-subj", "/CN=store", "-addext", "subjectAltName=IP:127.0.0.1", "-out", certificate, "-keyout", key],
                   check=True, capture_output=True)
    server = S3("versitygw", tmp_path, s3_python, "--cert", certificate, "--key", key)
    try:
        shutil.copytree(adapters / "alpha", server.objects / "loras" / "alpha")
        secure = {**server.environment, "AWS_ENDPOINT_URL": server.environment["AWS_ENDPOINT_URL"].replace("http:", "https:")}
        [problem] = check("s3://loras/alpha", tmp_path, secure)["problems"]
        assert problem["reason"] == "SourceUnavailable" and "certificate" in problem["message"]
        found = check("s3://loras/alpha", tmp_path, {**secure, "AWS_CA_BUNDLE": str(certificate)})
        assert found["digest"] == content_digest(adapters / "alpha"), found
    finally:
        server.process.kill()


@pytest.mark.parametrize("checksum", [(), ("CRC32",), ("SHA1",), ("SHA256",)], ids=lambda names: "".join(names) or "default")
@pytest.mark.parametrize("megabytes", [1, 20], ids=["small", "in parts"])  # botocore sends 20 MB in parts
def test_s3_sees_damage(tmp_path, gateway, checksum, megabytes):
    """Bytes that changed in the store, behind the back of the digests that it has of them."""
    write_adapter(tmp_path / "adapter", megabytes << 20)
    gateway.upload("a", tmp_path / "adapter", *checksum)
    assert check("s3://loras/a", tmp_path, gateway.environment)["digest"] == content_digest(tmp_path / "adapter")
    with (gateway.objects / "loras" / "a" / "adapter_model.safetensors").open("r+b") as weights:
        weights.seek(-5, os.SEEK_END)
        byte = weights.read(1)
        weights.seek(-5, os.SEEK_END)
        weights.write(bytes([byte[0] ^ 1]))
    [problem] = check("s3://loras/a", tmp_path / "other", gateway.environment)["problems"]
    assert "it was damaged on the way or in the store" in problem["message"]


@pytest.mark.parametrize("checksum", ["", "CRC32", "SHA256"], ids=lambda name: name or "ETag")
@pytest.mark.parametrize("megabytes", [(6, 7), (5, 12)], ids=str)  # as many parts as equal ones would be, and fewer
def test_s3_verifies_unequal_parts(tmp_path, gateway, official, checksum, megabytes):
    write_adapter(tmp_path / "adapter", 17 << 20)
    weights = (tmp_path / "adapter" / "adapter_model.safetensors").rename(tmp_path / "weights")
    gateway.upload("a", tmp_path / "adapter")
    environment = {**gateway.environment, **NO_METADATA, "AWS_REQUEST_CHECKSUM_CALCULATION": "when_required"}
    assert official.call("upload_parts", environment, "loras", "a/adapter_model.safetensors", str(weights),
                         [size << 20 for size in megabytes], checksum) == {"result": None}
    weights.rename(tmp_path / "adapter" / "adapter_model.safetensors")
    assert check("s3://loras/a", tmp_path, gateway.environment).get("digest") == content_digest(tmp_path / "adapter")
    with (gateway.objects / "loras" / "a" / "adapter_model.safetensors").open("r+b") as stored:
        stored.seek(-4, os.SEEK_END)
        stored.write(bytes(4))
    [problem] = check("s3://loras/a", tmp_path / "other", gateway.environment)["problems"]
    assert "it was damaged on the way or in the store" in problem["message"]


def test_signatures(tmp_path, s3_python):
    """Thousands of odd keys and continuation tokens, each signed again by botocore."""
    port, agent_port = free_port(), free_port()
    judge = start("judge", [s3_python, HERE / "judge.py", port], port, tmp_path)
    agent = start("agent", [DYNAMOD, "agent", "--engine", "mock", "--host", "127.0.0.1", "--port", agent_port, "--cache-dir",
                            tmp_path / "cache"], agent_port, tmp_path, {**KEYS, "AWS_ENDPOINT_URL": f"http://127.0.0.1:{port}"})
    try:
        agent.wait_until(lambda: workers.call("GET", f"http://127.0.0.1:{agent_port}/health")[0] == 200, 60, "health")
        chance = random.Random(2)
        letters = "abcXYZ019-_.~!*'();:@&=+$,/%[]{}|\\^#éß漢😀"
        objects = 0
        for number in range(1000):
            key = "k" + "".join(chance.choice(letters) for _ in range(12)).replace("/.", "/x").replace("./", "x/")
            code, body = workers.call("POST", f"http://127.0.0.1:{agent_port}/v1/loras",
                                      {"lora_name": f"n{number}", "source": {"uri": f"s3://bucket/{key}"}})
            assert code == 500 and "nothing is there" in body, (key, body)
            objects += not key.endswith("/")
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/verdict") as answer:
            verdict = json.load(answer)
        assert verdict["wrong"] == []
        # Two pages of its own prefix, and one of what is beside it. A key that could be an archive takes two more.
        assert verdict["requests"] == 3000 + 2 * objects
    finally:
        agent.kill()
        judge.kill()


def test_hub(tmp_path, adapters):
    port = free_port()
    repositories = tmp_path / "hub"
    for organisation in ("team", "private"):
        (repositories / organisation).mkdir(parents=True)
        (repositories / organisation / "alpha").symlink_to(adapters / "alpha")
    endpoint = f"http://127.0.0.1:{port}"
    hub = start("hub", [sys.executable, HERE / "hub.py", port, repositories], port, tmp_path)
    try:
        found = check("hf://team/alpha", tmp_path, {"HF_ENDPOINT": endpoint})
        assert found["digest"] == content_digest(adapters / "alpha"), found
        python = official_python()
        downloaded = subprocess.run(
            [python, "-c", "import huggingface_hub as h; print(h.snapshot_download('team/alpha'))"], capture_output=True,
            text=True, env={**os.environ, "HF_ENDPOINT": endpoint, "HF_HOME": str(tmp_path / "theirs"), "HF_HUB_DISABLE_XET": "1"})
        assert downloaded.returncode == 0, downloaded.stderr
        theirs = Path(downloaded.stdout.strip())
        assert theirs.name == found["revision"]
        assert content_digest(theirs) == found["digest"]
        [problem] = check("hf://private/alpha", tmp_path, {"HF_ENDPOINT": endpoint})["problems"]
        assert problem["reason"] == "SourceDenied" and "set HF_TOKEN" in problem["message"]
        assert check("hf://private/alpha", tmp_path, {"HF_ENDPOINT": endpoint, "HF_TOKEN": "hf_secret"})["ok"]
        [problem] = check("hf://team/alpha@v9", tmp_path, {"HF_ENDPOINT": endpoint})["problems"]
        assert problem["message"] == "hf://team/alpha@v9: there is no such revision"
        hub.kill()
        offline = {"HF_HUB_OFFLINE": "1", "HF_HOME": str(tmp_path / "theirs")}
        assert check("hf://team/alpha", tmp_path, offline)["digest"] == found["digest"]
    finally:
        hub.kill()
