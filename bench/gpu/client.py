"""A client of OpenAI's completions, which notes when each token arrives. Each request has its own connection."""

import asyncio
import json
import math
import random
import time
from collections.abc import AsyncIterator, Callable, Iterable, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

clock = time.perf_counter
Address = tuple[str, int] | Path  # A path is a Unix socket.
COMPLETIONS = "/v1/completions"
# This is longer than an engine's start, for which a request may have to wait.
REQUEST_SECONDS_MAX = 900
# More loads at once would only wait for each other, and dynamod ends that wait after 30 s.
LOADS_AT_ONCE = 16


class RequestError(Exception):
    pass


@dataclass
class Stream:
    model: str
    body: bytes
    times: list[float] = field(default_factory=list)  # It has the arrival of each token.
    error: str = ""

    def first_token_since(self, start: float) -> float:
        return self.times[0] - start if self.times and not self.error else math.inf


class Client:
    def __init__(self, address: Address, vocabulary: int) -> None:
        self.address = address
        # Models have their special tokens at either end of the vocabulary.
        self._tokens = range(vocabulary // 100, vocabulary * 9 // 10)
        self._unique = random.Random(0)
        # Bare vLLM must be told of an adapter. One of these is loaded when it is first used, as dynamod does it.
        self.unloaded: dict[str, Path] = {}
        self._loads: dict[str, asyncio.Task[str]] = {}

    def prompt(self, length: int, draw: random.Random | None = None) -> list[int]:
        """Returns token IDs, so that lengths are exact with any tokenizer. Without `draw`, no prompt repeats."""
        return (draw or self._unique).choices(self._tokens, k=length)

    def stream(self, model: str, prompt: Sequence[int], tokens: int) -> Stream:
        return Stream(model, json.dumps(_completion(model, prompt, tokens) | {"stream": True}).encode())

    async def run(self, stream: Stream) -> None:
        """Sends the request. A failure does not raise, and is left in `stream.error`."""
        pending, is_complete = b"", False

        def receive(data: bytes) -> None:
            nonlocal pending, is_complete
            *events, pending = (pending + data).split(b"\n\n")
            for event in events:
                if b'"choices"' in event:
                    stream.times.append(clock())
                elif event == b"data: [DONE]":
                    is_complete = True
                elif not event.startswith(b":"):
                    raise RequestError(event[:300].decode(errors="replace"))

        try:
            await self.load(stream.model)
            await _exchange(self.address, COMPLETIONS, stream.body, receive)
            if not is_complete or not stream.times:
                raise RequestError("the stream ended early")
        except RequestError as error:
            stream.error = f"{stream.model}: {error}"

    async def ask(self, model: str, prompt_tokens: int = 8, tokens: int = 1) -> Stream:
        stream = self.stream(model, self.prompt(prompt_tokens), tokens)
        await self.run(stream)
        if stream.error:
            raise RequestError(stream.error)
        return stream

    async def first_token(self, model: str, prompt_tokens: int = 8) -> float:
        start = clock()
        return (await self.ask(model, prompt_tokens)).first_token_since(start)

    async def touch(self, models: Iterable[str]) -> None:
        """Asks each model for a token, roughly in the given order."""
        queue = iter(models)

        async def work() -> None:
            for model in queue:
                await self.ask(model)

        async with asyncio.TaskGroup() as group:
            for _ in range(LOADS_AT_ONCE):
                group.create_task(work())

    async def complete(self, model: str, prompt: Sequence[int], tokens: int, **fields: Any) -> Any:
        await self.load(model)
        return json.loads(await call(self.address, COMPLETIONS, _completion(model, prompt, tokens) | fields))

    async def load(self, model: str) -> None:
        if path := self.unloaded.pop(model, None):
            body = {"lora_name": model, "lora_path": str(path)}
            self._loads[model] = asyncio.create_task(call(self.address, "/v1/load_lora_adapter", body))
        if model in self._loads:
            await asyncio.shield(self._loads[model])  # Other requests need it even if this one is cancelled.


@asynccontextmanager
async def background() -> AsyncIterator[list[asyncio.Task[None]]]:
    """Cancels the tasks that were added to the list, which closes their connections."""
    tasks: list[asyncio.Task[None]] = []
    try:
        yield tasks
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


async def call(address: Address, path: str, body: dict[str, Any] | None = None) -> str:
    """Sends a POST, or without a body a GET. Raises RequestError unless the status is 200."""
    parts: list[bytes] = []
    await _exchange(address, path, json.dumps(body).encode() if body else b"", parts.append)
    return b"".join(parts).decode()


def _completion(model: str, prompt: Sequence[int], tokens: int) -> dict[str, Any]:
    return {"model": model, "prompt": prompt, "max_tokens": tokens, "ignore_eos": True, "temperature": 0}


async def _exchange(address: Address, path: str, body: bytes, receive: Callable[[bytes], None]) -> None:
    head = (
        f"{'POST' if body else 'GET'} {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
        f"Content-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n"
    )
    try:
        async with asyncio.timeout(REQUEST_SECONDS_MAX):
            reader, writer = await (
                asyncio.open_unix_connection(address)
                if isinstance(address, Path)
                else asyncio.open_connection(*address)
            )
            try:
                writer.write(head.encode() + body)
                await _read_response(reader, receive)
            finally:
                writer.close()
    except (OSError, EOFError, ValueError) as error:
        raise RequestError(f"{path}: {error!r}") from error


async def _read_response(reader: asyncio.StreamReader, receive: Callable[[bytes], None]) -> None:
    head = (await reader.readuntil(b"\r\n\r\n")).lower()
    status = int(head.split()[1])
    if status != 200:
        raise RequestError(f"status {status}: {(await reader.read(400)).decode(errors='replace')}")
    if b"transfer-encoding: chunked" in head:
        while size := int(await reader.readuntil(b"\r\n"), 16):
            receive((await reader.readexactly(size + 2))[:-2])
    elif length := head.partition(b"content-length:")[2]:
        receive(await reader.readexactly(int(length.split()[0])))
    else:
        while data := await reader.read(1 << 16):
            receive(data)
