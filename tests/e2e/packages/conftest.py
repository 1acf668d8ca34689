"""One debootstrap of each release for the whole run, and a copy of it for each test."""

import shutil

import pytest

from roots import Root

pytest.register_assert_rewrite("artifacts")


@pytest.fixture(scope="session")
def minimal_system(tmp_path_factory):
    root = Root.bootstrap(tmp_path_factory.mktemp("minimal") / "root")
    yield root
    shutil.rmtree(root.path)


@pytest.fixture
def root(minimal_system, tmp_path):
    copy = minimal_system.copy(tmp_path / "root")
    yield copy
    shutil.rmtree(copy.path)


@pytest.fixture(scope="session")
def old_system(tmp_path_factory):
    root = Root.bootstrap(tmp_path_factory.mktemp("old") / "root", "bullseye")
    assert root.as_user("getconf GNU_LIBC_VERSION").stdout == "glibc 2.31\n"
    yield root
    shutil.rmtree(root.path)


@pytest.fixture
def old_root(old_system, tmp_path):
    """Debian 11, whose glibc is older than that of the systems that build the packages."""
    copy = old_system.copy(tmp_path / "old")
    yield copy
    shutil.rmtree(copy.path)
