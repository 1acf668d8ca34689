"""What nvidia-smi reports. Every function also works on a machine without a GPU."""

import subprocess


def description() -> str:
    cards = _query("name,memory.total,driver_version")
    return "{}, {} MiB, driver {}".format(*cards[0].split(", ")) if cards else "no GPU"


def used_mib() -> int | None:
    """Returns the sum over all GPUs, or None if it is not known."""
    values = [int(value) for value in _query("memory.used") if value.isdigit()]
    return sum(values) if values else None


def _query(fields: str) -> list[str]:
    command = ["nvidia-smi", f"--query-gpu={fields}", "--format=csv,noheader,nounits"]
    try:
        return subprocess.run(command, capture_output=True, text=True, check=True, timeout=30).stdout.splitlines()
    except (OSError, subprocess.SubprocessError):
        return []
