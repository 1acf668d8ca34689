"""Renews the cells of the reference's tables whose facts are in the code.

Each function takes the text of a page, and returns it with those cells rewritten. The other cells are kept.
"""

import re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
UNITS = {"": 1, " s": 1, " minutes": 60, " hour": 3600, " bytes": 1, " KiB": 2**10, " MiB": 2**20}
QUANTITY = rf"\d(?:[\d,]*\d)?({'|'.join(sorted(UNITS, reverse=True))})"

# The start of a row of limits.md, and the constant that gives the first number of its limit.
LIMITS = {
    "the name in `model`": "kModelNameBytesMax",
    "requests that wait at one worker": "kQueuedRequestsMax",
    "requests of a base model that wait": "kQueuedRequestsMax",
    "`background` responses": "kBackgroundResponsesMax",
    "attempts after an engine's error": "kBrokenAttemptsMax",
    "the adapter gate's wait": "kGateLimit",
    "`source.within`": "kPrefixesMax",
    "`adapter_config.json`": "kConfigSizeMax",
    "the source policy": "kSourcePolicyBytesMax",
    "the keys file": "kKeysFileBytesMax",
    "publishing calls": "kCallsPerSecondMax",
    "adapters that `serve` finds": "kAdaptersMax",
}


def source_of(*directories: str) -> str:
    """Returns the product's C++ in these directories of src, without its tests."""
    paths = sorted(path for name in directories for path in (ROOT / "src" / name).rglob("*"))
    product = (path for path in paths if path.suffix in (".h", ".cc") and not path.stem.endswith(("_test", "_fixture")))
    return "\n".join(path.read_text() for path in product)


def metrics_in(source: str) -> dict[str, tuple[str, str]]:
    """Returns the type and the help text of each metric that `source` defines."""
    name, help_text = r'"(dynamo(?:d|_operator)_[a-z_]+)"', r'((?:\s*"[^"]*")+)'
    found = re.findall(rf"\.(counter|gauge|histogram)\(\s*{name},{help_text}", source)
    found += [(kind, *rest) for *rest, kind in re.findall(rf"\bset\({name},{help_text}()", source)]
    typed = re.findall(rf"{name},\s*MetricType::(\w+),{help_text}", source)
    found += [(kind, metric, text) for metric, kind, text in typed]
    by_variable = re.findall(rf"\b(gauge) = {name};(?s:.*?)\.gauge\(\s*gauge,{help_text}", source)
    # The gateway's `set` takes only gauges.
    return {metric: (kind.lower() or "gauge", sentence(text)) for kind, metric, text in found + by_variable}


def sentence(literals: str) -> str:
    text = "".join(re.findall(r'"([^"]*)"', literals)).removesuffix(".")
    return text[0].upper() + re.sub(r"--[a-z-]+", r"`\g<0>`", text[1:]) + "."


def metrics(page: str) -> str:
    """A metric keeps its place, its labels and what follows `<br>`. A new one follows its alphabetical predecessor."""
    in_code = metrics_in(source_of(""))
    row = r"^\| `(dynamo\w+)` \| \w* \|(.*?)\|.*?(<br>.*?)? \|\n"
    listed = [name for name, _, _ in re.findall(row, page, re.M)]
    for name in sorted(in_code.keys() - set(listed)):
        before = max((other for other in listed if other < name), default=listed[0])
        page = re.sub(rf"^\| `{before}` .*\n", rf"\g<0>| `{name}` |  | | |\n", page, flags=re.M)

    def renew(match: re.Match[str]) -> str:
        name, labels, note = match.groups("")
        return f"| `{name}` | {in_code[name][0]} |{labels}| {in_code[name][1]}{note} |\n" if name in in_code else ""

    return re.sub(row, renew, page, flags=re.M)


def error_statuses() -> dict[str, set[str]]:
    """Returns the statuses of the gateway's errors, by their codes. ApiError's default status is 400."""
    statuses: dict[str, set[str]] = {}
    pattern = r'(?:\b([45]\d\d),\s+(?:\.code = )?|\.code = )"([a-z_]+)"'
    for status, code in re.findall(pattern, source_of("gateway", "protocol/inference")):
        statuses.setdefault(code, set()).add(status or "400")
    return statuses


def errors(page: str) -> str:
    """A row keeps its status if one of its codes is computed, such as an endpoint's reason."""
    statuses = error_statuses()

    def renew(match: re.Match[str]) -> str:
        codes = re.findall(r"\w+", match[1])
        if not statuses.keys() >= set(codes):
            return match[0]
        return f"| {', '.join(sorted({status for code in codes for status in statuses[code]}))} | {match[1]} |"

    return re.sub(r"^\| \d{3}[\d, ]* \| ([`\w, ]+) \|", renew, page, flags=re.M)


def constant(source: str, name: str) -> int:
    """Evaluates a constant that is a number, a shifted number or a number of minutes."""
    (value,) = re.findall(rf"constexpr \S+ {name} = (.*?);", source)
    number, *shift = (int(text) for text in re.findall(r"\b\d+", value.replace("'", "")))
    return (number << sum(shift)) * (60 if "minutes" in value else 1)


def with_limit(page: str, row_start: str, value: int) -> str:
    """Replaces the first number of a row's limit, and keeps its unit."""
    pattern = rf"^({row_start}[^|\n]*\| ){QUANTITY}"
    page, count = re.subn(pattern, lambda row: f"{row[1]}{value / UNITS[row[2]]:,g}{row[2]}", page, flags=re.M)
    assert count == 1, f"limits.md must have one row that matches {row_start}"
    return page


def limits(page: str) -> str:
    source = source_of("")
    for start, name in LIMITS.items():
        page = with_limit(page, r"\| " + re.escape(start), constant(source, name))
    flags = (ROOT / "docs/reference/cli.md").read_text()
    for flag, number in re.findall(r"^\| `(--[\w-]+) VALUE`.*\(default: (\d+)s?;", flags, re.M):
        start = rf"\| (?=[^|\n]*\| [\d,]+ ?\w* (?:\| |\()`{flag}`)"
        if re.search("^" + start, page, re.M):
            page = with_limit(page, start, int(number) * (2**20 if flag.endswith("-mib") else 1))
    return page


def pinned(package: str, runtime: str = "vllm-cuda") -> str:
    pins = (ROOT / f"src/local/runtimes/pins/{runtime}.txt").read_text()
    return str(re.findall(rf"^{package}==(\S+)", pins, re.M)[0])


def with_versions(page: str, versions: dict[str, str]) -> str:
    """Replaces the version that follows each pattern."""
    for before, version in versions.items():
        page, count = re.subn(rf"({before})\d+(?:\.\d+)+", rf"\g<1>{version}", page)
        assert count > 0, f"no version follows {before}"
    return page


def engines(page: str) -> str:
    source = source_of("protocol/engines")
    vllm, sglang, _ = (".".join(version) for version in re.findall(r"\.newest = \{(\d+), (\d+)\}", source))
    oldest = ".".join(re.findall(r"kOldestCheckedVllm\{(\d+), (\d+)\}", source)[0])
    versions = {r"\| vLLM \|[^|]*\| ": oldest, r"\| vLLM \|.* to ": vllm, r"\| SGLang \|.* to ": sglang}
    return with_versions(
        page, {**versions, "`demo` installs ": pinned("vllm"), "on GPUs ": pinned("vllm", "vllm-serve")}
    )


def runtimes(page: str) -> str:
    versions = {r"\| `vllm` \| vLLM ": pinned("vllm"), r"\| `vllm-serve` \| vLLM ": pinned("vllm", "vllm-serve")}
    return with_versions(page, {**versions, r"\| `\w+` \|.*Dynamo ": pinned("ai-dynamo")})


PAGES = {
    "metrics.md": metrics,
    "gateway.md": errors,
    "limits.md": limits,
    "engines.md": engines,
    "machine.md": runtimes,
}
