"""Links and make targets in the Markdown files exist, and the reference pages list what the code has."""

import re
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
PAGES = sorted(
    [*ROOT.glob("*.md"), *(page for top in ("docs", "tests", "tools") for page in (ROOT / top).rglob("*.md"))]
)
each_page = pytest.mark.parametrize("page", PAGES, ids=lambda page: str(page.relative_to(ROOT)))


def prose(page):
    return re.sub(r"^```.*?^```$", "", page.read_text(), flags=re.M | re.S)


def anchors(page):
    titles = re.findall(r"^#+ (.*)", prose(page), re.M)
    return {re.sub(r"[^\w -]", "", title).lower().replace(" ", "-") for title in titles}


def broken_links(page):
    for link in re.findall(r"\]\((?!https?:)([^)\s]+)\)", prose(page)):
        path, _, anchor = link.partition("#")
        target = page.parent / path if path else page
        if not target.exists() or (anchor and anchor not in anchors(target)):
            yield link


def test_broken_links_are_found(tmp_path):
    page = tmp_path / "a.md"
    page.write_text("# The `x.y` flag\n[a](#the-xy-flag) [b](a.md#none) [c](none.md) [d](https://example.com)\n")
    assert list(broken_links(page)) == ["a.md#none", "none.md"]


@each_page
def test_links_resolve(page):
    assert list(broken_links(page)) == []


@each_page
def test_make_targets_exist(page):
    targets = set(re.findall(r"^([a-z-]+):", (ROOT / "Makefile").read_text(), re.M))
    assert set(re.findall(r"(?:`|^(?:    )?)make ([a-z][a-z-]*)(?=`|$|  | [A-Z])", page.read_text(), re.M)) <= targets


def test_the_index_lists_every_page():
    """Readers of the plain files have no navigation. `make docs` checks that of the site."""
    index = ROOT / "docs/index.md"
    others = (page.relative_to(index.parent) for page in index.parent.rglob("*.md") if page != index)
    assert [page for page in others if f"({page})" not in index.read_text()] == []


def test_the_reference_lists_every_metric():
    sources = (path.read_text() for path in (ROOT / "src").rglob("*.cc") if not path.name.endswith("_test.cc"))
    in_code = {name for text in sources for name in re.findall(r'"(dynamo(?:d|_operator)_[a-z_]+)"', text)}
    listed = set(re.findall(r"^\| `(dynamo\w+)`", (ROOT / "docs/reference/metrics.md").read_text(), re.M))
    prefixes = {text for text in in_code if text.endswith("_") and any(name.startswith(text) for name in listed)}
    python_modules = {"dynamod_cpu_lora"}
    assert in_code - prefixes - python_modules == listed


def test_the_reference_lists_every_annotation_and_label():
    sources = (path for path in (ROOT / "src").rglob("*") if path.suffix in (".h", ".cc") and "_test" not in path.name)
    in_code = {name for path in sources for name in re.findall(r'[",]dynamod\.dev/([\w-]+)["=]', path.read_text())}
    listed = set(re.findall(r"`dynamod\.dev/([\w-]+)`", (ROOT / "docs/reference/annotations.md").read_text()))
    event_sources_and_audiences = {"node", "operator", "peer"}
    assert in_code - event_sources_and_audiences == listed
