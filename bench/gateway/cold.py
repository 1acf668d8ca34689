"""The part of bench/gateway about a cold adapter: its first token from an object store, over the least that it needs."""

import hashlib
import http.client
import itertools
import json
import os
import statistics
import sys
import time
import urllib.request
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from functools import partial
from pathlib import Path

import paced_store
from benchlib.proxies import API_KEY, Site

STORE_PORT = 8002
STORE_URL = f"http://127.0.0.1:{STORE_PORT}"
WEIGHTS = "adapter_model.safetensors"
RANK, WIDTH, LAYERS, MODULES = 64, 4096, 48, ("q_proj", "v_proj")  # 101 MB of 16-bit weights
STREAMS = 16
SCRATCH_BYTES = 400_000_000
ENGINE_LOAD_MS = 106.4  # gpu_scheduler.h's load and swap
STORE_VARIABLES = {
    "AWS_ENDPOINT_URL": STORE_URL,
    "AWS_ALLOW_HTTP": "true",
    "AWS_REGION": "us-east-1",
    "AWS_ACCESS_KEY_ID": "bench",
    "AWS_SECRET_ACCESS_KEY": "bench",
}


def write_adapter(directory: Path) -> None:
    """The weights are random, so no two adapters have the same digest."""
    directory.mkdir(parents=True)
    config = {"peft_type": "LORA", "r": RANK, "lora_alpha": RANK, "target_modules": MODULES, "bias": "none"}
    (directory / "adapter_config.json").write_text(json.dumps(config))
    shapes, tensor_bytes = {"lora_A": [RANK, WIDTH], "lora_B": [WIDTH, RANK]}, 2 * RANK * WIDTH
    tensors = {
        f"base_model.model.model.layers.{layer}.self_attn.{module}.{matrix}.weight": {
            "dtype": "BF16",
            "shape": shapes[matrix],
            "data_offsets": [number * tensor_bytes, (number + 1) * tensor_bytes],
        }
        for number, (layer, module, matrix) in enumerate(itertools.product(range(LAYERS), MODULES, shapes))
    }
    header = json.dumps(tensors).encode()
    finite = os.urandom(tensor_bytes).translate(bytes(byte & 0xBF for byte in range(256)))
    (directory / WEIGHTS).write_bytes(len(header).to_bytes(8, "little") + header + finite * len(tensors))


def milliseconds(work: Callable[[], object]) -> float:
    began = time.monotonic()
    work()
    return 1000 * (time.monotonic() - began)


def ask_for_one_token(port: int, model: str) -> None:
    body = {"messages": [{"role": "user", "content": "Hello"}], "max_tokens": 1, "stream": True, "model": model}
    headers = {"Authorization": f"Bearer {API_KEY}", "Content-Type": "application/json"}
    with closing(http.client.HTTPConnection("127.0.0.1", port, timeout=120)) as connection:
        connection.request("POST", "/v1/chat/completions", json.dumps(body, separators=(",", ":")), headers)
        response = connection.getresponse()
        text = response.read().decode()
    if response.status != 200 or "[DONE]" not in text:
        raise SystemExit(f"{model}: status {response.status}: {text}")


def download(key: str, size: int) -> None:
    """Reads the file in equal ranges, all at once, and discards it."""

    def read_range(number: int) -> None:
        headers = {"Range": f"bytes={size * number // STREAMS}-{size * (number + 1) // STREAMS - 1}"}
        request = urllib.request.Request(f"{STORE_URL}/{paced_store.BUCKET}/{key}", headers=headers)
        buffer = bytearray(paced_store.CHUNK_BYTES)
        with urllib.request.urlopen(request, timeout=120) as response:
            while response.readinto(buffer):
                pass

    with ThreadPoolExecutor(STREAMS) as pool:
        list(pool.map(read_range, range(STREAMS)))


def write_and_remove(path: Path, size: int) -> None:
    with path.open("wb", buffering=0) as file:
        chunk = bytes(paced_store.CHUNK_BYTES)
        for _ in range(size // len(chunk)):
            file.write(chunk)
    path.unlink()


def measure(port: int, bucket: Path, model: str) -> dict[str, float]:
    """A host that takes a virtual machine's free memory away can need 2 ms for each MB that it gives back.

    The limit stores nothing and so pays none of that. Writing and removing a file first gets the memory back.
    """
    write_and_remove(bucket / "scratch", SCRATCH_BYTES)
    miss, hit = (milliseconds(partial(ask_for_one_token, port, model)) for _ in range(2))
    weights = (bucket / model / WEIGHTS).read_bytes()
    fetch = milliseconds(partial(download, f"{model}/{WEIGHTS}", len(weights)))
    digest = milliseconds(partial(hashlib.sha256, weights))
    limit = max(fetch, digest) + ENGINE_LOAD_MS + hit
    return {"first token": miss, "download": fetch, "SHA-256": digest, "hit": hit, "limit": limit}


def print_table(directory: Path, programs: Mapping[str, Path], rounds: int) -> None:
    """The programs take turns, and each round has a new adapter."""
    bucket, models = directory / "bucket", [f"adapters/m-{number}" for number in range(rounds)]
    for model in models:
        write_adapter(bucket / model)
    os.sync()
    with ExitStack() as sites:
        store = sites.enter_context(Site(directory / "store"))
        store.serve("store", STORE_URL, sys.executable, Path(paced_store.__file__).resolve(), bucket, str(STORE_PORT))
        ports = {}
        for number, (name, program) in enumerate(programs.items()):
            site = sites.enter_context(Site(directory / name, number, 1, program))
            site.variables |= STORE_VARIABLES
            site.start_engines(("--sparse",))
            ports[name] = site.start_dynamod(name, f"s3://{paced_store.BUCKET}/adapters", rounds).port
        results = [{name: measure(port, bucket, model) for name, port in ports.items()} for model in models]
    columns = list(results[0][next(iter(programs))])
    print(
        f"\n| a cold adapter of 101 MB | {' | '.join(columns)} | over the limit |\n" + "|---" * (len(columns) + 2) + "|"
    )
    for name in programs:
        rows = [result[name] for result in results]
        cells = (f"{statistics.median(row[column] for row in rows):,.0f} ms" for column in columns)
        ratios = [row["first token"] / row["limit"] for row in rows]
        spread = f"{statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"
        print(f"| {name} | {' | '.join(cells)} | {spread} |", flush=True)
