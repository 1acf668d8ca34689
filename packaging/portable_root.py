"""Lays out the files of the tarball and the wheel: portable_root.py BUILD_DIRECTORY CONDA_PREFIX DIRECTORY

They are what `cmake --install` installs, and every shared library except glibc. The program finds the libraries through
its RPATH, which works through symbolic links and, unlike LD_LIBRARY_PATH, does not reach the engines that it starts.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import sbom

Package = dict[str, Any]  # a record of conda-meta

GLIBC_OLDEST = (2, 28)
GLIBC_LIBRARY = re.compile(r"lib(c|m|dl|rt|pthread|resolv|util)\.so|ld-linux")
# Header-only libraries and inline code, which the list of shared libraries does not show.
COMPILED_IN = ("libboost-headers", "cli11", "fmt", "spdlog", "xxhash")
DASHBOARD_LICENCES = Path(__file__).resolve().parents[1] / "src/ui/web/public/licenses.txt"
INTRODUCTION = """\
dynamod contains or is distributed with the following software, in conda-forge's builds unless noted.
Each conda package has its recipe in info/recipe, with the address of the source code and the patches.
The shared libraries are separate files, and may be replaced with compatible builds.
They are stripped, and their installation prefix is replaced with /nonexistent.
"""


def main(build: Path, conda: Path, root: Path) -> None:
    os.umask(0o022)
    shutil.rmtree(root, ignore_errors=True)
    output("cmake", "--install", build, "--component", "dynamod", "--prefix", root, "--strip")

    program = root / "bin/dynamod"
    libraries = needed_libraries(build / "src/cli/dynamod", conda)
    bundled = [bundle(library, conda, root / "lib/dynamod") for library in libraries]
    # RPATH rather than RUNPATH: it also applies to the libraries' dependencies, and LD_LIBRARY_PATH cannot override it.
    output("patchelf", "--force-rpath", "--set-rpath", "$ORIGIN/../lib/dynamod", program)
    program.write_bytes(without_prefix(program, conda))  # Boost's errors name their header files
    for file in (program, *bundled):
        check_glibc(file, conda)

    used = used_packages(libraries, conda)
    (root / "share/doc/dynamod/THIRD-PARTY-NOTICES").write_text(notices([package for package, _ in used], conda))
    components = [sbom.conda_component(package, files) for package, files in used]
    (root / sbom.PATH).write_text(sbom.of_program(build / "src/cli/dynamod", components))


def needed_libraries(program: Path, conda: Path) -> list[Path]:
    """Returns the shared libraries that the program loads, except those of glibc."""
    libraries = []
    for name, path in re.findall(r"(\S+) => (.*?)(?: \(0x\w+\))?$", output("ldd", program), re.MULTILINE):
        if GLIBC_LIBRARY.search(name):
            continue
        if not Path(path).resolve().is_relative_to(conda):
            sys.exit(f"{program} loads {name} from outside {conda} ({path}): run `make clean`, and build again")
        libraries.append(Path(path))
    return libraries


def bundle(library: Path, conda: Path, directory: Path) -> Path:
    """Copies the library, without its references to the build machine.

    OpenSSL and Kerberos load configuration and plugins from their prefix, which on another machine any user might own.
    """
    directory.mkdir(parents=True, exist_ok=True)
    copy = directory / library.name
    copy.write_bytes(without_prefix(library, conda))
    output(binutil("strip", conda), "--strip-unneeded", copy)
    return copy


def without_prefix(file: Path, conda: Path) -> bytes:
    prefix = bytes(conda)
    return file.read_bytes().replace(prefix, b"/nonexistent".ljust(len(prefix), b"/"))


def check_glibc(file: Path, conda: Path) -> None:
    references = output(binutil("objdump", conda), "--private-headers", file)
    for major, minor in re.findall(r"GLIBC_(\d+)\.(\d+)", references):
        if (int(major), int(minor)) > GLIBC_OLDEST:
            sys.exit(f"{file} needs glibc {major}.{minor}: choose an older build in tools/conda-packages.txt")


def used_packages(libraries: list[Path], conda: Path) -> list[tuple[Package, list[str]]]:
    """Returns the packages that are compiled in or bundled, each with the paths of its bundled files."""
    copies = {str(library.resolve().relative_to(conda)): f"lib/dynamod/{library.name}" for library in libraries}
    installed = [json.loads(path.read_text()) for path in sorted(conda.glob("conda-meta/*.json"))]
    owners = [(package, [copies[file] for file in package["files"] if file in copies]) for package in installed]
    return [(package, files) for package, files in owners if files or package["name"] in COMPILED_IN]


def notices(used: list[Package], conda: Path) -> str:
    sections = [package_notice(package, conda) for package in used]
    sections.append(section("The dashboard (from npm)", DASHBOARD_LICENCES.read_text()))
    return "\n".join([INTRODUCTION, *sections])


def package_notice(package: Package, conda: Path) -> str:
    info = Path(package["extracted_package_dir"]) / "info"
    if not info.is_dir():
        sys.exit(f"the licence of {package['name']} was in {info}, which is gone: remove build/conda, and build again")
    installed = [conda / name for name in package["files"] if name.startswith("share/licenses/")]  # GCC's libraries
    paths = sorted(info.glob("licenses/**/*")) or installed
    texts = [path.read_text(errors="replace") for path in paths if path.is_file()]
    if not texts and package["license"] != "blessing":  # SQLite is in the public domain
        sys.exit(f"{package['name']} has no licence text in {info}: choose another build in tools/conda-packages.txt")
    title = f"{package['name']} {package['version']} (build {package['build']}; {package['license']})"
    return section(title, "\n".join(texts))


def section(title: str, text: str) -> str:
    return f"{title}\n{'=' * len(title)}\n\n{text}"


def binutil(name: str, conda: Path) -> Path:
    return next(conda.glob(f"bin/*-conda-linux-gnu-{name}"))


def output(*command: str | Path) -> str:
    ignored = ("DESTDIR", "LD_LIBRARY_PATH", "LD_PRELOAD")
    environment = {name: value for name, value in os.environ.items() if name not in ignored}
    return subprocess.check_output(command, env=environment, text=True)


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    main(*(Path(argument).resolve() for argument in sys.argv[1:]))
