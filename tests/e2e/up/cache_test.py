"""`dynamod check` and `dynamod cache` as commands: signals, sizes and exit statuses."""

import functools
import http.server
import json
import signal
import socket
import subprocess
import tarfile
import threading
from contextlib import contextmanager
from pathlib import Path

import pytest

from harness.paths import DYNAMOD


def dynamod(folder: Path, *arguments) -> subprocess.CompletedProcess:
    return subprocess.run([DYNAMOD, *arguments, "--cache-dir", folder / "cache"], capture_output=True, text=True, timeout=300)


@contextmanager
def served(folder: Path):
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=folder)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def write_adapter(folder: Path, modules: int, width: int) -> None:
    folder.mkdir()
    (folder / "adapter_config.json").write_text('{"r": 1, "lora_alpha": 1, "target_modules": ["up_proj"]}')
    header = {}
    for number in range(2 * modules):
        name = f"base_model.model.model.layers.{number // 512}.mlp.experts.{number // 2 % 256}.up_proj.lora_{'AB'[number % 2]}.weight"
        header[name] = {"dtype": "BF16", "shape": [width, 1] if number % 2 else [1, width],
                        "data_offsets": [2 * width * number, 2 * width * (number + 1)]}
    text = json.dumps(header, separators=(",", ":")).encode()
    (folder / "adapter_model.safetensors").write_bytes(len(text).to_bytes(8, "little") + text + bytes(4 * width * modules))


@pytest.mark.parametrize("command", [["check"], ["cache", "add"]])
def test_a_signal_ends_a_fetch(tmp_path, command):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        silent.settimeout(300)
        uri = f"http://127.0.0.1:{silent.getsockname()[1]}/a"
        with subprocess.Popen([DYNAMOD, *command, uri, "--cache-dir", tmp_path]) as process, silent.accept()[0]:
            process.terminate()
            assert process.wait(300) == -signal.SIGTERM


def test_an_archive_must_fit_unpacked(tmp_path):
    write_adapter(tmp_path / "a", 1, 500_000)
    with tarfile.open(tmp_path / "a.tgz", "w:gz") as archive:
        archive.add(tmp_path / "a", "a")
    with served(tmp_path) as url:
        assert "CapacityExceeded" in dynamod(tmp_path, "check", f"{url}/a.tgz", "--cache-size=1.5MB", "-o", "json").stdout
        assert dynamod(tmp_path, "check", f"{url}/a.tgz", "--cache-size=2.5MB").returncode == 0


@pytest.mark.parametrize("size", ["-1", "1XB", "GB", "nan"])
def test_what_is_no_size_is_wrong_usage(tmp_path, size):
    ran = dynamod(tmp_path, "cache", "gc", f"--cache-size={size}")
    assert ran.returncode == 2 and ran.stderr.startswith("error: --cache-size: ")


def test_add_names_what_no_engine_could_serve(tmp_path):
    write_adapter(tmp_path / "a", 1, 8)
    (tmp_path / "a" / "adapter_config.json").write_text('{"r": 1, "lora_alpha": 1, "target_modules": ["up_proj"], "use_dora": true}')
    ran = dynamod(tmp_path, "cache", "add", f"file://{tmp_path}/a")
    assert ran.returncode == 1 and "it is a DoRA adapter" in ran.stderr


@pytest.mark.parametrize("argument", ["my adapter", "./my adapter/", "../{here}/my adapter", "{path}/my adapter", "a.tgz"])
@pytest.mark.parametrize("command", [["check"], ["cache", "add"]])
def test_a_path_names_an_adapter(tmp_path, monkeypatch, command, argument):
    write_adapter(tmp_path / "my adapter", 1, 8)
    with tarfile.open(tmp_path / "a.tgz", "w:gz") as archive:
        archive.add(tmp_path / "my adapter", ".")
    monkeypatch.chdir(tmp_path)
    ran = dynamod(tmp_path, *command, argument.format(here=tmp_path.name, path=tmp_path))
    assert ran.returncode == 0, ran.stderr
    assert f"file://{tmp_path}/" in ran.stdout
    assert len(list((tmp_path / "cache").rglob("*.safetensors"))) == (0 if command == ["check"] else 1)


@pytest.mark.parametrize("command", [["check"], ["cache", "add"]])
def test_names_in_an_archive_reach_the_terminal_as_text(tmp_path, command):
    write_adapter(tmp_path / "a", 1, 8)
    with tarfile.open(tmp_path / "a.tar", "w") as archive:
        archive.add(tmp_path / "a", "\x1b[2Jone")
        archive.add(tmp_path / "a", "two\nDIGEST")
    ran = dynamod(tmp_path, *command, tmp_path / "a.tar")
    assert ran.returncode == 1 and "holds 2 adapters" in ran.stderr
    assert "\x1b" not in ran.stderr and "\nDIGEST" not in ran.stderr
