"""MkDocs hooks that make the site self-contained.

The pages also work as plain files, so they link to examples, headers and Markdown files outside docs/. Each such file
becomes a page under repository/, and the links are rewritten to match. The site thus needs no repository URL.
"""

import logging
import os
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from mkdocs.structure.files import File, InclusionLevel

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"

# Code comes first, so that text which only looks like a link matches without the group `path`.
_LINK = re.compile(r"^ *```.*?^ *```$|`[^`\n]+`|\]\((?!\w+:)(?P<path>[^)#\s]+)(?P<anchor>#[^)\s]*)?\)", re.M | re.S)
_REMOTE_ELEMENT = re.compile(r'<(?:\w+ [^>]*\bsrc|link (?![^>]*"canonical")[^>]*\bhref)="((?:https?:)?//[^"]+)"')
_LANGUAGES = {".yaml": "yaml", ".json": "json", ".py": "python", ".h": "cpp", ".cc": "cpp"}
_UNSEARCHED = "---\nsearch:\n  exclude: true\n---\n"

_log = logging.getLogger("mkdocs.hooks")
# The file or directory from which each generated page was made, by the page's path in the site.
_origins: dict[str, Path] = {}


def on_files(files: Any, config: Any) -> Any:
    """Adds a page for everything outside docs/ that links lead to, directly or through other such pages."""
    _origins.clear()
    pending = [(DOCS / file.src_uri, file.content_string) for file in files.documentation_pages()]
    while pending:
        for target in _targets(*pending.pop()):
            uri = _site_path(target)
            if target.is_relative_to(DOCS) or uri in _origins:
                continue
            _origins[uri] = target
            text = _page_for(target)
            files.append(File.generated(config, uri, content=text, inclusion=InclusionLevel.NOT_IN_NAV))
            pending.append((target, text))
    return files


def on_page_markdown(markdown: str, page: Any, **_: Any) -> str:
    """Points each link at its target's page. A link without a target stays, so that MkDocs reports it."""
    origin = _origins.get(page.file.src_uri, DOCS / page.file.src_uri)

    def rewrite(link: re.Match[str]) -> str:
        target = _resolve(origin, link["path"])
        if not target:
            return link[0]
        return f"]({os.path.relpath(_site_path(target), Path(page.file.src_uri).parent)}{link['anchor'] or ''})"

    return _LINK.sub(rewrite, markdown)


def on_post_page(output: str, page: Any, **_: Any) -> None:
    """Warns of a script, style sheet, font or picture that the browser would fetch from another host."""
    for url in _REMOTE_ELEMENT.findall(output):
        _log.warning("%s loads %s from another host", page.file.src_uri, url)
    if 'class="mermaid"' in output:
        _log.warning("%s has a Mermaid diagram, whose script comes from another host", page.file.src_uri)


def _targets(origin: Path, markdown: str) -> Iterator[Path]:
    for link in _LINK.finditer(markdown):
        if target := _resolve(origin, link["path"]):
            yield target


def _resolve(origin: Path, link: str | None) -> Path | None:
    """Returns what a link in `origin` names, or None if the repository has no such file."""
    if not link:
        return None
    target = ((origin if origin.is_dir() else origin.parent) / link).resolve()
    return target if target.exists() and target.is_relative_to(ROOT) else None


def _site_path(target: Path) -> str:
    if target.is_relative_to(DOCS):
        return target.relative_to(DOCS).as_posix()
    return f"repository/{target.relative_to(ROOT).as_posix().removesuffix('.md')}.md"


def _page_for(target: Path) -> str:
    if target.suffix == ".md":
        return target.read_text()
    title = f"{_UNSEARCHED}# {target.relative_to(ROOT)}\n\n"
    if target.is_dir():
        names = sorted(entry.name for entry in target.iterdir())
        return title + "".join(f"- [{name}]({name})\n" if name.endswith(".yaml") else f"- `{name}`\n" for name in names)
    return f"{title}````{_LANGUAGES.get(target.suffix, 'text')}\n{target.read_text().rstrip()}\n````\n"
