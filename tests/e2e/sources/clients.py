"""dynamod and the official clients, run with the same settings against the same recording server."""

import json
import subprocess
from dataclasses import dataclass, field
from pathlib import Path

from harness import environments
from harness.metadata import NO_METADATA
from harness.paths import DYNAMOD
from stores import Request, Stores

HERE = Path(__file__).resolve().parent


def official_python() -> Path:
    return environments.ensure_environment("official-clients", HERE / "requirements.txt") / "bin" / "python"


def signing_tools() -> Path:
    return environments.ensure_environment("model-signing", HERE / "signing-requirements.txt") / "bin"


class OfficialClient:
    """The process of official_client.py."""

    def __init__(self):
        command = [official_python(), HERE / "official_client.py"]
        self._process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env={"HOME": "/nonexistent"}
        )

    def call(self, name: str, environment: dict, *arguments) -> dict:
        """{"result": ...} or {"error": ...}"""
        request = {"call": name, "arguments": arguments, "environment": environment}
        print(json.dumps(request), file=self._process.stdin, flush=True)
        return json.loads(self._process.stdout.readline())

    def close(self) -> None:
        self._process.kill()
        self._process.communicate()


@dataclass
class Settings:
    """{home} is the home directory, {url} the recording server, and {ca} its CA. None unsets a variable."""

    variables: dict[str, str | None] = field(default_factory=dict)
    files: dict[str, str] = field(default_factory=dict)  # by path in the home directory


@dataclass
class Outcome:
    requests: list[Request]
    error: str  # "" on success
    result: dict | None = None
    log: str = ""


class Comparison:
    def __init__(self, stores: Stores, official: OfficialClient, home: Path):
        self.stores, self.official, self.home = stores, official, home
        self.environment: dict[str, str] = {}

    def configure(self, settings: Settings) -> None:
        def fill(text: str) -> str:
            places = {"{home}": self.home, "{url}": self.stores.url, "{ca}": self.stores.authority.certificate}
            for mark, place in places.items():
                text = text.replace(mark, str(place))
            return text

        variables = {
            "HOME": "{home}",
            "PATH": "/usr/bin:/bin",
            "http_proxy": "{url}",
            "https_proxy": "{url}",
            "no_proxy": "127.0.0.1",
            **NO_METADATA,
        } | settings.variables
        self.environment = {name: fill(value) for name, value in variables.items() if value is not None}
        for name, text in settings.files.items():
            (self.home / name).parent.mkdir(parents=True, exist_ok=True)
            (self.home / name).write_bytes(fill(text).encode())

    def theirs(self, call: str, *arguments) -> Outcome:
        self.stores.requests = []
        answer = self.official.call(call, self.environment, *arguments)
        return Outcome(self.stores.requests, answer.get("error", ""), answer.get("result"))

    def ours(self, uri: str) -> Outcome:
        self.stores.requests = []
        command = [DYNAMOD, "check", uri, "-o", "json", "--cache-dir", self.home / "adapters"]
        ran = subprocess.run(command, capture_output=True, text=True, env=self.environment, timeout=120, check=False)
        assert ran.stdout, ran.stderr
        report = json.loads(ran.stdout)
        return Outcome(
            self.stores.requests, "" if report["ok"] else report["problems"][0]["message"], report, ran.stderr
        )
