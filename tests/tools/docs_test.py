"""Links and make targets in the Markdown files exist, and the reference pages list what the code has."""

import os
import re
import subprocess
from pathlib import Path

import generated_tables
import pytest

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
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


def pages_without_a_link(index, pages):
    others = (page.relative_to(index.parent) for page in pages if page != index)
    return [page for page in others if f"({page})" not in index.read_text()]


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
    assert pages_without_a_link(index, [*DOCS.glob("*.md"), *DOCS.glob("reference/*.md")]) == []
    assert pages_without_a_link(DOCS / "internals/architecture.md", DOCS.glob("internals/*.md")) == []


def test_the_pages_that_code_and_messages_name_exist():
    tracked = ["src", "deploy", "examples", "packaging", "cmake", "tools", "Makefile", ":!*_test.cc"]
    command = ["git", "grep", "-ohE", r"\bdocs/[a-z/-]+\.md(#[a-z0-9-]+)?", "--", *tracked]
    named = [link.partition("#") for link in set(subprocess.check_output(command, cwd=ROOT, text=True).split())]
    assert [path for path, _, _ in named if not (ROOT / path).exists()] == []
    assert [(path, anchor) for path, _, anchor in named if anchor and anchor not in anchors(ROOT / path)] == []


def test_the_manual_has_one_spelling_of_the_commands():
    pages = [ROOT / "README.md", *DOCS.glob("*.md"), *DOCS.glob("reference/*.md")]
    assert [page.name for page in pages if re.search(r"kubectl dynamo [a-z]", page.read_text())] == []


@pytest.mark.parametrize("name", generated_tables.PAGES)
def test_the_generated_cells_of_the_reference_are_current(name):
    page = DOCS / "reference" / name
    renewed = generated_tables.PAGES[name](page.read_text())
    if os.environ.get("DYNAMOD_UPDATE_GENERATED"):
        page.write_text(renewed)
    assert page.read_text() == renewed, "run this test with DYNAMOD_UPDATE_GENERATED=1"


@pytest.mark.parametrize(
    ("name", "current", "stale"),
    [
        ("metrics.md", r"(`dynamod_leader` \| )gauge(.*)leads", r"\1counter\2follows"),
        ("metrics.md", r"\| `dynamod_leader` .*\n", r"\g<0>| `dynamod_gone` | gauge | | It was removed. |\n"),
        ("gateway.md", r"504( \| `worker_timeout`)", r"500\1"),
        ("limits.md", r"\d+( s \| `--hold-limit`)", r"7\1"),
        ("limits.md", r"\d+( hour \(`--load-timeout`)", r"7\1"),
        ("limits.md", r"(the keys file \| )\d+", r"\g<1>7"),
        ("engines.md", r"(\| SGLang .* to )[\d.]+", r"\g<1>0.7"),
        ("machine.md", r"Dynamo [\d.]+ without", "Dynamo 0.7 without"),
    ],
)
def test_a_stale_cell_is_renewed(name, current, stale):
    page = (DOCS / "reference" / name).read_text()
    edited, count = re.subn(current, stale, page)
    assert count == 1 and generated_tables.PAGES[name](edited) == page


def test_a_new_metric_gets_a_row_in_the_table_of_its_role():
    page = re.sub(r"\| `dynamod_agent_ready` .*\n", "", (DOCS / "reference/metrics.md").read_text())
    agents = generated_tables.metrics(page).partition("## Agent metrics")[2].partition("\n## ")[0]
    assert "| `dynamod_agent_ready` | gauge | | 1 while" in agents


def test_the_reference_lists_every_error_of_the_gateway():
    in_code = generated_tables.error_statuses().keys()
    assert "model_not_found" in in_code
    assert in_code - set(re.findall(r"`(\w+)`", (DOCS / "reference/gateway.md").read_text())) == set()


def test_the_reference_lists_every_metric():
    """This also finds a metric that is defined in a way that the generator does not recognise."""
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


def test_the_reference_lists_every_scheme_of_a_source():
    in_code = re.findall(r'SchemePrefix\{"(\w+):', (ROOT / "src/protocol/lora/source_uri.cc").read_text())
    first_table = (DOCS / "reference/sources.md").read_text().partition("\n## ")[0]
    assert set(re.findall(r"`(\w+)://", first_table)) == set(in_code)
