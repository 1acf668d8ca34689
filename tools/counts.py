"""Counts passed, failed and skipped tests from what the test runners print."""

import re
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

_COUNT = r"\d+ (?:passed|failed|skipped|errors?|xfailed|xpassed|deselected|warnings?)"
# The last line of pytest, with or without -q, and of our own runners.
_SUMMARY = re.compile(rf"^(?:=+ )?({_COUNT}(?:, {_COUNT})*)(?: in [\d.]+s.*)?$", re.MULTILINE)


@dataclass(frozen=True)
class Counts:
    passed: int = 0
    failed: int = 0
    skipped: int = 0

    def __add__(self, other: Counts) -> Counts:
        return Counts(self.passed + other.passed, self.failed + other.failed, self.skipped + other.skipped)

    def __str__(self) -> str:
        return f"{self.passed} passed, {self.failed} failed, {self.skipped} skipped"

    def with_failure(self) -> Counts:
        """Returns counts with at least one failure, for a run that failed outside any test."""
        return Counts(self.passed, max(self.failed, 1), self.skipped)


def from_summary(output: str) -> Counts:
    """Reads the last summary line of `output`. Errors count as failed, and expected failures as skipped."""
    summaries = _SUMMARY.findall(output)
    numbers = {word: int(number) for number, word in re.findall(r"(\d+) (\w+)", summaries[-1] if summaries else "")}

    def total(*words: str) -> int:
        return sum(numbers.get(word, 0) for word in words)

    return Counts(total("passed", "xpassed"), total("failed", "error", "errors"), total("skipped", "xfailed"))


def from_ctest_report(report: Path) -> Counts:
    """Reads the file of `ctest --output-junit`. An entry counts with its cases if it prints them, else as one test."""
    total = Counts()
    for entry in ElementTree.parse(report).iter("testcase"):
        output = entry.findtext("system-out", "")
        cases = _from_googletest(output) if "[  PASSED  ]" in output else from_summary(output)
        skipped = entry.find("skipped")
        # ctest also writes <skipped> for a program that it could not start.
        if entry.get("status") == "disabled" or (
            skipped is not None and skipped.get("message", "").startswith("SKIP_")
        ):
            total += Counts(skipped=1)
        elif entry.get("status") != "run":
            total += cases.with_failure()
        else:
            total += cases if cases != Counts() else Counts(passed=1)
    return total


def _from_googletest(output: str) -> Counts:
    def number(pattern: str) -> int:
        found = re.findall(pattern, output, re.MULTILINE)
        return int(found[-1]) if found else 0

    passed, failed, skipped = (number(rf"^\[ +{word} +\] (\d+) tests?\b") for word in ("PASSED", "FAILED", "SKIPPED"))
    return Counts(passed, failed, skipped + number(r"YOU HAVE (\d+) DISABLED TEST"))
