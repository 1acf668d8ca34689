"""`make install`, staged the way a distribution's package build does it."""

from artifacts import REPOSITORY, VERSION, assert_complete
from roots import run


def test_it_installs_under_destdir_and_prefix(tmp_path):
    run("make", "--directory", REPOSITORY, "install", f"DESTDIR={tmp_path}/the stage", "PREFIX=/opt/dynamod")
    prefix = tmp_path / "the stage/opt/dynamod"
    assert_complete(prefix)
    assert run(prefix / "bin/dynamod", "version").stdout == f"dynamod {VERSION}\n"
    assert [path for path in tmp_path.rglob("*") if path.is_file() and prefix not in path.parents] == []
