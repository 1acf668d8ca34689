#!/usr/bin/env python3
"""Which sources can be compiled as one, since their headers cost more than they do: none uses a name local to another.

usage: units.py SOURCE...     prints the number of each one's unit, as a list of CMake's (see cmake/Layer.cmake)
"""

import re
import sys
from pathlib import Path

LINES = 4000  # of one unit: about ten seconds to compile, which a change to one of its sources costs
LOCAL = re.compile(r"^namespace \{$(.*?)^\}  // namespace$|^(using \w+ =|static .*)", re.MULTILINE | re.DOTALL)
DEFINED = re.compile(r"^(?:(?:class|struct|enum class|concept|using(?=.*=)) (\w+)|"
                     r"(?!return|namespace|TEST)[\w<][\w:<>,*& ]*(?<!:)\b(\w+)(?:\[\])?(?= ?[({=;]))", re.MULTILINE)
ALIAS = re.compile(r"^using (\w+) = .*;$", re.MULTILINE)
CALLED = re.compile(r"(?<![.>:\w])(?:\w+(?=[({<])|[A-Zk]\w+)")


def pack(paths: list[Path], lines_max: int = LINES) -> list[list[Path]]:
    """Each source goes into the first unit that has room and gets along with it."""
    units: list[tuple[list[Path], list[int], set[str], set[str], dict[str, str]]] = []
    for path in paths:
        text = path.read_text()
        lines, used = text.count("\n"), set(CALLED.findall(text))
        local = {kind or name for part in LOCAL.finditer(text) for kind, name in DEFINED.findall(part[0])}
        aliases = {match[1]: match[0] for match in ALIAS.finditer(text)}
        for members, sizes, all_local, all_used, all_aliases in units:
            alike = {name for name, alias in aliases.items() if all_aliases.get(name) == alias}  # which C++ allows
            if sum(sizes) + lines <= lines_max and not (local & all_used | used & all_local) - alike:
                members.append(path)
                sizes.append(lines)
                all_local |= local
                all_used |= used
                all_aliases |= aliases
                break
        else:
            units.append(([path], [lines], local, used, aliases))
    return [members for members, *_ in units]


if __name__ == "__main__":
    sources = [Path(name) for name in sys.argv[1:]]
    unit_of = {path: number for number, members in enumerate(pack(sources)) for path in members}
    print(*(unit_of[path] for path in sources), sep=";", end="")
