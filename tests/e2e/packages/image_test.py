"""The image archive. tests/e2e/cluster runs it on a real node."""

import json
import re

import pytest

from artifacts import IMAGE, REPOSITORY, VERSION, unpack_image
from roots import run


def configuration(transport="oci-archive"):
    return json.loads(run("skopeo", "inspect", "--config", f"{transport}:{IMAGE}").stdout)["config"]


@pytest.fixture(scope="module")
def files(tmp_path_factory):
    return unpack_image(tmp_path_factory.mktemp("image"))


def test_it_is_smaller_than_42_mb():
    assert IMAGE.stat().st_size < 42_000_000


def test_it_is_both_an_oci_and_a_docker_archive():
    assert configuration("oci-archive") == configuration("docker-archive")


def test_the_containerfile_has_the_same_configuration():
    stage = (REPOSITORY / "Containerfile").read_text().partition("FROM scratch")[2]
    assert f"ARG VERSION={VERSION}\n" in stage
    stage = stage.replace("${VERSION}", VERSION)
    assert configuration() == {
        "User": re.search(r"^USER (.*)", stage, re.MULTILINE)[1],
        "Env": re.findall(r"^ENV (.*)", stage, re.MULTILINE),
        "Entrypoint": json.loads(re.search(r"^ENTRYPOINT (.*)", stage, re.MULTILINE)[1]),
        "Labels": dict(re.findall(r'^LABEL (\S+)="(.*)"', stage, re.MULTILINE)),
    }


def test_it_has_one_program_and_ca_certificates(files):
    assert [str(path.relative_to(files)) for path in files.rglob("*bin/*")] == ["usr/bin/dynamod"]
    assert (files / "etc/ssl/certs/ca-certificates.crt").read_text().count("BEGIN CERTIFICATE") > 50
    assert "(source: openssl" in (files / "usr/share/doc/dynamod/THIRD-PARTY-NOTICES").read_text()


def test_its_entrypoint_runs_as_a_numeric_unprivileged_user(files):
    image = configuration()
    assert re.fullmatch(r"[1-9]\d*:[1-9]\d*", image["User"])
    printed = run("chroot", f"--userspec={image['User']}", files, *image["Entrypoint"], "version").stdout
    assert printed == f"dynamod {VERSION}\n"


def test_a_name_without_a_tag_is_refused(files, tmp_path):
    done = run(REPOSITORY / "packaging/image", files, VERSION, "dynamod", tmp_path / "image.tar", check=False)
    assert done.returncode == 2
    assert "REGISTRY/NAME:TAG" in done.stdout
