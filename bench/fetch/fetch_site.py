"""What bench/fetch downloads, and nginx as the server of it: an S3 bucket and a hub that cost next to nothing.

Lists and descriptions are files made beforehand; nginx picks them by the query, and sends the rest from the disk's cache
with ranges. So the clients are measured, not the server.
"""

import ctypes
import hashlib
import itertools
import json
import mmap
import os
import shutil
import subprocess
import sys
import time
import urllib.request
from collections.abc import Iterable
from pathlib import Path
from urllib.parse import quote
from xml.sax.saxutils import escape

CONFIG, WEIGHTS = "adapter_config.json", "adapter_model.safetensors"
COMMIT = "0123456789abcdef0123456789abcdef01234567"
BUCKET = "bench"
SMALL_BYTES = 64_000
_RANK = 64
_BLOCK = 1 << 20

_CONFIGURATION = """\
daemon off; worker_processes 1; pid {run}/pid; error_log {run}/error.log error;
events {{ worker_connections 512; }}
http {{
  access_log off; sendfile on; tcp_nopush on; keepalive_requests 1000000; keepalive_timeout 600s; default_type application/octet-stream;
  client_body_temp_path {run}/body; proxy_temp_path {run}/proxy; fastcgi_temp_path {run}/fcgi; uwsgi_temp_path {run}/uwsgi;
  scgi_temp_path {run}/scgi; open_file_cache max=12000; open_file_cache_valid 600s;
  map $uri $git_id {{  # for small files of the hub: its clients want something of that form, another for each file
    default "{zeros}00000"; "~([0-9]{{5}})/(resolve/.*/)?adapter_config" "a{zeros_less}$1"; "~([0-9]{{5}})/(resolve/.*/)?adapter_model" "b{zeros_less}$1";
    "~model-([0-9]{{5}})" "c{zeros_less}$1"; "~index.json" "d{zeros_less}00000";
  }}
  server {{
    listen 127.0.0.1:{port}; root {root};
    location = /{bucket} {{ default_type application/xml; try_files /lists/$arg_prefix.xml =404; }}
    location = /{bucket}/ {{ default_type application/xml; try_files /lists/$arg_prefix.xml =404; }}
    location /api/models/ {{ default_type application/json; try_files $uri.json =404; }}
    # Large files are in the hub's storage, as at Hugging Face.
    location ~ ^/hub/one/resolve/{commit}/adapter_model {{
      add_header X-Repo-Commit {commit}; add_header X-Linked-Size {one_bytes}; add_header X-Linked-ETag '"{sha256}"';
      return 302 http://127.0.0.1:{port}/{bucket}/one/{weights};
    }}
    location ~ ^/hub/many-([0-9]+)/resolve/{commit}/(.*)$ {{
      etag off; add_header ETag '"$git_id"'; add_header X-Repo-Commit {commit}; alias {root}/{bucket}/many/$1/$2;
    }}
    location ~ ^/hub/([^/]+)/resolve/{commit}/(.*)$ {{
      etag off; add_header ETag '"$git_id"'; add_header X-Repo-Commit {commit}; alias {root}/{bucket}/$1/$2;
    }}
  }}
}}
"""


class Site:
    """`one` is an adapter of `size_bytes`, `many` is `files` / 2 adapters whose two files have 64 kB each.

    `models` are base models, by their size and their number of shards.
    """

    def __init__(self, folder: Path, size_bytes: int, files: int, models: dict[str, tuple[int, int]] | None = None):
        self.models = models or {}
        self.folder, self.size_bytes, self.adapters = folder, size_bytes, files // 2
        self.weights = folder / BUCKET / "one" / WEIGHTS
        self._nginx = None

    def write(self) -> None:
        """Kept for the next run of the same size."""
        stamp = self.folder / "stamp"
        wanted = f"1 {self.size_bytes} {self.adapters} {self.models}"
        if stamp.exists() and stamp.read_text() == wanted:
            return
        shutil.rmtree(self.folder, ignore_errors=True)
        bucket = self.folder / BUCKET
        self._describe("one", _write_adapter(bucket, "one", self.size_bytes))
        many = {f"many/{number:05}": [] for number in range(self.adapters)}
        for place, files in many.items():
            files += _write_adapter(bucket, place, SMALL_BYTES)
            self._describe(place, files)
        self._describe("many", [file for files in many.values() for file in files])
        for place, (size_bytes, shards) in self.models.items():
            self._describe(place, _write_base_model(bucket, place, size_bytes, shards))
        stamp.write_text(wanted)

    def _describe(self, place: str, files: list[dict]) -> None:
        """A list of the bucket, and the hub's two ways to tell a repository's files."""
        lists = self.folder / "lists"
        lists.mkdir(exist_ok=True)
        contents = "".join(
            f"<Contents><Key>{escape(file['key'])}</Key><LastModified>2026-01-01T00:00:00.000Z</LastModified>"
            f"<ETag>&quot;{file['etag']}&quot;</ETag><Size>{file['size']}</Size>"
            "<StorageClass>STANDARD</StorageClass></Contents>"
            for file in files
        )
        text = (
            f'<?xml version="1.0" encoding="UTF-8"?><ListBucketResult><Name>{BUCKET}</Name><IsTruncated>false</IsTruncated>'
            f"<KeyCount>{len(files)}</KeyCount>{contents}</ListBucketResult>"
        )
        (lists / f"{quote(place + '/', safe='')}.xml").write_text(text)
        name = place.replace("/", "-")
        repository = self.folder / "api" / "models" / "hub" / name
        start = len(place) + 1
        paths = [(file["key"][start:], file) for file in files]
        siblings = [
            {
                "rfilename": path,
                "size": file["size"],
                "blobId": file["sha256"][:40],
                "lfs": {"sha256": file["sha256"], "size": file["size"], "pointerSize": 130},
            }
            for path, file in paths
        ]
        tree = [
            {"type": "file", "path": path, "size": file["size"], "oid": file["sha256"][:40]} for path, file in paths
        ]
        about = {
            "_id": "0",
            "id": f"hub/{name}",
            "modelId": f"hub/{name}",
            "sha": COMMIT,
            "private": False,
            "tags": [],
            "downloads": 0,
            "siblings": siblings,
        }
        for part, value in (("revision/main", about), (f"revision/{COMMIT}", about), (f"tree/{COMMIT}", tree)):
            path = repository / f"{part}.json"
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(json.dumps(value))

    def start(self, port: int) -> None:
        run = self.folder / "run"
        run.mkdir(exist_ok=True)
        [weights] = [
            file
            for file in json.loads((self.folder / "api/models/hub/one/revision/main.json").read_text())["siblings"]
            if file["rfilename"] == WEIGHTS
        ]
        (run / "nginx.conf").write_text(
            _CONFIGURATION.format(
                run=run,
                root=self.folder,
                port=port,
                bucket=BUCKET,
                commit=COMMIT,
                weights=WEIGHTS,
                one_bytes=weights["size"],
                sha256=weights["lfs"]["sha256"],
                zeros="0" * 35,
                zeros_less="0" * 34,
            )
        )
        self._nginx = subprocess.Popen(
            ["/usr/sbin/nginx", "-c", run / "nginx.conf", "-e", run / "error.log"], stderr=subprocess.DEVNULL
        )
        for _ in range(600):
            try:
                urllib.request.urlopen(f"http://127.0.0.1:{port}/{BUCKET}/one/{CONFIG}").close()
                return
            except OSError:
                time.sleep(0.1)
        raise SystemExit(f"nginx does not start: {(run / 'error.log').read_text()}")

    def keep_in_memory(self, place: str) -> None:
        """Until this program ends. Else the kernel drops some of it, and whoever asks next waits for the server's disk."""
        libc = ctypes.CDLL(None)
        libc.mmap.restype = ctypes.c_void_p
        for path in filter(Path.is_file, (self.folder / BUCKET / place).rglob("*")):
            size = ctypes.c_size_t(path.stat().st_size)
            with path.open("rb") as file:
                address = libc.mmap(None, size, mmap.PROT_READ, mmap.MAP_SHARED, file.fileno(), ctypes.c_long(0))
            if libc.mlock(ctypes.c_void_p(address), size) != 0:
                print("what is served cannot be locked in memory (ulimit -l): rounds will differ more", file=sys.stderr)
                return

    def cpu_seconds(self) -> float:
        """Of the server, which must not be what limits the clients."""
        workers = Path(f"/proc/{self._nginx.pid}/task/{self._nginx.pid}/children").read_text().split()
        fields = [Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split() for pid in workers]
        return sum(int(field[11]) + int(field[12]) for field in fields) / os.sysconf("SC_CLK_TCK")

    def stop(self) -> None:
        if self._nginx:
            self._nginx.terminate()
            self._nginx.wait()


def _write_adapter(bucket: Path, place: str, size_bytes: int) -> list[dict]:
    """Real formats and shapes, so that a client that reads them has its work; what the weights are does not matter."""
    folder = bucket / place
    folder.mkdir(parents=True)
    is_small = size_bytes == SMALL_BYTES
    config = json.dumps(
        {
            "peft_type": "LORA",
            "r": _RANK,
            "lora_alpha": 16,
            "target_modules": ["q_proj"],
            "bias": "none",
            "base_model_name_or_path": place,
        }
    ).encode()
    config = config.ljust(SMALL_BYTES if is_small else 0)
    width = 64 if is_small else 4096
    pair = 4 * _RANK * width
    header, end = {}, 0
    for layer in range(size_bytes // pair):
        for name, shape in (("lora_A", [_RANK, width]), ("lora_B", [width, _RANK])):
            header[f"base_model.model.model.layers.{layer}.self_attn.q_proj.{name}.weight"] = {
                "dtype": "BF16",
                "shape": shape,
                "data_offsets": [end, end + pair // 2],
            }
            end += pair // 2
    text = json.dumps(header).encode()
    text = text.ljust(SMALL_BYTES - end - 8 if is_small else 0)
    noise = os.urandom(min(_BLOCK, end)).translate(bytes(byte & 0xBF for byte in range(256)))  # no NaN
    data = (noise[: min(_BLOCK, end - at)] for at in range(0, end, _BLOCK))
    return [
        _write_file(bucket, f"{place}/{CONFIG}", [config]),
        _write_file(bucket, f"{place}/{WEIGHTS}", itertools.chain([len(text).to_bytes(8, "little"), text], data)),
    ]


def _write_base_model(bucket: Path, place: str, size_bytes: int, shards: int) -> list[dict]:
    """The tensors are noise."""
    (bucket / place).mkdir(parents=True)
    names = [f"model-{number:05}-of-{shards:05}.safetensors" for number in range(1, shards + 1)]
    index = json.dumps({"weight_map": {f"layers.{number}.weight": name for number, name in enumerate(names)}})
    contents = {"config.json": [b"{}"], "model.safetensors.index.json": [index.encode()]}
    blocks = size_bytes // shards // _BLOCK
    tensor = {"dtype": "U8", "shape": [blocks * _BLOCK], "data_offsets": [0, blocks * _BLOCK]}
    for number, name in enumerate(names):
        header = json.dumps({f"layers.{number}.weight": tensor}).encode()
        contents[name] = [len(header).to_bytes(8, "little"), header] + [os.urandom(_BLOCK)] * blocks
    return [_write_file(bucket, f"{place}/{name}", pieces) for name, pieces in contents.items()]


def _write_file(bucket: Path, key: str, pieces: Iterable[bytes]) -> dict:
    digest = hashlib.sha256()
    with (bucket / key).open("wb") as file:
        for piece in pieces:
            digest.update(piece)
            file.write(piece)
    status = (bucket / key).stat()
    return {
        "key": key,
        "size": status.st_size,
        "sha256": digest.hexdigest(),
        "etag": f"{int(status.st_mtime):x}-{status.st_size:x}",
    }  # as nginx says it
