"""The release as a whole: its checksums, chart and manifests, and its bill of materials against the unpacked files."""

import functools
import gzip
import json
import re
import shutil
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest

from artifacts import DEB, IMAGE, REPOSITORY, TARBALL, VERSION, WHEEL, unpack_image
from harness import programs
from harness.environments import ensure_environment
from harness.paths import HARNESS, PROGRAMS
from roots import run

DIST = REPOSITORY / "dist"
CHART, OPERATOR, CRDS, SBOM = (
    DIST / f"dynamod-{VERSION}{suffix}" for suffix in (".tgz", "-operator.yaml", "-crds.yaml", ".cdx.json")
)
ARTIFACTS = (DEB, TARBALL, WHEEL, IMAGE, CHART, OPERATOR, CRDS, SBOM)
# The directory of each unpacked artifact to which its bill's paths are relative.
PREFIXES = {DEB: "", TARBALL: TARBALL.name.removesuffix(".tar.gz"), WHEEL: f"dynamod-{VERSION}.data/data", IMAGE: ""}
VALIDATOR = """
import pathlib, re, sys
from cyclonedx.schema import SchemaVersion
from cyclonedx.validation.json import JsonStrictValidator
from packageurl import PackageURL

text = pathlib.Path(sys.argv[1]).read_text()
for purl in re.findall('"purl": "(.*?)"', text):
    assert PackageURL.from_string(purl).to_string() == purl, purl
sys.exit(JsonStrictValidator(SchemaVersion.V1_6).validate_str(text))
"""


@pytest.fixture(scope="module")
def unpacked(tmp_path_factory: pytest.TempPathFactory) -> dict[Path, Path]:
    directories = {artifact: tmp_path_factory.mktemp("artifact") for artifact in ARTIFACTS}
    run("dpkg-deb", "--raw-extract", DEB, directories[DEB])
    shutil.unpack_archive(WHEEL, directories[WHEEL], "zip")
    for archive in (TARBALL, CHART):
        shutil.unpack_archive(archive, directories[archive])
    for file in (OPERATOR, CRDS, SBOM):
        shutil.copy(file, directories[file])
    return directories | {IMAGE: unpack_image(directories[IMAGE])}


def checksums() -> dict[str, str]:
    return {name: digest for digest, name in map(str.split, (DIST / "SHA256SUMS").read_text().splitlines())}


def libraries_of(artifact: Path) -> list[dict[str, Any]]:
    [entry] = [entry for entry in json.loads(SBOM.read_text())["components"] if entry["name"] == artifact.name]
    return (entry["components"][0] if artifact == IMAGE else entry)["components"]


def files_of(library: dict[str, Any]) -> list[str]:
    return [occurrence["location"] for occurrence in library.get("evidence", {}).get("occurrences", [])]


def image_name() -> str:
    return json.loads(run("tar", "xOf", IMAGE, "manifest.json").stdout)[0]["RepoTags"][0]


def helm(*arguments: str | Path) -> str:
    programs.ensure_clients()
    return run(PROGRAMS / "helm", *arguments).stdout


@functools.cache
def mirror_hosts() -> set[str]:
    """The hosts from which this machine installs, except Debian's own, which licences name."""
    urls = run("apt-get", "indextargets", "--format", "$(REPO_URI)").stdout.split()
    urls += run("npm", "config", "get", "registry").stdout.split()
    urls += [json.loads(record.read_text())["url"] for record in REPOSITORY.glob("build/conda/conda-meta/*.json")]
    hosts = {urlsplit(url).netloc.rpartition("@")[2] for url in urls}
    return {host for host in hosts if host and not host.endswith(".debian.org")}


def test_the_checksums_cover_every_artifact() -> None:
    run("sha256sum", "--check", "--strict", "SHA256SUMS", cwd=DIST)
    assert set(checksums()) == {artifact.name for artifact in ARTIFACTS}


def test_helm_renders_the_packaged_chart_like_its_source_with_the_image_of_the_release() -> None:
    helm("lint", "--strict", CHART)
    assert {f"version: {VERSION}", f"appVersion: {VERSION}"} <= set(helm("show", "chart", CHART).splitlines())
    repository, _, tag = image_name().rpartition(":")
    template = ("template", "dynamod", "--set=gateway.enabled=true,monitoring.dashboard.enabled=true")
    image = f"--set-string=image.repository={repository},image.tag={tag}"
    assert helm(*template, CHART) == helm(*template, REPOSITORY / "deploy/chart", image)


def test_the_manifests_are_the_committed_ones_with_the_image_of_the_release() -> None:
    manifests = OPERATOR.read_text()
    committed = (REPOSITORY / "deploy/operator.yaml").read_text().replace(f"dynamod:{VERSION}", image_name())
    assert manifests.split("---\n")[1:] == committed.split("---\n")[1:]
    kinds = re.findall(r"^kind: (.*)", CRDS.read_text(), re.MULTILINE)
    assert kinds == ["CustomResourceDefinition" for _ in REPOSITORY.glob("deploy/crds/*.yaml")]
    assert CRDS.read_text() in manifests


def test_another_image_name_and_a_second_platform_reach_the_other_files(
    unpacked: dict[Path, Path], tmp_path: Path
) -> None:
    for package in (DEB, TARBALL, WHEEL):
        shutil.copy(package, tmp_path)
    name, root, second = "registry.example.com:5000/team/dynamod:7", unpacked[IMAGE], f"riscv64={unpacked[DEB]}"
    run(REPOSITORY / "packaging/image", root, VERSION, name, tmp_path / IMAGE.name, second)
    run(REPOSITORY / "packaging/dist", root / "usr/bin/dynamod", VERSION, name, tmp_path)
    for manifests in (helm("template", tmp_path / CHART.name), (tmp_path / OPERATOR.name).read_text()):
        assert f"--agent-image={name}" in manifests
    entries = {entry["name"]: entry for entry in json.loads((tmp_path / SBOM.name).read_text())["components"]}
    native, other = entries[IMAGE.name]["components"]
    assert native["components"] == libraries_of(IMAGE)
    assert (other["name"], other["components"]) == ("linux/riscv64", libraries_of(DEB))


def test_cyclonedx_accepts_every_bill_and_refuses_a_broken_one(unpacked: dict[Path, Path], tmp_path: Path) -> None:
    python = ensure_environment("cyclonedx", HARNESS / "requirements/cyclonedx.txt") / "bin/python"
    for artifact in (*PREFIXES, SBOM):
        [bill] = unpacked[artifact].rglob("*.cdx.json")
        run(python, "-c", VALIDATOR, bill)
        assert json.loads(bill.read_text())["metadata"]["component"]["version"] == VERSION
    (tmp_path / "broken").write_text(SBOM.read_text().replace('"library"', '"book"', 1))
    assert "'book' is not one of" in run(python, "-c", VALIDATOR, tmp_path / "broken", check=False).stdout


def test_the_bill_has_the_checksum_of_each_other_artifact() -> None:
    listed = {entry["name"]: entry["hashes"][0]["content"] for entry in json.loads(SBOM.read_text())["components"]}
    assert listed == {name: digest for name, digest in checksums().items() if name != SBOM.name}


@pytest.mark.parametrize("artifact", PREFIXES, ids=lambda path: path.name)
def test_the_bill_lists_exactly_the_bundled_libraries(unpacked: dict[Path, Path], artifact: Path) -> None:
    prefix = unpacked[artifact] / PREFIXES[artifact]
    listed = [prefix / file for library in libraries_of(artifact) for file in files_of(library)]
    binaries = [
        file for file in unpacked[artifact].rglob("*") if file.is_file() and file.read_bytes()[:4] == b"\x7fELF"
    ]
    assert sorted(listed) == sorted(file for file in binaries if file.resolve().name != "dynamod")


@pytest.mark.parametrize("artifact", PREFIXES, ids=lambda path: path.name)
def test_the_bill_lists_what_is_compiled_in(artifact: Path) -> None:
    libraries = libraries_of(artifact)
    for name in ("boost", "cli11", "xxhash"):
        assert [library for library in libraries if name in library["name"] and not files_of(library)], name
    bundled = json.loads((REPOSITORY / "src/ui/web/package.json").read_text())["dependencies"]
    del bundled["esbuild"]
    assert {library["name"]: library["version"] for library in libraries if "pkg:npm" in library["purl"]} == bundled


@pytest.mark.parametrize("artifact", [TARBALL, WHEEL, IMAGE], ids=lambda path: path.name)
def test_the_bill_has_the_version_that_openssl_reports(unpacked: dict[Path, Path], artifact: Path) -> None:
    [(version, file)] = [
        (library["version"], file)
        for library in libraries_of(artifact)
        for file in files_of(library)
        if "libcrypto" in file
    ]
    assert (
        f"OpenSSL {version.partition('-')[0]} ".encode()
        in (unpacked[artifact] / PREFIXES[artifact] / file).read_bytes()
    )


@pytest.mark.parametrize("artifact", ARTIFACTS, ids=lambda path: path.name)
def test_nothing_refers_to_the_build_machine(unpacked: dict[Path, Path], artifact: Path) -> None:
    traces = [f"{REPOSITORY}/src/", f"{REPOSITORY}/build", *mirror_hosts()]
    found = []
    for file in filter(Path.is_file, unpacked[artifact].rglob("*")):
        content = gzip.decompress(file.read_bytes()) if file.suffix == ".gz" else file.read_bytes()
        found += [(file.name, trace) for trace in traces if trace.encode() in content]
    assert found == []
