"""Ports for the servers that tests and benchmarks start."""

import os
import socket

# Below the kernel's ephemeral range, so that no outgoing connection takes the port before its server binds it, and below
# 32768, because Dynamo stores its port in a signed 16-bit integer.
_FIRST, _COUNT = 10_000, 20_000
_next = os.getpid() * 97  # concurrent test runs start far apart


def free_port() -> int:
    """Returns a loopback port that is not in use. Successive calls return different ports."""
    global _next
    for _ in range(_COUNT):
        _next += 1
        port = _FIRST + _next % _COUNT
        with socket.socket() as probe:
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                continue
        return port
    raise RuntimeError("no port is free")
