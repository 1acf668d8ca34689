"""Prints one CycloneDX bill of materials for a release: release_sbom.py ARTIFACT...

Each artifact is a component, with its checksum and the bill that it contains. SOURCE_DATE_EPOCH is the time stamp.
"""

import hashlib
import io
import json
import os
import subprocess
import sys
import tarfile
import uuid
import zipfile
from datetime import UTC, datetime
from pathlib import Path

import sbom


def main(artifacts: list[Path]) -> None:
    bill = sbom.document([describe(artifact) for artifact in artifacts])
    bill["metadata"]["timestamp"] = datetime.fromtimestamp(int(os.environ["SOURCE_DATE_EPOCH"]), UTC).isoformat()
    bill["serialNumber"] = uuid.uuid5(uuid.NAMESPACE_URL, json.dumps(bill)).urn
    print(json.dumps(bill, indent=2))


def describe(artifact: Path) -> sbom.Component:
    checksum = {"alg": "SHA-256", "content": hashlib.sha256(artifact.read_bytes()).hexdigest()}
    return {"type": "file", "name": artifact.name, "hashes": [checksum], "components": contents(artifact)}


def contents(artifact: Path) -> list[sbom.Component]:
    match artifact.suffix:
        case ".deb":
            return components(member(subprocess.check_output(["dpkg-deb", "--fsys-tarfile", artifact]), sbom.PATH))
        case ".gz":
            return components(member(artifact.read_bytes(), sbom.PATH))
        case ".whl":
            with zipfile.ZipFile(artifact) as wheel:
                [name] = [name for name in wheel.namelist() if name.endswith(sbom.PATH)]
                return components(wheel.read(name))
        case ".tar":
            return platforms(artifact.read_bytes(), "index.json")
        case ".tgz" | ".yaml":  # The chart and the manifests have no third-party code.
            return []
    sys.exit(f"{artifact} is of an unknown kind: add it to packaging/release_sbom.py")


def platforms(image: bytes, name: str) -> list[sbom.Component]:
    """Returns a component for each platform under an index or a manifest of an OCI archive."""
    manifest = json.loads(member(image, name))
    if "manifests" in manifest:
        return [found for entry in manifest["manifests"] for found in platforms(image, blob(entry))]
    config = json.loads(member(image, blob(manifest["config"])))
    [layer] = manifest["layers"]
    inside = components(member(member(image, blob(layer)), sbom.PATH))
    return [{"type": "container", "name": f"{config['os']}/{config['architecture']}", "components": inside}]


def blob(descriptor: dict[str, str]) -> str:
    return descriptor["digest"].replace(":", "/")


def components(bill: bytes) -> list[sbom.Component]:
    return list(json.loads(bill)["components"])


def member(archive: bytes, suffix: str) -> bytes:
    with tarfile.open(fileobj=io.BytesIO(archive)) as files:
        for entry in files:
            if entry.name.endswith(suffix) and (file := files.extractfile(entry)):
                return file.read()
    sys.exit(f"an artifact has no {suffix}: run `make dist` again")


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    main([Path(argument) for argument in sys.argv[1:]])
