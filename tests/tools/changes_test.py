"""Which files count as changed since a commit, in real git repositories."""

import pytest
from new_files_test import Repository

from changes import changed_since


@pytest.fixture
def repository(tmp_path):
    return Repository(tmp_path / "repository")


def changed(repository, commit):
    paths = changed_since(repository.root, commit, "settings")
    return None if paths is None else sorted(path.name for path in paths)


def test_nothing_has_changed_at_the_commit(repository):
    assert changed(repository, repository.baseline) == []


def test_committed_uncommitted_and_untracked_files_count(repository):
    repository.write("committed.cc", "1")
    repository.commit()
    repository.write("later.cc", "2")
    repository.commit()
    repository.write("old.cc", "3")
    repository.write("untracked.cc", "4")
    repository.write("build/ignored.cc", "5")
    assert changed(repository, repository.baseline) == ["committed.cc", "later.cc", "old.cc", "untracked.cc"]


def test_a_moved_file_counts_under_its_new_name(repository):
    repository.git("mv", "old.cc", "moved.cc")
    repository.commit()
    assert changed(repository, repository.baseline) == ["moved.cc"]


def test_new_settings_apply_to_all_files(repository):
    repository.write("settings", "stricter")
    repository.commit()
    assert changed(repository, repository.baseline) is None


@pytest.mark.parametrize("commit", [None, "0123abcd"])
def test_without_a_known_commit_all_files_are_checked(repository, commit):
    assert changed(repository, commit) is None
