"""Times an engine's steps, prefills, swaps and loads from outside, by the arrival of tokens. All results are in ms."""

import asyncio
import itertools
from collections.abc import Sequence
from statistics import median

from client import Client, RequestError, Stream, background, clock

# Each pair has a batch size and the number of different adapters in it. With none, the base model answers.
BATCHES = ((1, 0), (1, 1), (8, 8), (32, 0), (32, 1), (32, 8), (32, 32), (128, 0), (128, 1), (128, 32), (128, 100))
STEP_TOKENS = 48
PREFILL_TOKENS = 2000
ROUNDS = 5
# The stream that watches for a pause gets this many tokens before and after it, and is then cancelled.
BYSTANDER_TOKENS, BYSTANDER_TOKENS_MAX = 8, 4000


async def step(client: Client, models: Sequence[str], batch: int) -> float:
    """The first half of each answer does not count, because other requests are still joining the batch then."""
    await client.touch(models)
    chosen = itertools.islice(itertools.cycle(models), batch)
    streams = await asyncio.gather(*(client.ask(model, 16, STEP_TOKENS) for model in chosen))
    halves = [stream.times[(len(stream.times) - 1) // 2 :] for stream in streams]
    return 1000 * median((times[-1] - times[0]) / max(len(times) - 1, 1) for times in halves)


async def prefill(client: Client, model: str) -> float:
    return 1000 * median([await client.first_token(model, PREFILL_TOKENS) for _ in range(ROUNDS)])


async def swap(client: Client, adapters: Sequence[str], batch_slots: int) -> float:
    """Returns how much later a first token comes if the adapter is only in a host slot.

    It needs more adapters than batch slots, and they must all fit into the host slots.
    """
    others, swapped = adapters[:batch_slots], adapters[batch_slots : batch_slots + ROUNDS]
    await client.touch(swapped)
    await client.touch(others)
    return 1000 * median([await client.first_token(name) - await client.first_token(name) for name in swapped])


async def load(client: Client, adapters: Sequence[str]) -> float:
    """Times bare vLLM's call that loads an adapter, on an idle engine."""
    times = []
    for name in adapters:
        start = clock()
        await client.load(name)
        times.append(clock() - start)
    return 1000 * median(times)


async def cold_start(client: Client, bystander: str, adapters: Sequence[str]) -> tuple[float, float]:
    """Asks for adapters that the engine does not have, one at a time, while another adapter streams an answer.

    Returns the time until their first token, and the pause: how far the stream's longest gap exceeds its usual one.
    """
    firsts, pauses = [], []
    for name in adapters:
        stream = client.stream(bystander, client.prompt(8), BYSTANDER_TOKENS_MAX)
        async with background() as tasks:
            tasks.append(asyncio.create_task(client.run(stream)))
            await _more_tokens(stream, tasks[0])
            seen = len(stream.times)
            firsts.append(await client.first_token(name))
            await _more_tokens(stream, tasks[0])
        gaps = [later - earlier for earlier, later in itertools.pairwise(stream.times)]
        if len(gaps) < seen:
            raise RequestError("the stream that watches for a pause ended too early")
        pauses.append(max(gaps[seen - 1 :]) - median(gaps))
    return 1000 * median(firsts), 1000 * median(pauses)


async def _more_tokens(stream: Stream, task: asyncio.Task[None]) -> None:
    wanted = len(stream.times) + BYSTANDER_TOKENS
    while len(stream.times) < wanted and not task.done():
        await asyncio.sleep(0.005)
    if stream.error:
        raise RequestError(stream.error)
