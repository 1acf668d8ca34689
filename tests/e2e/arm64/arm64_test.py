"""The image for amd64 and arm64. Its arm64 program runs under qemu-user, with only the libraries of the image."""

import functools
import http.server
import json
import re
import subprocess
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest

from harness.agent import wait_for_agent
from harness.paths import REPOSITORY
from harness.ports import free_port
from harness.process import Process
from harness.workers import call

IMAGE = f"oci-archive:{REPOSITORY}/build/multi-platform-image.tar"
ADAPTERS = REPOSITORY / "examples" / "adapters"
ELF_MACHINES = {"amd64": 62, "arm64": 183}


def output(*command: str | Path) -> str:
    return subprocess.check_output(command, text=True)


@pytest.fixture(scope="module")
def roots(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Path]:
    """The files that a node of each architecture gets."""
    directory = tmp_path_factory.mktemp("image")
    for name in ELF_MACHINES:
        image = f"{directory}/layout:{name}"
        output("skopeo", "--insecure-policy", "--override-arch", name, "copy", IMAGE, f"oci:{image}")
        output("umoci", "raw", "unpack", "--rootless", "--image", image, directory / name)
    return {name: directory / name for name in ELF_MACHINES}


@pytest.fixture
def store() -> Iterator[str]:
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=str(ADAPTERS))
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


@pytest.fixture
def agent(roots: dict[str, Path], tmp_path: Path) -> Iterator[str]:
    port = free_port()
    command = ["qemu-aarch64-static", "-L", roots["arm64"], roots["arm64"] / "usr/bin/dynamod", "agent"]
    command += ["--engine=mock", "--base-model=base", "--host=127.0.0.1", f"--port={port}"]
    command += [f"--cache-dir={tmp_path}/cache"]
    process = Process("agent", command, tmp_path / "agent.log", {"AWS_EC2_METADATA_DISABLED": "true"})
    url = f"http://127.0.0.1:{port}"
    wait_for_agent(process, url)
    yield url
    assert process.stop() == 0, process.log_tail()


def test_both_platforms_have_the_same_configuration() -> None:
    index = json.loads(output("skopeo", "inspect", "--raw", IMAGE))
    assert [entry["platform"] for entry in index["manifests"]] == [
        {"os": "linux", "architecture": name} for name in ELF_MACHINES
    ]
    amd64, arm64 = (
        json.loads(output("skopeo", "--override-arch", name, "inspect", "--config", IMAGE)) for name in ELF_MACHINES
    )
    assert (amd64["architecture"], arm64["architecture"]) == ("amd64", "arm64")
    assert amd64["config"] == arm64["config"]


@pytest.mark.parametrize("architecture", ELF_MACHINES)
def test_each_platform_has_its_own_code_certificates_and_notices(roots: dict[str, Path], architecture: str) -> None:
    root = roots[architecture]
    headers = [path.read_bytes()[:20] for path in root.rglob("*") if path.is_file()]
    machines = {int.from_bytes(header[18:], "little") for header in headers if header.startswith(b"\x7fELF")}
    assert machines == {ELF_MACHINES[architecture]}
    assert (root / "etc/ssl/certs/ca-certificates.crt").read_text().count("BEGIN CERTIFICATE") > 50
    assert "(source: openssl" in (root / "usr/share/doc/dynamod/THIRD-PARTY-NOTICES").read_text()


def test_the_arm64_agent_loads_an_adapter_and_answers(roots: dict[str, Path], agent: str, store: str) -> None:
    status, body = call("POST", f"{agent}/v1/loras", {"lora_name": "hello", "source": {"uri": f"{store}/hello"}})
    assert status == 200, body

    question = {"model": "hello", "messages": [{"role": "user", "content": "Grüß dich"}]}
    status, body = call("POST", f"{agent}/v1/chat/completions", question)
    assert status == 200, body

    # The mock engine answers with the digest of the adapter, which the amd64 program must agree with.
    [digest] = re.findall(r"sha256:[0-9a-f]{8}", json.loads(body)["choices"][0]["message"]["content"])
    assert digest in output(roots["amd64"] / "usr/bin/dynamod", "check", ADAPTERS / "hello")
