"""The relocatable archive, on a system with an old glibc that has none of the program's libraries."""

import functools
import http.server
import re
import shutil
import ssl
import threading

import pytest

from artifacts import REPOSITORY, TARBALL, VERSION, assert_complete, assert_demo_answers, assert_serve_answers
from roots import HOME, run

PREFIX = f"{HOME}/moved here"
GLIBC = re.compile(r"lib(c|m|dl|rt|pthread|resolv|util)\.so")


@pytest.fixture
def unpacked(old_root):
    """Unpacked by the user, renamed, and on PATH through a symbolic link."""
    shutil.copy(TARBALL, old_root / "/tmp")
    old_root.as_user(f"""tar xf /tmp/{TARBALL.name}; mv dynamod-* '{PREFIX}'; mkdir bin; ln -s '{PREFIX}'/bin/* bin""")
    return old_root


@pytest.fixture
def https_adapter(tmp_path):
    """Yields the URL of an adapter, and the self-signed certificate of its server."""
    key, certificate = tmp_path / "key.pem", tmp_path / "certificate.pem"
    subject = ["-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1"]
    run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", *subject, "-keyout", key, "-out", certificate)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=REPOSITORY / "examples" / "adapters")
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"https://127.0.0.1:{server.server_port}/hello", certificate
        server.shutdown()


def test_it_has_manuals_examples_and_a_notice_for_bundled_libraries(tmp_path):
    run("tar", "xf", TARBALL, "--strip-components=1", "--directory", tmp_path)
    assert_complete(tmp_path)
    assert "Apache License" in (tmp_path / "share/doc/dynamod/LICENSE").read_text()
    notices = (tmp_path / "share/doc/dynamod/THIRD-PARTY-NOTICES").read_text()
    for package in ("libboost-headers", "cli11", "libcurl", "openssl", "libstdcxx", "libiconv", "libarchive"):
        assert re.search(rf"^{package} \d.*\n=+\n\n\s*\S", notices, re.MULTILINE), package
    assert "GNU LESSER GENERAL PUBLIC LICENSE" in notices
    assert "\nPreact\n" in notices and "\nuPlot\n" in notices


def test_it_takes_only_the_c_library_from_the_system(unpacked):
    assert unpacked.as_user("dynamod version").stdout == f"dynamod {VERSION}\n"
    assert unpacked.as_user("kubectl-dynamo version").stdout == f"dynamod {VERSION}\n"
    listing = unpacked.as_user(
        "LD_LIBRARY_PATH=/usr/lib/$(uname -m)-linux-gnu LD_TRACE_LOADED_OBJECTS=1 dynamod"
    ).stdout
    libraries = dict(re.findall(r"(\S+) => (.*)", listing))
    assert "libcurl.so.4" in libraries
    assert [name for name, path in libraries.items() if not path.startswith(PREFIX) and not GLIBC.match(name)] == []


def test_it_trusts_the_ca_bundle_of_other_distributions(unpacked, https_adapter):
    url, certificate = https_adapter
    assert not (unpacked / "/etc/ssl/certs/ca-certificates.crt").exists()
    refused = unpacked.as_user(f"dynamod check {url}", own_network=False, check=False)
    assert refused.returncode == 1, refused.stdout
    for path in (
        "/etc/ssl/certs/ca-certificates.crt",  # Debian, Ubuntu
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  # RHEL
        "/etc/pki/tls/certs/ca-bundle.crt",
        "/etc/ssl/ca-bundle.pem",  # openSUSE
    ):
        run("install", "-D", "--mode=644", certificate, unpacked / path)
        assert "sha256:" in unpacked.as_user(f"dynamod check {url}", own_network=False).stdout
        (unpacked / path).unlink()


def test_the_demo_and_serve_run(unpacked):
    assert_demo_answers(unpacked)
    assert_serve_answers(unpacked)


def test_the_demo_runs_on_glibc_2_28(unpacked):
    """No Debian release that the mirrors still have is that old, so the program gets the glibc that it was linked to."""
    [glibc] = REPOSITORY.glob("build/conda/*-conda-linux-gnu/sysroot/lib64")
    shutil.copytree(glibc, unpacked / "/glibc")
    [loader] = (unpacked / "/glibc").glob("ld-linux*")
    patchelf, program = REPOSITORY / "build/conda/bin/patchelf", unpacked / f"{PREFIX}/bin/dynamod"
    run(patchelf, "--set-interpreter", f"/glibc/{loader.name}", program)
    for library in glibc.glob("lib*.so.*"):
        (unpacked / f"{PREFIX}/lib/dynamod/{library.name}").symlink_to(f"/glibc/{library.name}")
    listing = unpacked.as_user("LD_TRACE_LOADED_OBJECTS=1 dynamod").stdout
    assert f"libc.so.6 => {PREFIX}" in listing
    assert "release version 2.28" in unpacked.as_user("grep -ao 'release version [0-9.]*' /glibc/libc.so.6").stdout
    assert_demo_answers(unpacked)


def test_the_demo_runs_without_the_system_calls_of_kernels_after_5_4(unpacked):
    unpacked.install("strace")
    calls = "close_range,openat2,faccessat2"
    strace = f"strace --follow-forks --seccomp-bpf --output=calls --trace={calls} --inject={calls}:error=ENOSYS"
    assert_demo_answers(unpacked, prefix=strace)
    assert "close_range" in (unpacked / f"{HOME}/calls").read_text()
