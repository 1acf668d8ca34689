"""The documentation page, word for word, on one machine: testdata/page.txt."""

import shutil
from pathlib import Path

from conftest import EXAMPLES, START_SECONDS

from harness.paths import REPOSITORY
from harness.transcript import Transcript

_TESTDATA = Path(__file__).parent / "testdata"


def test_the_page_works_from_top_to_bottom(machine, tmp_path):
    manifests = tmp_path / "manifests"
    for folder in (EXAMPLES / "quickstart", REPOSITORY / "tests/e2e/kubernetes/testdata/page", _TESTDATA / "page"):
        shutil.copytree(folder, manifests, dirs_exist_ok=True)
    machine.start("--gpus=4", f"--image-map={EXAMPLES}/mock/images.yaml", "-f", f"{EXAMPLES}/mock/store.yaml")
    Transcript(_TESTDATA / "page.txt", manifests, machine.environment(), patience_seconds=START_SECONDS).run()
    assert machine.stop() == 0
