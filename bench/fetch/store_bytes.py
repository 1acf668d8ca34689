"""The part of bench/fetch that counts what the store sends for one adapter on many workers."""

import tempfile
from pathlib import Path

from fetch_site import BUCKET, Site
from harness.copying_fleet import CopyingFleet

WORKERS = 8
BURSTS = 4  # the first causes only one load
ADAPTER_BYTES = 32 << 20


def report_store_bytes(folder: Path) -> None:
    """The operator loads an All model. A burst of requests makes the gateway load an OnDemand model on several."""
    site = Site(folder / "shared", ADAPTER_BYTES, 0)
    site.write()
    with (
        tempfile.TemporaryDirectory() as directory,
        CopyingFleet(Path(directory), site.folder / BUCKET / "one", WORKERS) as fleet,
    ):
        print(f"\n| {fleet.store.size / 1e6:.0f} MB on {WORKERS} workers | loaded on | from the store | of its size |")
        print("|---|---:|---:|---:|")
        for policy in ("All", "OnDemand"):
            fleet.store.sent.clear()
            fleet.declare(policy.lower(), policy)
            loaded = WORKERS if policy == "All" else 0
            while not loaded:  # until the gateway knows the model
                loaded = len({worker for _ in range(BURSTS) for worker in fleet.burst(policy.lower())})
            sent = sum(fleet.store.sent)
            print(f"| {policy} | {loaded} | {sent / 1e6:.0f} MB | {sent / fleet.store.size:.2f} x |", flush=True)
