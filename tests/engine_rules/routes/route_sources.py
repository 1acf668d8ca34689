"""Reads a release's routes and their request and response classes from its syntax trees, without importing it."""

import ast
import re
from collections.abc import Iterable
from functools import cache
from pathlib import Path
from typing import NamedTuple

import oracle
from oracle import Release

SALT = "cache_salt"


class Model(NamedTuple):
    module: str
    node: ast.ClassDef


def words_in(node: ast.AST) -> set[str]:
    """Its names, attributes and strings."""
    values = (getattr(child, key, None) for child in ast.walk(node) for key in ("id", "attr", "value"))
    return {value for value in values if isinstance(value, str)}


class Sources:
    def __init__(self, release: Release) -> None:
        package = oracle.source_of(release)
        if release.engine == "vllm":
            files = [*package.glob("entrypoints/**/*.py"), *package.glob("renderers/**/*.py")]
            files = [file for file in files if file != package / "entrypoints/api_server.py"]  # a demonstration
        else:
            files = [*package.glob("srt/entrypoints/**/*.py"), package / "srt/managers/io_struct.py"]
            files = [file for file in files if "bootstrap" not in file.name]  # servers on other ports
        self.package = package
        self.texts = {self.module_of(file): file.read_text() for file in sorted(files)}
        self.trees = {module: ast.parse(text) for module, text in self.texts.items()}
        self.models: dict[str, Model] = {}
        self.aliases: dict[str, ast.expr] = {}
        self.routes: dict[str, ast.AsyncFunctionDef | ast.FunctionDef] = {}
        for module, tree in self.trees.items():
            for node in tree.body:
                if isinstance(node, ast.ClassDef):
                    self.models.setdefault(node.name, Model(module, node))
                elif isinstance(node, ast.AnnAssign | ast.Assign) and node.value:
                    target = node.target if isinstance(node, ast.AnnAssign) else node.targets[0]
                    self.aliases[ast.unparse(target)] = node.value
            if re.search(r"@\w+\.(post|put|api_route|websocket)\(|add_api_route", self.texts[module]):
                self.add_routes(tree)

    def module_of(self, file: Path) -> str:
        return ".".join(file.relative_to(self.package.parent).with_suffix("").parts)

    def add_routes(self, tree: ast.Module) -> None:
        nodes = list(ast.walk(tree))
        functions = [node for node in nodes if isinstance(node, ast.AsyncFunctionDef | ast.FunctionDef)]
        for function in functions:
            for decorator in map(ast.unparse, function.decorator_list):
                if found := re.match(r"\w+\.(post|put|api_route|websocket)\(.*?'(/.*?)'", decorator):
                    self.routes[re.sub(r"{.*}", "{id}", found[2])] = function
        for call in (node for node in nodes if isinstance(node, ast.Call)):
            if getattr(call.func, "attr", "") == "add_api_route" and isinstance(call.args[0], ast.Constant):
                [self.routes[call.args[0].value]] = [one for one in functions if one.name in words_in(call.args[1])]

    def models_in(self, node: ast.AST) -> set[str]:
        """The classes that an annotation names, through unions and aliases."""
        found = set()
        for name in (child.id for child in ast.walk(node) if isinstance(child, ast.Name)):
            if name in self.models:
                found.add(name)
            elif name in self.aliases and name.endswith("Request"):
                found |= self.models_in(self.aliases[name])
        return found

    def lineage(self, name: str) -> list[Model]:
        model = self.models[name]
        bases = {base for node in model.node.bases for base in self.models_in(node)} - {name}
        return [model, *(ancestor for base in sorted(bases) for ancestor in self.lineage(base))]

    def fields(self, name: str) -> dict[str, ast.expr]:
        members = (node for model in self.lineage(name) for node in model.node.body)
        return {ast.unparse(node.target): node.annotation for node in members if isinstance(node, ast.AnnAssign)}

    def requests(self, path: str) -> set[str]:
        parameters = self.routes[path].args.args
        found = {name for one in parameters if one.annotation for name in self.models_in(one.annotation)}
        if found or path != "/invocations":
            return found
        # It chooses from a table of request classes and their handlers.
        tables = (self.trees[module] for module, text in self.texts.items() if "invocation_" in text.lower())
        rows = (node for tree in tables for node in ast.walk(tree) if isinstance(node, ast.Tuple))
        names = (cell for row in rows for cell in row.elts if getattr(cell, "id", "").endswith("Request"))
        return {name for cell in names for name in self.models_in(cell)}

    def modules_with(self, *words: str) -> list[str]:
        return [module for module, text in self.texts.items() if all(word in text for word in words)]

    def functions(self, modules: Iterable[str]) -> list[tuple[str, ast.AsyncFunctionDef | ast.FunctionDef]]:
        nodes = ((module, node) for module in modules for node in ast.walk(self.trees[module]))
        return [(module, node) for module, node in nodes if isinstance(node, ast.AsyncFunctionDef | ast.FunctionDef)]

    def passes_salt_on(self, request: str) -> bool:
        """Whether the class has the member, and code that handles the class reads it."""
        lineage = self.lineage(request)
        if "to_chat_completion_request" in {getattr(node, "name", "") for node in lineage[0].node.body}:
            return self.passes_salt_on("ChatCompletionRequest")  # it copies every member, known or not
        if SALT not in self.fields(request):
            return False
        if ".scor" in lineage[0].module:
            builders = self.functions(self.modules_with("get_score_prompt", SALT))
            return any({"get_score_prompt", SALT} <= words_in(node) for _, node in builders)
        if request == "GenerateReqInput":
            return f"{SALT}=obj.{SALT}" in (self.package / "srt/managers/tokenizer_manager.py").read_text()
        # All pooling requests share their handlers.
        readers = self.modules_with(SALT, "Pooling" if ".pooling." in lineage[0].module else request)
        handlers = (module for module in readers if not module.endswith(".protocol"))
        return any(SALT in words_in(node) for _, node in self.functions(handlers))


@cache
def sources_of(release: Release) -> Sources:
    return Sources(release)
