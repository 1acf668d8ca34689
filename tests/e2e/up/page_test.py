"""The documentation page, word for word, on one machine: testdata/page.txt."""

from conftest import EXAMPLES, START_SECONDS
from harness import seed_page


def test_the_page_works_from_top_to_bottom(machine):
    machine.start("--gpus=4", f"--image-map={EXAMPLES}/mock/images.yaml", "-f", f"{EXAMPLES}/mock/store.yaml")
    seed_page.follow(machine, START_SECONDS)
    assert machine.stop() == 0
