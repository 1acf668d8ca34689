"""An adapter whose weights are fetched in parts, and its store, for the stored state of releases."""

import json
import re
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from harness.copying_fleet import CountedStore
from harness.folder_fleet import WEIGHTS, Files
from harness.paths import DYNAMOD
from harness.publishing_fleet import HELLO

# The weights are just over 8 MiB, so they have four growing parts, where equal parts would be two.
_TENSOR_BYTES = 4 << 20
# The first two parts begin before this offset, and the stalling store sends only those.
STALL_OFFSET = 2 << 20
NOTES = "1100"


def files() -> Files:
    """The recorded download is resumed only for exactly this content. It compresses well, and has no zero byte."""
    header = {}
    for number, (half, shape) in enumerate((("A", [1, _TENSOR_BYTES // 2]), ("B", [_TENSOR_BYTES // 2, 1]))):
        offsets = [number * _TENSOR_BYTES, (number + 1) * _TENSOR_BYTES]
        name = f"base_model.model.model.layers.0.mlp.up_proj.lora_{half}.weight"
        header[name] = {"dtype": "BF16", "shape": shape, "data_offsets": offsets}
    text = json.dumps(header).encode()
    return {
        "adapter_config.json": b'{"r": 1, "lora_alpha": 1, "target_modules": ["up_proj"]}',
        WEIGHTS: len(text).to_bytes(8, "little") + text + b"\x3c" * (2 * _TENSOR_BYTES),
    }


@contextmanager
def store(*, is_stalling: bool = False) -> Iterator[CountedStore]:
    ended = threading.Event()
    with CountedStore(HELLO) as server:

        class Stalling(server.RequestHandlerClass):
            def do_GET(self) -> None:
                if int(re.search(r"\d+", self.headers.get("Range", "0"))[0]) < STALL_OFFSET:
                    super().do_GET()
                else:
                    self.close_connection = ended.wait()

        if is_stalling:
            server.RequestHandlerClass = Stalling
        server.serve_files(files())
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server
        finally:
            ended.set()
            server.shutdown()


def command(cache: Path) -> list[str | Path]:
    return [DYNAMOD, "cache", "add", "s3://loras/large", f"--cache-dir={cache}"]


def notes(cache: Path) -> str:
    """Returns a letter for each part of the weights, which is 1 if the part has arrived."""
    return "".join(path.read_text() for path in cache.glob(f"partial/*/{WEIGHTS}.parts"))
