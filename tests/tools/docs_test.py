"""Links and make targets in the Markdown files exist, and the reference pages list what the code has."""

import re
import subprocess
from pathlib import Path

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


def test_the_reference_lists_every_error_of_the_gateway():
    names = ("gateway/requests", "gateway/publishing", "gateway/tenants", "protocol/inference")
    directories = (ROOT / "src" / name for name in names)
    sources = (path for directory in directories for path in directory.glob("*.cc") if "_test" not in path.name)
    pattern = r'(?:\b[45]\d\d,\s+|\.code = )"([a-z_]+)"'
    in_code = {code for path in sources for code in re.findall(pattern, path.read_text())}
    assert "model_not_found" in in_code
    assert in_code - set(re.findall(r"`(\w+)`", (DOCS / "reference/gateway.md").read_text())) == set()


def test_the_table_of_limits_has_the_defaults_of_the_flags():
    seconds = {"s": 1, "minutes": 60, "hour": 3600}
    flags = (DOCS / "reference/cli.md").read_text()
    defaults = dict(re.findall(r"^\| `(--[\w-]+) VALUE`.*\(default: (\d+)s;", flags, re.M))
    row = r"\| (\d+) (s|minutes|hour) (?:\| |\()`(--[\w-]+)`"
    shown = re.findall(row, (DOCS / "reference/limits.md").read_text())
    checked = {flag: str(int(count) * seconds[unit]) for count, unit, flag in shown if flag in defaults}
    assert "--hold-limit" in checked and checked.items() <= defaults.items()


def test_the_reference_names_the_newest_engines_that_the_rules_know():
    traits = (ROOT / "src/protocol/engines/engine_traits.cc").read_text()
    vllm, sglang, _ = (".".join(version) for version in re.findall(r"\.newest = \{(\d+), (\d+)\}", traits))
    supported = dict(re.findall(r"^\| (\w+) \|.* to ([\d.]+) \|", (DOCS / "reference/engines.md").read_text(), re.M))
    assert (supported["vLLM"], supported["SGLang"]) == (vllm, sglang)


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


def test_the_reference_lists_every_scheme_of_a_source():
    in_code = re.findall(r'SchemePrefix\{"(\w+):', (ROOT / "src/protocol/lora/source_uri.cc").read_text())
    first_table = (DOCS / "reference/sources.md").read_text().partition("\n## ")[0]
    assert set(re.findall(r"`(\w+)://", first_table)) == set(in_code)
