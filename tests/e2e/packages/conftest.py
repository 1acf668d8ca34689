"""One debootstrap for the whole run, and a copy of it for each test."""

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
