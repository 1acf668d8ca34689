"""Which classes of vLLM's model registry support LoRA, read from the source: importing them all takes minutes."""

import ast
import re
from functools import cache
from pathlib import Path

# Draft models and the generic classes of the Transformers backend are never an adapter's base model.
OTHER_TABLES = ("_SPECULATIVE_DECODING_MODELS", "_TRANSFORMERS_BACKEND_MODELS")


def registered_classes(package: Path) -> dict[str, tuple[str, str]]:
    """The module and the class for each name that a config.json can give in `architectures`."""
    classes = {}
    for statement in ast.parse((package / "model_executor/models/registry.py").read_text()).body:
        name = getattr(statement.targets[0], "id", "") if isinstance(statement, ast.Assign) else ""
        if not name.endswith("_MODELS") or name in OTHER_TABLES or not isinstance(statement.value, ast.Dict):
            continue
        for key, value in zip(statement.value.keys, statement.value.values, strict=True):
            if key is not None and isinstance(value, ast.Tuple):
                module, own = ast.literal_eval(value)
                classes[key.value] = (
                    module if module.startswith("vllm.") else f"vllm.model_executor.models.{module}",
                    own,
                )
    return classes


@cache
def outline(package: Path, module: str) -> dict[str, bool | list[tuple[str, str]]]:
    """For each name in the module: its declared support, or the classes that it inherits from or stands for."""
    path = package.parent / module.replace(".", "/")
    file = path / "__init__.py" if path.is_dir() else path.with_suffix(".py")
    text = "\n" + re.sub(r"#.*", "", file.read_text()) if file.exists() else ""
    parent = module if path.is_dir() else module.rpartition(".")[0]
    names = {}
    for dots, source, imported in re.findall(r"\n {0,8}from (\.*)([\w.]*) import (\([^)]*\)|.*)", text):
        origin = ".".join(filter(None, [parent.rsplit(".", len(dots) - 1)[0] if dots else "", source]))
        for name, alias in re.findall(r"(\w+)(?: as (\w+))?", imported):
            names.setdefault(alias or name, []).append((origin, name))
    for name, other in re.findall(r"\n(\w+) = (?:\w+\()?\s*(\w+)", text):
        names[name] = [(module, other)]
    for body in text.split("\nclass ")[1:]:
        name, bases = re.match(r"(\w+)(\([^)]*\))?", body).groups("")
        declared = re.search(r"\n    supports_lora\b.*= (True|False)", body)
        names[name] = declared[1] == "True" if declared else [(module, base) for base in re.findall(r"\w+", bases)]
    return names


def supports_lora(package: Path, module: str, name: str) -> bool:
    found = outline(package, module).get(name, False)
    if isinstance(found, bool):
        return found
    return any(supports_lora(package, *other) for other in found if other != (module, name))


def lora_support(package: Path) -> dict[str, bool]:
    return {name: supports_lora(package, *place) for name, place in registered_classes(package).items()}
