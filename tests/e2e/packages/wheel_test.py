"""The wheel, installed by an unprivileged user on a system with an old glibc."""

import shutil
from collections.abc import Iterator

import pytest

from artifacts import VERSION, WHEEL, assert_complete, assert_demo_answers, assert_serve_answers
from harness.programs import python_tools
from roots import HOME, Root

FILE = f"/tmp/{WHEEL.name}"
# How to install, so that ~/bin has the programs, and how to remove.
INSTALLERS = {
    "pip in a virtual environment": (
        f"python3 -m venv env && env/bin/pip install --no-index {FILE} && ln -s env/bin bin",
        "env/bin/pip uninstall --yes dynamod",
    ),
    "pip --user": (
        f"pip install --user --no-index {FILE} && ln -s .local/bin bin",
        "pip uninstall --yes dynamod",
    ),
    "uv tool": (
        f"uv tool install --offline {FILE} && ln -s .local/bin bin",
        "uv tool uninstall dynamod && uv cache clean",
    ),
}


@pytest.fixture(scope="module")
def python_system(old_system: Root, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Root]:
    root = old_system.copy(tmp_path_factory.mktemp("python") / "root")
    root.install("python3-pip", "python3-venv")
    shutil.copy(python_tools() / "uv", root / "/usr/bin")
    shutil.copy(WHEEL, root / FILE)
    yield root
    shutil.rmtree(root.path)


@pytest.fixture
def system(python_system: Root) -> Root:
    """The system, with an empty home directory."""
    python_system.as_user("find . -mindepth 1 -delete")
    return python_system


@pytest.mark.parametrize("installer", INSTALLERS)
def test_it_installs_runs_and_uninstalls(system: Root, installer: str) -> None:
    install, uninstall = INSTALLERS[installer]
    system.as_user(install)
    assert system.as_user("dynamod version").stdout == f"dynamod {VERSION}\n"
    assert "Usage: kubectl dynamo" in system.as_user("kubectl-dynamo --help").stdout
    assert system.as_user("kubectl_complete-dynamo as").stdout.startswith("ask\t")
    assert_demo_answers(system)
    assert_serve_answers(system)
    system.as_user(uninstall)
    assert system.as_user("find . -name 'libcurl*' -o -name 'kubectl*dynamo'").stdout == ""


def test_it_has_manuals_examples_and_licences(system: Root) -> None:
    system.as_user(f"pip install --user --no-index {FILE}")
    prefix = system / f"{HOME}/.local"
    assert_complete(prefix)
    [licences] = prefix.glob("lib/python*/site-packages/dynamod-*.dist-info/licenses")
    assert sorted(path.name for path in licences.iterdir()) == ["LICENSE", "THIRD-PARTY-NOTICES"]
