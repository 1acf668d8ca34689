"""The CycloneDX bill of materials inside a package or an image: sbom.py PROGRAM

It leaves out the compiler's own headers, code that the libraries vendor, and what is installed separately: the
dependencies of the .deb, and engines.

As a command, it reads one component from each line of standard input, and prints the bill. A line has the word `debian` or
`gcc`, and then the arguments of `debian_component` or `gcc_component`.
"""

import json
import platform
import re
import sys
from collections.abc import Iterable
from pathlib import Path
from typing import Any
from urllib.parse import quote

Component = dict[str, Any]

REPOSITORY = Path(__file__).resolve().parents[1]
DASHBOARD = REPOSITORY / "src/ui/web"
PATH = "share/doc/dynamod/sbom.cdx.json"


def document(components: list[Component]) -> dict[str, Any]:
    [version] = re.findall(r"project\(dynamod VERSION (\S+)", (REPOSITORY / "CMakeLists.txt").read_text())
    product = {"type": "application", "name": "dynamod", "version": version, "licenses": [{"expression": "Apache-2.0"}]}
    return {
        "bomFormat": "CycloneDX",
        "specVersion": "1.6",
        "version": 1,
        "metadata": {"component": product},
        "components": components,
    }


def of_program(program: Path, libraries: list[Component]) -> str:
    """Returns the bill for a program in its build directory: the given libraries, and those of its dashboard."""
    return json.dumps(document(libraries + npm_components(program)), indent=2) + "\n"


def debian_component(name: str, version: str, architecture: str, source: str, *files: str) -> Component:
    """It has no licence, because Debian's copyright files are not SPDX expressions."""
    release = platform.freedesktop_os_release().get("VERSION_ID", "sid")
    qualifiers = {"arch": architecture, "distro": f"debian-{release}", "upstream": source}
    return library("deb/debian", name, version, qualifiers, [file.lstrip("/") for file in files])


def gcc_component(version: str, *files: str) -> Component:
    """The runtime libraries of a GCC that no package manager knows."""
    component = library("generic", "gcc", version, {}, [file.lstrip("/") for file in files])
    return component | {"licenses": [{"expression": "GPL-3.0-or-later WITH GCC-exception-3.1"}]}


def conda_component(package: dict[str, Any], files: Iterable[str]) -> Component:
    # The record's own channel is the address of the mirror that the build machine uses.
    qualifiers = {"build": package["build"], "channel": "conda-forge", "subdir": package["subdir"]}
    component = library("conda", package["name"], package["version"], qualifiers, files)
    return component | {"licenses": [{"expression": package["license"]}]}


def npm_components(program: Path) -> list[Component]:
    """Returns the packages from which esbuild took files, or none for a program without the dashboard."""
    if (DASHBOARD / "public/licenses.txt").read_bytes() not in program.read_bytes():
        return []
    inputs = (program.parents[1] / "ui/web/bundle.d").read_text()
    locked = json.loads((DASHBOARD / "package-lock.json").read_text())["packages"]
    components = []
    for directory in sorted(set(re.findall(r"(?:node_modules/(?:@[^/]+/)?[^/]+/)+", inputs))):
        key = directory.removesuffix("/")
        component = library("npm", key.rpartition("node_modules/")[2], locked[key]["version"], {}, [])
        components.append(component | {"licenses": [{"expression": locked[key]["license"]}]})
    return components


def library(registry: str, name: str, version: str, qualifiers: dict[str, str], files: Iterable[str]) -> Component:
    """`files` are its shared libraries in the artifact. Code that is compiled into the program has none."""
    query = "&".join(f"{key}={quote(value, safe=':')}" for key, value in sorted(qualifiers.items()))
    purl = f"pkg:{registry}/{quote(name)}@{quote(version, safe=':')}?{query}".removesuffix("?")
    component: Component = {"type": "library", "name": name, "version": version, "purl": purl}
    if occurrences := [{"location": file} for file in sorted(files)]:
        component["evidence"] = {"occurrences": occurrences}
    return component


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    lines = map(str.split, sys.stdin)
    libraries = [gcc_component(*fields) if kind == "gcc" else debian_component(*fields) for kind, *fields in lines]
    print(of_program(Path(sys.argv[1]), libraries), end="")
