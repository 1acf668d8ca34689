"""The Debian package."""

import gzip
import shutil

from artifacts import DEB, assert_complete, assert_demo_answers, assert_serve_answers
from roots import run


def test_lintian_reports_no_error():
    run("lintian", "--allow-root", "--fail-on", "error", DEB)


def test_it_has_manuals_examples_and_licences(tmp_path):
    run("dpkg-deb", "--extract", DEB, tmp_path)
    assert_complete(tmp_path / "usr")
    doc = tmp_path / "usr/share/doc/dynamod"
    assert "Apache-2.0" in (doc / "copyright").read_text()
    assert b"Boost Software License" in gzip.decompress((doc / "THIRD-PARTY-NOTICES.gz").read_bytes())


def test_its_dependencies_suffice_for_the_demo_and_it_purges_cleanly(root):
    shutil.copy(DEB, root / "/tmp")
    root.install(f"/tmp/{DEB.name}")
    assert_demo_answers(root)
    assert_serve_answers(root)
    root.as_root("dpkg --verify dynamod && dpkg --purge dynamod")
    assert list((root / "/usr").rglob("*dynamo*")) == []
