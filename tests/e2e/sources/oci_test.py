"""oci:// and `dynamod push` against docker-registry, with oras on the other side."""

import hashlib
import json
import shutil
import subprocess
import tarfile
from pathlib import Path

import pytest

from clients import HERE, signing_tools
from harness.paths import DYNAMOD, PROGRAMS
from registry import PASSWORD, REFRESH_TOKEN, Registry, basic, oras_program
from sources_test import check, content_digest, write_adapter

FILES = ["adapter_config.json", "adapter_model.safetensors"]


def read_by_kubectl(text: str) -> dict:
    command = [PROGRAMS / "kubectl", "--kubeconfig=/dev/null", "patch", "--local", "--type=merge", "--patch={}"]
    return json.loads(subprocess.check_output([*command, "--filename=-", "--output=json"], input=text, text=True))


class User:
    """A home directory, with which dynamod and oras reach one registry."""

    def __init__(self, home: Path, registry: Registry):
        self.home, self.registry = home, registry
        self.environment = {
            "HOME": str(home),
            "PATH": f"{home}:/usr/bin:/bin",
            "SSL_CERT_FILE": str(registry.authority.certificate),
        }
        self.adapter = home / "adapter"
        write_adapter(self.adapter, 4096)
        self.digest = content_digest(self.adapter)
        self.repository = f"{registry.host}/team/{hashlib.sha256(bytes(home)).hexdigest()[:8]}/sql_lora"
        if registry.kind != "anonymous":
            self.oras("login", "--username", "writer", "--password", PASSWORD, registry.host)

    def configure(self, config: dict) -> None:
        (self.home / ".docker" / "config.json").write_text(json.dumps(config))

    def oras(self, *arguments, cwd: Path | None = None) -> str:
        flags = ["--plain-http"] if self.registry.kind == "anonymous" else ["--plain-http=false"]
        command = [oras_program(), *arguments, *flags]
        ran = subprocess.run(command, cwd=cwd or self.home, env=self.environment, capture_output=True, text=True)
        assert ran.returncode == 0, ran.stderr
        return ran.stdout

    def push(self, *flags, target: str = "") -> subprocess.CompletedProcess:
        command = [DYNAMOD, "push", self.adapter, target or f"oci://{self.repository}:v1", *flags]
        return subprocess.run(command, env=self.environment, capture_output=True, text=True)

    def check(self, reference: str = "") -> dict:
        shutil.rmtree(self.home / "cache", ignore_errors=True)
        return check(f"oci://{reference or self.repository + ':v1'}", self.home, self.environment)

    def problem(self, reference: str = "") -> str:
        return "{reason}: {message}".format(**self.check(reference)["problems"][0])


@pytest.fixture(scope="module")
def registries(tmp_path_factory):
    started = {kind: Registry(kind, tmp_path_factory.mktemp(kind)) for kind in ("anonymous", "htpasswd", "token")}
    yield started
    for registry in started.values():
        registry.stop()


@pytest.fixture
def user(request, registries, tmp_path):
    return User(tmp_path, registries[getattr(request, "param", "anonymous")])


def on(*kinds: str):
    return pytest.mark.parametrize("user", kinds, indirect=True)


@on("anonymous", "htpasswd", "token")
def test_what_oras_pushed_is_read_by_tag_and_by_digest(user):
    (user.adapter / "README.md").write_text("not a part of the adapter")
    user.oras("push", f"{user.repository}:v1", *FILES, "README.md", cwd=user.adapter)
    revision = user.oras("resolve", f"{user.repository}:v1").strip()
    found = user.check()
    assert (found["digest"], found["revision"]) == (user.digest, revision)
    user.oras("push", f"{user.repository}:v1", "README.md", cwd=user.adapter)
    assert "adapter_config.json is missing; there is README.md" in user.problem()
    assert user.check(f"{user.repository}:v1@{revision}")["digest"] == user.digest
    assert user.problem(f"{user.repository}:absent").startswith("SourceNotFound")


@pytest.mark.parametrize("paths", [["adapter"], ["adapter.zip"], [f"adapter/{name}" for name in FILES]])
def test_oras_layouts(user, paths):
    shutil.make_archive(str(user.home / "adapter"), "zip", user.adapter)
    user.oras("push", f"{user.repository}:v1", *paths)
    assert user.check()["digest"] == user.digest


@pytest.mark.parametrize("form", ["raw", "tar", "tar+gzip"])
def test_modelpack_layers(user, form):
    layers, annotations = [], {}
    for name, kind in zip(FILES, ["weight.config", "weight"], strict=True):
        if form == "raw":
            shutil.copy(user.adapter / name, user.home / kind)
        else:
            with tarfile.open(user.home / kind, "w" if form == "tar" else "w:gz") as archive:
                archive.add(user.adapter / name, name)
        layers.append(f"{kind}:application/vnd.cncf.model.{kind}.v1.{form}")
        annotations[kind] = {"org.cncf.model.filepath": name}
    (user.home / "annotations").write_text(json.dumps(annotations))
    kind = "--artifact-type=application/vnd.cncf.model.manifest.v1+json"
    user.oras("push", kind, "--annotation-file=annotations", f"{user.repository}:v1", *layers)
    assert user.check()["digest"] == user.digest


def test_a_signature_arrives_in_every_layout(user):
    signed = user.home / "signed"
    signed.mkdir()
    subprocess.run([signing_tools() / "python", HERE / "make_signatures.py", signed], check=True)
    user.adapter = shutil.copytree(signed / "adapter", user.home / "plain")

    def verify(key: str = "p256.pub") -> str:
        command = [DYNAMOD, "check", f"oci://{user.repository}:v1", "--public-key", signed / key]
        return subprocess.run(command, env=user.environment, capture_output=True, text=True).stderr

    assert user.push("--base-model=base").returncode == 0
    assert "model.sig" in verify()
    shutil.copy(signed / "p256.sig", user.home / "model.sig")
    with tarfile.open(user.home / "signature.tar", "w") as archive:
        archive.add(user.home / "model.sig", "model.sig")
    for beside in ("model.sig", "signature.tar"):
        user.oras("push", f"{user.repository}:v1", "plain", beside)
        assert verify() == ""
    shutil.copy(signed / "p256.sig", user.adapter / "model.sig")
    user.oras("push", f"{user.repository}:v1", "plain")
    assert verify() == ""
    assert user.push("--base-model=base").returncode == 0
    assert verify() == ""
    assert "sign" in verify("other.pub")


def test_an_index_of_one_artifact_is_followed_and_an_image_is_read(user):
    def put(manifest: dict, kind: str) -> None:
        manifest |= {"schemaVersion": 2, "mediaType": f"application/vnd.oci.image.{kind}.v1+json"}
        (user.home / "manifest").write_text(json.dumps(manifest))
        user.oras("manifest", "push", f"{user.repository}:v1", "manifest")

    user.oras("push", f"{user.repository}:inner", "adapter")
    put(
        {"manifests": [json.loads(user.oras("manifest", "fetch", "--descriptor", f"{user.repository}:inner"))]}, "index"
    )
    assert user.check()["digest"] == user.digest
    image = json.loads(user.oras("manifest", "fetch", f"{user.repository}:inner"))
    image["config"]["mediaType"] = "application/vnd.oci.image.config.v1+json"
    del image["layers"][0]["annotations"], image["artifactType"]
    put(image, "manifest")
    assert user.check()["digest"] == user.digest


def test_a_blob_that_was_damaged_in_the_registry_is_refused(user):
    config = user.adapter / FILES[0]
    config.write_text(config.read_text() + "\n\n")  # no other test shares this blob
    user.oras("push", f"{user.repository}:v1", *FILES, cwd=user.adapter)
    [blob] = user.registry.storage.glob(f"**/blobs/**/{hashlib.sha256(config.read_bytes()).hexdigest()}/data")
    blob.write_text(config.read_text().replace("8", "9"))
    assert "adapter_config.json has the SHA-256" in user.problem()


@on("htpasswd", "token")
def test_credentials(user):
    host = user.registry.host
    user.oras("push", f"{user.repository}:v1", "adapter")
    user.configure({"auths": {"other.test": {"auth": basic("reader")}}})
    assert user.problem().startswith("SourceDenied")
    assert f"docker login {host}" in user.problem()
    user.configure({"auths": {host: {"auth": basic("reader", "guessed")}}})
    assert f"401 {'Unauthorized ' * (user.registry.kind == 'htpasswd')}to the credentials in" in user.problem()
    helper = user.home / "docker-credential-test"
    helper.write_text(
        f"""#!/bin/sh\n[ "$1 $(cat)" = "get {host}" ] && echo '{{"Username":"reader","Secret":"{PASSWORD}"}}'"""
    )
    user.configure({"credHelpers": {host: "test"}})
    helper.chmod(0o755)
    assert user.check()["digest"] == user.digest
    helper.unlink()
    assert "is not in PATH" in user.problem()
    del user.environment["SSL_CERT_FILE"]
    assert "TLS" in user.problem()


@on("token")
def test_tokens_for_anyone_for_an_identity_token_and_for_a_reader(user):
    host = user.registry.host
    user.oras("push", f"{user.repository}:v1", "adapter")
    user.oras("push", f"{host}/public/a:latest", "adapter")
    user.configure({})
    assert user.check(f"{host}/public/a")["digest"] == user.digest
    user.configure({"auths": {host: {"identitytoken": REFRESH_TOKEN}}})
    assert user.check()["digest"] == user.digest
    refused = user.push("--base-model=base")
    assert (refused.returncode, refused.stdout) == (1, "")
    assert "may push to this repository" in refused.stderr


@on("anonymous", "htpasswd", "token")
def test_push_is_repeatable_and_oras_pulls_the_same_files(user):
    shutil.rmtree(user.adapter)
    write_adapter(user.adapter, 20 << 20)  # streamed up, and downloaded in ranges
    digest = content_digest(user.adapter)
    (user.adapter / "model.sig").write_text("signature")
    first = user.push("--base-model=org/base")
    assert first.returncode == 0, first.stderr
    reference = f"{user.repository}@{user.oras('resolve', f'{user.repository}:v1').strip()}"
    assert read_by_kubectl(first.stdout) == {
        "apiVersion": "nvidia.com/v1alpha1",
        "kind": "DynamoModel",
        "metadata": {"name": "sql-lora"},
        "spec": {
            "modelName": "sql-lora",
            "baseModelName": "org/base",
            "modelType": "lora",
            "source": {"uri": f"oci://{reference}", "digest": digest},
        },
    }
    (user.adapter / FILES[1]).touch()
    second = user.push("--base-model=org/base")
    assert second.stdout == first.stdout
    assert "uploaded 0 " in second.stderr
    assert user.check(reference)["digest"] == digest
    user.oras("pull", "--output=pulled", reference)
    assert content_digest(user.home / "pulled") == content_digest(user.adapter)


def test_push_takes_names_from_flags_and_the_config(user):
    config = user.adapter / FILES[0]
    config.write_text(json.dumps(json.loads(config.read_text()) | {"base_model_name_or_path": "Qwen/Qwen3-0.6B"}))
    model = read_by_kubectl(user.push("--name=123", "-n", "team", "--model-name=yes", "--secret=pull").stdout)
    assert model["metadata"] == {"name": "123", "namespace": "team"}
    assert (model["spec"]["modelName"], model["spec"]["baseModelName"]) == ("yes", "Qwen/Qwen3-0.6B")
    assert model["spec"]["source"]["secretRef"] == {"name": "pull"}


@pytest.mark.parametrize(
    ("flags", "target", "message"),
    [
        ([], "", "--base-model"),
        (["--base-model=b", "--max-lora-rank=4"], "", "rank"),
        (["--base-model=b", "--name=Upper"], "", "--name"),
        (["--base-model=b", "--model-name=" + "x" * 300], "", "spec.modelName"),
        ([], "ghcr.io/team/a:v1", "write oci://ghcr.io/team/a:v1 instead"),
        ([], "oci://registry.test/a@sha256:" + "0" * 64, "name a tag"),
    ],
)
def test_push_uploads_nothing_if_it_finds_a_problem(user, flags, target, message):
    refused = user.push(*flags, target=target)
    assert (refused.returncode, refused.stdout) == (1, "")
    assert message in refused.stderr
    assert user.repository.partition("/")[2] not in user.registry.process.log.read_text()
