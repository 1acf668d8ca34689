"""Which of our headers a source includes, and which sources must be compiled to check a set of files."""

import re
from functools import cache
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]


def choose_sources(wanted: set[Path], compiled: list[Path]) -> list[Path]:
    """Returns the wanted sources, and for each wanted header that none of them includes, one other source that does."""
    sources = [path for path in compiled if path in wanted]
    uncovered = wanted.difference(*map(closure, sources))
    for path in compiled:
        if closure(path) & uncovered:
            sources.append(path)
            uncovered -= closure(path)
    return sources


def closure(path: Path) -> set[Path]:
    """Returns the file and all of our headers that it includes, however deep."""
    found, open_paths = set(), [path]
    while open_paths:
        current = open_paths.pop()
        if current not in found:
            found.add(current)
            open_paths += _direct_includes(current)
    return found


@cache
def _direct_includes(path: Path) -> tuple[Path, ...]:
    names = re.findall(r'^\s*#\s*include\s+"([^"]+)"', path.read_text(), re.MULTILINE)
    candidates = (base / name for name in names for base in (ROOT / "src", ROOT / "tests", path.parent))
    return tuple(candidate.resolve() for candidate in candidates if candidate.is_file())
