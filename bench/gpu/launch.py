"""The command and variables of an engine: read from the process that `dynamod serve` has started, and then edited."""

import os
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path

# `serve` passes its variables on, so this one tells its engine from any other on the machine.
MARK = "BENCH_GPU_SERVER"


@dataclass(frozen=True)
class Launch:
    command: tuple[str, ...]  # These are the words before the first flag, such as `python vllm serve MODEL`.
    flags: tuple[tuple[str, ...], ...]  # Each has a name and then its values.
    variables: dict[str, str]
    directory: Path

    def words(self) -> list[str]:
        return [*self.command, *(word for flag in self.flags for word in flag)]

    def value(self, name: str, default: str = "") -> str:
        """The last of a repeated flag counts, as in vLLM."""
        return next((flag[1] for flag in reversed(self.flags) if flag[0] == name and len(flag) > 1), default)

    def batch_slots(self) -> int:
        """Returns 0 if the engine has no LoRA."""
        return int(self.value("--max-loras", "1")) if ("--enable-lora",) in self.flags else 0

    def host_slots(self) -> int:
        return int(self.value("--max-cpu-loras", str(self.batch_slots())))

    def base_model(self) -> str:
        return self.value("--served-model-name", self.command[-1])

    def with_flag(self, name: str, *values: object) -> "Launch":
        return replace(self, flags=(*self.without_flag(name).flags, (name, *map(str, values))))

    def without_flag(self, name: str) -> "Launch":
        return replace(self, flags=tuple(flag for flag in self.flags if flag[0] != name))

    def without_lora(self) -> "Launch":
        flags = tuple(flag for flag in self.flags if "lora" not in flag[0])
        variables = {name: value for name, value in self.variables.items() if not name.startswith("VLLM_LORA_")}
        return replace(self, flags=flags, variables=variables)

    def added_variables(self) -> list[str]:
        """Returns vLLM's variables that this process lacks. The others may hold the user's secrets."""
        added = self.variables.items() - os.environ.items()
        return sorted(f"{name}={value}" for name, value in added if name.startswith("VLLM_") and "KEY" not in name)


def parse(words: list[str], variables: dict[str, str], directory: Path) -> Launch:
    """`words` must have the word `serve`, followed by the model."""
    first = words.index("serve") + 2
    flags: list[tuple[str, ...]] = []
    for word in words[first:]:
        if word.startswith("--"):
            name, has_value, value = word.partition("=")
            if "." not in name:  # After a dot comes a key of a JSON value, whose underscores matter.
                name = name.replace("_", "-")
            flags.append((name, value) if has_value else (name,))
        elif flags and not (word.startswith("-") and word[1:2].isalpha()):
            flags[-1] += (word,)
        else:
            flags.append((word,))
    return Launch(tuple(words[:first]), tuple(flags), variables, directory)


def find(mark: str) -> Launch | None:
    """Returns the engine whose variable MARK has this value, once the scripts before it have handed over to Python."""
    for process in sorted(Path("/proc").glob("[0-9]*"), key=lambda path: int(path.name)):
        with suppress(OSError):
            words = _strings(process / "cmdline")
            if "serve" not in words or "--enable-lora" not in words or "python" not in Path(words[0]).name:
                continue
            variables = dict(entry.split("=", 1) for entry in _strings(process / "environ") if "=" in entry)
            if variables.pop(MARK, None) == mark:
                words = [word.replace("/proc/self/", f"{process}/") for word in words]
                return parse(words, variables, (process / "cwd").readlink())
    return None


def _strings(path: Path) -> list[str]:
    return os.fsdecode(path.read_bytes()).removesuffix("\0").split("\0")
