"""Runs in an engine's environment: converts requests, parses messages, and serialises responses."""

import importlib
import json
import sys
from pathlib import Path
from types import ModuleType
from typing import Any, get_args
from unittest.mock import MagicMock

from pydantic import BaseModel, create_model

# Each form adds up to 120 tokens of input, of which 30 are cached, 7 of output, and 300 seconds.
COUNTS = {
    **dict.fromkeys(["prompt_tokens", "input_tokens", "total_tokens", "prompt_eval_count"], 120),
    **dict.fromkeys(["completion_tokens", "output_tokens", "eval_count"], 7),
    **dict.fromkeys(["cached_tokens", "cache_read_input_tokens"], 30),
    "image_tokens": 20,
    "seconds": 300,
    "duration": 299.5,
}
HOLDERS = {"usage", "meta", "billed_units", "tokens", "prompt_tokens_details", "input_tokens_details"}


def find(name: str) -> Any:
    module, _, member = name.rpartition(".")
    return getattr(importlib.import_module(module), member)


class AbsentSdk(ModuleType):
    """vLLM's classes for Cohere's usage are its own, but their module also needs Cohere's optional SDK."""

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__"):
            raise AttributeError(name)
        return self if name == "types" else create_model(name)


def filled(model: type[BaseModel]) -> BaseModel:
    values: dict[str, Any] = {}
    for name, field in model.model_fields.items():
        types = get_args(field.annotation) or (field.annotation,)
        if name in COUNTS:
            values[name] = next((kind for kind in types if kind in (float, str)), int)(COUNTS[name])
        elif name in HOLDERS and issubclass(types[0], BaseModel):
            values[name] = filled(types[0])
        elif field.is_required():
            values[name] = None
    for part in {"cache_read_input_tokens", "image_tokens"} & values.keys():
        if "input_tokens" in values:
            values["input_tokens"] -= values[part]
    return model.model_construct(**values)


def to_chat(names: dict[str, str], path: str, body: dict[str, Any]) -> Any:
    request = find(names[path]).model_validate(body)
    if path == "/v1/chat/completions/batch":
        return request.to_chat_completion_request(request.messages[0])
    if path != "/v1/messages":
        return request
    serving = find(names["converter class"])
    converter = serving.__new__(serving)
    converter.openai_serving_chat = MagicMock()
    converter._merge_inline_system = False
    return getattr(converter, names["converter"])(request)


def parse(names: dict[str, str], message: Any) -> tuple[Any, str]:
    """What goes into the chat template, and the calls that would fetch media."""
    if "message parser" not in names:
        return message.model_dump(), ""
    tracker = MagicMock()
    parsed = find(names["message parser"])(message, tracker, "openai", False)
    return parsed, str(tracker.create_parser.return_value.method_calls)


def convert(names: dict[str, str], path: str, body: dict[str, Any]) -> dict[str, Any]:
    chat = to_chat(names, path, body)
    return {"salt": chat.cache_salt, "prompt": str([parse(names, message)[0] for message in chat.messages])}


def parts_with_uuid(names: dict[str, str]) -> list[dict[str, Any]]:
    if "message parser" not in names:
        return []
    results = []
    for kind in find(names["message parser"].rpartition(".")[0] + ".MM_PARSER_MAP"):
        member = "image_url" if kind == "input_image" else kind
        value = {"data": "", "format": "wav"} if kind == "input_audio" else "x"
        for part in [{"type": kind, member: value, "uuid": "chosen"}, {"type": "text", member: value, "uuid": 4711}]:
            try:
                calls = parse(names, {"role": "user", "content": [part]})[1]
            except Exception:  # noqa: BLE001 - the engine refuses the part
                calls = ""
            results.append({"part": part, "is key": f"'{part['uuid']}'" in calls})
    return results


if __name__ == "__main__":
    sys.modules["cohere"] = sys.modules["cohere.types"] = AbsentSdk("cohere")
    question = json.loads(Path(sys.argv[2]).read_text())
    answer = {
        "converted": [convert(question["names"], one["path"], one["request"]) for one in question["requests"]],
        "parts": parts_with_uuid(question["names"]),
        "responses": {name: filled(find(name)).model_dump_json(warnings=False) for name in question["responses"]},
    }
    Path(sys.argv[3]).write_text(json.dumps(answer))
