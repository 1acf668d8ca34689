"""Finds a server's capacity: the highest rate at which 95 % of first tokens come within 500 ms."""

import asyncio
import itertools
import math
import random
from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass

import numpy

from benchlib import rate_search
from benchlib.rate_search import Probe
from client import Client, RequestError, Stream, background, clock
from servers import Server

# These are the requests of bench/gateway's part `capacity`.
LIMIT_SECONDS, PROMPT_TOKENS, ANSWER_TOKENS, SPREAD = 0.5, 500, 200, 0.8
LENGTH_OVER_MEAN_MAX = 12
# The search starts at these rates for these numbers of batch slots. They suit Llama 8B on an H100.
FIRST_RATES = {1: 0.7, 8: 5.0, 32: 20.0, 100: 35.0}
FIRST_RATE_WITHOUT_LORA = 55.0
# Triton compiles a kernel again for other sizes, and for sizes that 16 divides.
WARM_UP_PROMPTS = (1, 16, 33, 100, 128, 250, 512, 700, 1024, 1500, 3000, 4096)


@dataclass(frozen=True)
class Search:
    probes: int = 3
    probes_max: int = 6  # The further probes run only while all have passed or all have failed.
    settle_seconds: float = 6
    seconds: float = 10
    seed: int = 1


@dataclass(frozen=True)
class Outcome:
    rate: float
    late_share: float
    requests: int
    first_token_p50_ms: float | None  # It is None if that token had not come when the probe ended.
    first_token_p95_ms: float | None
    tokens_per_second: float
    send_delay_p99_ms: float
    errors: int
    first_error: str

    def describe(self) -> str:
        times = (self.first_token_p50_ms, self.first_token_p95_ms)
        p50, p95 = ("late" if time is None else f"{time:,.0f} ms" for time in times)
        errors = f"; {self.errors} errors, such as {self.first_error}" if self.errors else ""
        delay = f"; the client sent {self.send_delay_p99_ms:.0f} ms late" if self.send_delay_p99_ms > 10 else ""
        return (
            f"{self.rate:.1f} a second: {1 - self.late_share:.1%} of {self.requests} in time, p50 {p50}, p95 {p95}, "
            f"{self.tokens_per_second:,.0f} tokens a second{errors}{delay}"
        )


def first_rate(batch_slots: int) -> float:
    if batch_slots == 0:
        return FIRST_RATE_WITHOUT_LORA
    return float(numpy.interp(batch_slots, list(FIRST_RATES), list(FIRST_RATES.values())))


def next_rate(done: Sequence[Probe], first: float, guide: Sequence[Probe], search: Search) -> float | None:
    """Returns None when the search is over.

    `guide` has the probes of a contender that should be equal. The two rates that enclose its capacity come first.
    If they enclose this one too, the search ends, and the two estimates rest on the same requests.
    """
    passed, failed = rate_search.bracket(done)
    low, high = rate_search.bracket(guide)
    if len(done) >= (search.probes if passed and failed else search.probes_max):
        return None
    if low and high:
        if not done:
            return low.rate
        if passed and passed.rate == low.rate and (not failed or failed.rate == high.rate):
            return None if failed else high.rate
    return rate_search.next_rate(done, first)


async def warm_up(server: Server, models: Sequence[str]) -> None:
    """Loads the adapters, with the most popular last, and lets the engine compile its kernels."""
    client = server.client
    await client.touch(reversed(models))
    for length in WARM_UP_PROMPTS:
        await client.ask(models[0], length, tokens=2)
    batch = itertools.islice(itertools.cycle(models[: server.launch.batch_slots() or 1]), 3 * len(WARM_UP_PROMPTS))
    lengths = itertools.cycle(WARM_UP_PROMPTS)
    await asyncio.gather(*(client.ask(model, next(lengths), tokens=8) for model in batch))


async def search_capacity(
    server: Server, models: Sequence[str], search: Search, first: float, guide: Sequence[Probe]
) -> AsyncIterator[Outcome]:
    done: list[Probe] = []
    while rate := next_rate(done, first, guide, search):
        outcome = await probe(server.client, models, rate, search)
        if outcome.requests and outcome.errors >= outcome.requests and not outcome.tokens_per_second:
            raise RequestError(f"every request failed, such as {outcome.first_error}")
        done.append(Probe(rate, outcome.late_share))
        yield outcome
        await server.drain()


def plan(client: Client, models: Sequence[str], rate: float, search: Search) -> list[tuple[float, Stream]]:
    """Returns each request with the time at which it is due. The same seed and rate give the same requests.

    All rates have the same lengths and relative gaps, so that chance does not make a higher rate easier. Prompts and
    adapters differ between rates, because the engine has cached those of the last probe.
    """
    sizes, contents = random.Random(search.seed), random.Random(f"{search.seed} {rate}")
    popularity = list(itertools.accumulate(1 / rank for rank in range(1, len(models) + 1)))
    requests, due = [], 0.0
    while (due := due + sizes.expovariate(rate)) < search.settle_seconds + search.seconds + LIMIT_SECONDS:
        [model] = contents.choices(models, cum_weights=popularity)
        prompt = client.prompt(_length(sizes, PROMPT_TOKENS), contents)
        requests.append((due, client.stream(model, prompt, _length(sizes, ANSWER_TOKENS))))
    return requests


async def probe(client: Client, models: Sequence[str], rate: float, search: Search) -> Outcome:
    requests = plan(client, models, rate, search)
    began, delays = clock(), [0.0]
    opens, closes = began + search.settle_seconds, began + search.settle_seconds + search.seconds
    async with background() as tasks:
        for due, stream in requests:
            await asyncio.sleep(began + due - clock())
            delays.append(clock() - began - due)
            tasks.append(asyncio.create_task(client.run(stream)))
        await asyncio.sleep(closes + LIMIT_SECONDS - clock())
    waits = [stream.first_token_since(began + due) for due, stream in requests if opens <= began + due < closes]
    errors = [stream.error for _, stream in requests if stream.error]
    tokens = sum(opens <= time < closes for _, stream in requests for time in stream.times)
    return Outcome(
        rate=rate,
        late_share=sum(wait > LIMIT_SECONDS for wait in waits) / max(len(waits), 1),
        requests=len(waits),
        first_token_p50_ms=_percentile_ms(waits, 50),
        first_token_p95_ms=_percentile_ms(waits, 95),
        tokens_per_second=tokens / search.seconds,
        send_delay_p99_ms=_percentile_ms(delays, 99) or 0,
        errors=len(errors),
        first_error=errors[0] if errors else "",
    )


def _length(draw: random.Random, mean: int) -> int:
    length = draw.lognormvariate(math.log(mean) - SPREAD**2 / 2, SPREAD)
    return max(1, min(round(length), LENGTH_OVER_MEAN_MAX * mean))


def _percentile_ms(seconds: Sequence[float], percent: int) -> float | None:
    value = sorted(seconds)[(len(seconds) - 1) * percent // 100] if seconds else math.inf
    return 1000 * value if math.isfinite(value) else None
