"""A graph whose workers are idle, with declared models and those of a folder, for the stored state of releases."""

import json
from pathlib import Path
from typing import Any

import stored_fleet
from harness.folder_fleet import FOLDER, Files, adapter_files
from harness.up import lora
from stored_state import BASE_MODEL, kubectl

USED, UNUSED = "acme/used", "acme/unused"
USED_AT = "dynamod.dev/used-at"
# The agents warn of this adapter, because the engine ignores its initialisation.
PISSA = {"init_lora_weights": "pissa"}


def adapters() -> dict[str, Files]:
    """Returns the content of the bucket `loras`."""
    files = {path: adapter_files(number) for number, path in enumerate(("kept", "trial", USED, UNUSED))}
    for path in ("kept", "trial"):
        config = json.loads(files[path]["adapter_config.json"]) | PISSA
        files[path]["adapter_config.json"] = json.dumps(config).encode()
    return files


def graph() -> dict[str, Any]:
    annotations = {
        "dynamod.dev/gateway": "true",
        "dynamod.dev/gateway-replicas": "1",
        "dynamod.dev/gateway-args": f"{FOLDER} --drain-delay=0s",
    }
    return {
        "apiVersion": "nvidia.com/v1beta1",
        "kind": "DynamoGraphDeployment",
        "metadata": {"name": "sleepy", "annotations": annotations},
        "spec": {"components": [stored_fleet.mock_worker()]},
    }


def model(name: str, **spec: object) -> dict[str, Any]:
    return lora(name, BASE_MODEL, f"s3://loras/{name}", **spec)


def models(data: Path) -> dict[str, list[dict[str, Any]]]:
    """Returns the objects that have each model name."""
    found: dict[str, list[dict[str, Any]]] = {}
    for item in json.loads(kubectl(data, "get", "dynamomodels", "--output=json"))["items"]:
        found.setdefault(item["spec"]["modelName"], []).append(item)
    return found


def statuses(data: Path) -> dict[str, Any]:
    """Returns what only the status knows of each model while no worker runs."""
    found = {}
    for name, (item, *_) in models(data).items():
        status = item.get("status", {})
        ready = [[one["status"], one["reason"]] for one in status.get("conditions", []) if one["type"] == "Ready"]
        canary = status.get("canary", {}).get("adapter")
        found[name] = {"ready": ready, "adapter": status.get("adapter"), "canary": canary}
    return found


def is_idle(data: Path) -> bool:
    reason = kubectl(data, "get", "dgd/sleepy", '--output=jsonpath={.status.conditions[?(@.type=="Idle")].reason}')
    return reason == "Idle" and not stored_fleet.pods(data, "worker")
