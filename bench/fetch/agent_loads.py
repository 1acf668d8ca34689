"""The dynamod rows of bench/fetch: an agent loads the adapters, as it does for the operator."""

import json
import subprocess
import time
import urllib.request
from dataclasses import dataclass
from pathlib import Path

from harness.ports import free_port

CONCURRENT_LOADS = 16  # the operator's limit for one worker
STARTUP_SECONDS = 60


@dataclass
class AgentLoads:
    """An agent with the mock engine, which fetches, verifies, caches and journals like any other."""

    program: Path
    uris: list[str]
    port: int = 0

    def command(self) -> list[str]:
        self.port = free_port()
        address = ["--host=127.0.0.1", f"--port={self.port}"]
        return [str(self.program), "agent", "--engine=mock", "--cache-dir=cache", *address]

    def load_all(self) -> float:
        """Returns the seconds from the first request to the last answer. Raises if a load fails."""
        bodies = (json.dumps({"lora_name": f"a{i}", "source": {"uri": uri}}) for i, uri in enumerate(self.uris))
        url = f"http://127.0.0.1:{self.port}/v1/loras"
        requests = "next\n".join(f"url = {url}\njson = {json.dumps(body)}\nfail-with-body\n" for body in bodies)
        curl = ["curl", "-sS", "--fail-early", "--parallel", "--parallel-max", str(CONCURRENT_LOADS), "--config", "-"]
        self._wait_until_healthy()
        started = time.monotonic()
        done = subprocess.run(curl, input=requests, text=True, capture_output=True)
        seconds = time.monotonic() - started
        if done.returncode != 0:
            raise SystemExit(f"a load failed: {done.stderr[-500:]}{done.stdout[-1500:]}")
        return seconds

    def _wait_until_healthy(self) -> None:
        deadline = time.monotonic() + STARTUP_SECONDS
        while time.monotonic() < deadline:
            try:
                urllib.request.urlopen(f"http://127.0.0.1:{self.port}/health").close()
                return
            except OSError:
                time.sleep(0.05)
        raise SystemExit(f"the agent was not healthy after {STARTUP_SECONDS} s")
