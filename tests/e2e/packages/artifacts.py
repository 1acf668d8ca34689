"""The files under test, and what every kind of installation must have and do."""

import platform
import re
from pathlib import Path

from roots import Root, run

REPOSITORY = Path(__file__).resolve().parents[3]
VERSION = re.search(r"project\(dynamod VERSION (\S+)", (REPOSITORY / "CMakeLists.txt").read_text())[1]
DEB = REPOSITORY / "dist" / f"dynamod_{VERSION}_{run('dpkg', '--print-architecture').stdout.strip()}.deb"
TARBALL = REPOSITORY / "dist" / f"dynamod-{VERSION}-linux-{platform.machine()}.tar.gz"
WHEEL = REPOSITORY / "dist" / f"dynamod-{VERSION}-py3-none-manylinux_2_28_{platform.machine()}.whl"
IMAGE = REPOSITORY / "dist" / "dynamod-image.tar"


def unpack_image(directory: Path) -> Path:
    """Returns the root of the image's files."""
    run("skopeo", "--insecure-policy", "copy", f"docker-archive:{IMAGE}", f"oci:{directory}/layout:image")
    run("umoci", "raw", "unpack", "--image", f"{directory}/layout:image", directory / "root")
    return directory / "root"


def assert_complete(prefix: Path) -> None:
    """The examples and the kubectl plugin are there, and man and the three shells accept their files."""
    programs = sorted(path.name for path in (prefix / "bin").iterdir())
    assert programs == ["dynamod", "kubectl-dynamo", "kubectl_complete-dynamo"]
    assert "Usage: kubectl dynamo" in run(prefix / "bin/kubectl-dynamo", "--help").stdout
    assert run(prefix / "bin/kubectl_complete-dynamo", "as").stdout.startswith("ask\t")
    share = prefix / "share"
    assert (share / "doc/dynamod/examples/quickstart/my-lora.yaml").is_file()
    [page] = share.glob("man/man1/dynamod.1*")
    manual = run("man", "--warnings", "--local-file", page).stdout
    assert "operator" in manual
    assert "warning:" not in manual
    plugin_manual = run("man", "--manpath", share / "man", "kubectl-dynamo").stdout
    assert "dynamod ask" in plugin_manual
    assert "kubectl dynamo" in plugin_manual
    [zsh] = share.glob("zsh/*/_dynamod")
    bash, fish = share / "bash-completion/completions/dynamod", share / "fish/vendor_completions.d/dynamod.fish"
    for shell, script in (("bash", bash), ("zsh", zsh), ("fish", fish)):
        assert "dynamod" in script.read_text()
        run(shell, "-n", script)


def assert_demo_answers(root: Root, prefix: str = "") -> None:
    printed = root.as_user(f"{prefix} dynamod demo --engine mock --exit-when-ready").stdout
    assert "mock" in printed
    assert len(set(re.findall(r"sha256:[0-9a-f]{8}", printed))) >= 2, f"no answers of two adapters in:\n{printed}"


def assert_serve_answers(root: Root) -> None:
    """`serve` runs the installed examples, which are copied as the manual says."""
    copy = re.search(r"^cp -r .*/examples\" \.$", (REPOSITORY / "docs/install.md").read_text(), re.MULTILINE)[0]
    script = f"""
        {copy}
        dynamod serve Qwen/Qwen3-0.6B examples/adapters --engine mock --detach --data-dir serve
        KUBECONFIG=serve/kubeconfig dynamod ask robot Hello
        dynamod down --data-dir serve
        rm -r examples serve
    """
    assert "mock answer from adapter robot@" in root.as_user(script).stdout
