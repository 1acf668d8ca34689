"""What is measured on each configuration of the engine. A start takes a minute, so each is started only once."""

import asyncio
import json
from collections.abc import Awaitable, Callable, Collection, Iterable, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import asdict, dataclass
from pathlib import Path

import answers
import card
import costs
import probes
import servers
import weights
from benchlib import rate_search
from client import clock
from launch import Launch
from results import Journal
from servers import Serve, Server, ServerError
from workspace import Adapters, Workspace, parent

PARTS = ("answers", "capacity", "many", "folder", "costs")
DTYPES: dict[weights.Dtype, str] = {"BF16": "bfloat16", "F32": "float32"}
WAKE = "a wake, until the first token, s"
FOLDER_PREFIX = "folder/"
IDLE_AFTER, IDLE_SECONDS_MAX = "5s", 120
# An agent notices within this time that its engine sleeps, and no wake begins before that.
AGENT_NOTICE_SECONDS = 4
# The part `answers` overfills the host slots by this many adapters.
EVICTIONS = 10
# The other contenders have this many adapters' answers checked.
SAMPLED_ANSWERS = 8


def pause_name(dtype: str) -> str:
    return f"the pause that a cold adapter in {dtype} causes, ms"


@dataclass(frozen=True)
class Options:
    program: Path
    baseline: Path | None
    parts: Collection[str]
    engine_flags: Sequence[str]
    search: probes.Search
    first_rates: Mapping[str, float]
    many: int | None


class Bench:
    """Each public method that takes a name runs one contender, under that name."""

    def __init__(self, options: Options, workspace: Workspace, journal: Journal) -> None:
        self._options, self._workspace, self._journal = options, workspace, journal
        self._started: dict[Path, Serve] = {}  # The key is the directory of adapters that it was given.

    async def dynamod(self, name: str) -> None:
        adapters = self._workspace.adapters
        cold = {dtype: self._workspace.cold(dtype) for dtype in DTYPES}
        with self._serving(name, parent(adapters)) as serve:
            self._started[parent(adapters)] = serve
            server = await self._announce(name, await serve.ready(), adapters)
            if {"capacity", "costs"} & set(self._options.parts):
                await self._warm_up(name, server, list(adapters))
            if "capacity" in self._options.parts:
                await self._capacity(name, server, list(adapters))
            if "costs" in self._options.parts:
                with self._journal.attempt(name, "cold adapters"):
                    serve.declare(cold["BF16"] | cold["F32"], server.launch.base_model())
                    await self._cold_starts(name, server)
            if "answers" in self._options.parts:
                await self._answers(name, server, adapters)
                await self._evict(name, serve, server)
                await self._answers(name, server, adapters)

    async def same_flags(self, name: str) -> None:
        adapters = self._workspace.adapters
        async with servers.bare(name, await self.launch(), self._workspace) as server:
            await self._announce(name, server, adapters)
            server.client.unloaded = adapters | self._workspace.cold("BF16") | self._workspace.cold("F32")
            await self._warm_up(name, server, list(adapters))
            if "capacity" in self._options.parts:
                await self._capacity(name, server, list(adapters), guide="dynamod")
            if "costs" in self._options.parts:
                with self._journal.attempt(name, "cold adapters"):
                    await self._cold_starts(name, server)
                    await self._loads(name, server)
                await self._steps(name, server)

    async def folder(self, name: str) -> None:
        await self._folder(name, self._options.program, guide="dynamod")

    async def baseline(self, name: str) -> None:
        assert self._options.baseline
        await self._folder(name, self._options.baseline, guide="")

    async def wake(self, name: str) -> None:
        adapters, unused = self._workspace.adapters, card.used_mib() or 0
        with self._serving(name, parent(adapters), f"--idle-after={IDLE_AFTER}") as serve:
            server = await self._announce(name, await serve.ready(), adapters)
            first, busy = next(iter(adapters)), card.used_mib()
            await server.client.ask(first)
            if not await _wait(serve.is_idle, IDLE_SECONDS_MAX):
                raise ServerError(f"the engine was not idle after {IDLE_SECONDS_MAX} s")
            # The status says Idle while the engine is still giving up its memory.
            began = clock()
            await server.wait_until_resting()
            self._journal.figure(name, "falling asleep or stopping, s", clock() - began)
            await asyncio.sleep(AGENT_NOTICE_SECONDS)
            if busy is not None:
                self._journal.figure(name, "GPU memory while serving, MiB", busy - unused)
                self._journal.figure(name, "GPU memory while idle, MiB", (card.used_mib() or 0) - unused)
            self._journal.figure(name, WAKE, await server.client.first_token(first))
            await self._sampled_answers(name, server, adapters)

    async def eight_slots(self, name: str) -> None:
        engine = await self.launch()
        engine = engine.with_flag("--max-loras", 8).with_flag("--max-cpu-loras", max(engine.host_slots(), 8))
        await self._bare(name, engine, self._workspace.adapters)

    async def no_lora(self, name: str) -> None:
        await self._bare(name, (await self.launch()).without_lora(), {})

    async def manual(self, name: str) -> None:
        engine = (await self.launch()).without_lora().with_flag("--enable-lora")
        await self._bare(name, engine, self._workspace.adapters)

    async def many(self, name: str) -> None:
        adapters = self._many()
        with self._serving(name, parent(adapters)) as serve:
            self._started[parent(adapters)] = serve
            server = await self._announce(name, await serve.ready(), adapters)
            await self._warm_up(name, server, list(adapters)[: server.launch.host_slots()])
            await self._capacity(name, server, list(adapters))
            await self._sampled_answers(name, server, adapters)

    async def many_same_flags(self, name: str) -> None:
        adapters = self._many()
        async with servers.bare(name, await self.launch(adapters), self._workspace) as server:
            await self._announce(name, server, adapters)
            server.client.unloaded = dict(adapters)
            await self._warm_up(name, server, list(adapters)[: server.launch.host_slots()])
            await self._capacity(name, server, list(adapters), guide="many")

    async def launch(self, adapters: Adapters | None = None) -> Launch:
        """Returns how `serve` starts vLLM for these adapters. If it has not run yet, it runs until it has done that."""
        directory = parent(adapters or self._workspace.adapters)
        if (earlier := self._started.get(directory)) and earlier.launch:
            return earlier.launch
        with self._serving("flags", directory) as serve:
            self._started[directory] = serve
            return await serve.engine_started()

    async def install(self, programs: Iterable[Path]) -> None:
        """Runs each program until it has started its engine, which it downloads first if that is missing."""
        for program in programs:
            with self._serving("installation", program=program) as serve:
                await serve.engine_started()

    def answers_file(self, name: str) -> Path:
        return self._workspace.output / f"answers-{name}.jsonl"

    def _serving(self, name: str, *arguments: str | Path, program: Path | None = None) -> AbstractContextManager[Serve]:
        flags = ["--", *self._options.engine_flags] if self._options.engine_flags else []
        return servers.serving(name, program or self._options.program, [*arguments, *flags], self._workspace)

    async def _announce(self, name: str, server: Server, adapters: Adapters) -> Server:
        engine = server.launch
        flags = " ".join([*engine.words()[len(engine.command) :], *engine.added_variables()])
        slots = {"batch_slots": engine.batch_slots(), "host_slots": engine.host_slots()}
        version = await server.version()
        self._journal.results.engines[name] = {"vllm": version, "flags": flags, "adapters": len(adapters), **slots}
        self._journal.note(name, f"vLLM {version} runs with {flags}")
        self._journal.figure(name, "a start, until the first token, s", server.start_seconds)
        return server

    async def _bare(self, name: str, engine: Launch, adapters: Adapters) -> None:
        async with servers.bare(name, engine, self._workspace) as server:
            await self._announce(name, server, adapters)
            server.client.unloaded = dict(adapters)
            models = list(adapters) or [engine.base_model()]
            await self._warm_up(name, server, models)
            await self._capacity(name, server, models)
            if "costs" in self._options.parts:
                await self._steps(name, server)

    async def _folder(self, name: str, program: Path, guide: str) -> None:
        adapters = {FOLDER_PREFIX + key: path for key, path in self._workspace.folder().items()}
        with self._serving(name, f"--adapters-from={FOLDER_PREFIX}={parent(adapters)}", program=program) as serve:
            server = await self._announce(name, await serve.ready(), adapters)
            await self._warm_up(name, server, list(adapters))
            await self._capacity(name, server, list(adapters), guide)
            await self._sampled_answers(name, server, adapters)

    def _many(self) -> Adapters:
        earlier = self._journal.results.engines.get("many", {}).get("adapters")
        count = self._options.many or earlier or self._workspace.many_that_fit()
        if count <= self._workspace.count:
            raise ServerError(f"the disk of {self._workspace.directory} holds only {count} adapters")
        return self._workspace.many(count)

    async def _warm_up(self, name: str, server: Server, models: Sequence[str]) -> None:
        with self._journal.attempt(name, "warm-up"):
            await probes.warm_up(server, models)
            self._journal.note(name, "warmed up")

    async def _capacity(self, name: str, server: Server, models: Sequence[str], guide: str = "") -> None:
        results, stated = self._journal.results, self._options.first_rates.get(name)
        first = stated or probes.first_rate(server.launch.batch_slots())
        earlier = [] if stated else results.search(guide)
        with self._journal.attempt(name, "capacity"):
            async for outcome in probes.search_capacity(server, models, self._options.search, first, earlier):
                results.probes.setdefault(name, []).append(asdict(outcome))
                self._journal.note(name, outcome.describe())
            self._journal.note(name, f"capacity, requests a second: {rate_search.summary(results.search(name))}")

    async def _cold_starts(self, name: str, server: Server) -> None:
        bystander = next(iter(self._workspace.adapters))
        for dtype, label in DTYPES.items():
            first, pause = await costs.cold_start(server.client, bystander, list(self._workspace.cold(dtype)))
            self._journal.figure(name, f"the first token of a cold adapter in {label}, ms", first)
            self._journal.figure(name, pause_name(label), pause)

    async def _loads(self, name: str, server: Server) -> None:
        for dtype, label in DTYPES.items():
            again = {f"{key}-again": path for key, path in self._workspace.cold(dtype).items()}
            server.client.unloaded |= again
            self._journal.figure(name, f"a load in {label}, ms", await costs.load(server.client, list(again)))

    async def _steps(self, name: str, server: Server) -> None:
        client, base, slots = server.client, server.launch.base_model(), server.launch.batch_slots()
        adapters = list(self._workspace.adapters)[: server.launch.host_slots()]
        with self._journal.attempt(name, "steps"):
            for batch, count in costs.BATCHES:
                if count <= min(slots, len(adapters)):
                    step = await costs.step(client, adapters[:count] or [base], batch)
                    self._journal.figure(name, f"a step, batch {batch}, adapters {count}, ms", step)
            for count, model in enumerate([base, *adapters[:1]]):
                label = f"a prefill of {costs.PREFILL_TOKENS:,} tokens, adapters {count}, ms"
                self._journal.figure(name, label, await costs.prefill(client, model))
            if len(adapters) > slots:
                self._journal.figure(name, "a swap, ms", await costs.swap(client, adapters, slots))

    async def _evict(self, name: str, serve: Serve, server: Server) -> None:
        """Fills the host slots with small adapters, so that the engine must load some of ours again."""
        adapters = self._workspace.adapters
        with self._journal.attempt(name, "evictions"):
            if (count := server.launch.host_slots() - len(adapters) + EVICTIONS) > 0:
                fillers = self._workspace.fillers(count)
                serve.declare(fillers, server.launch.base_model())
                await server.client.touch(fillers)
            evicted = adapters.keys() - await server.loaded()
            self._journal.figure(name, "adapters that were evicted between their answers", len(evicted))

    async def _sampled_answers(self, name: str, server: Server, adapters: Adapters) -> None:
        """The sample has adapters that are always loaded, and others that are loaded on demand."""
        if "answers" in self._options.parts:
            items, half = list(adapters.items()), SAMPLED_ANSWERS // 2
            await self._answers(name, server, dict(items[:half] + items[-half:]))

    async def _answers(self, name: str, server: Server, adapters: Adapters) -> None:
        with self._journal.attempt(name, "answers"):
            recorded = await answers.record(server.client, server.launch.base_model(), adapters)
            with self.answers_file(name).open("a") as file:
                file.writelines(json.dumps(asdict(answer)) + "\n" for answer in recorded)
            self._journal.note(name, f"recorded {len(recorded)} answers")


@dataclass(frozen=True)
class Contender:
    title: str
    run: Callable[[Bench, str], Awaitable[None]]
    parts: tuple[str, ...]  # It runs if any of these is chosen.


# The most important are first, because a run that is out of time leaves out the last.
CONTENDERS = {
    "dynamod": Contender("dynamod", Bench.dynamod, ("answers", "capacity", "costs")),
    "same-flags": Contender("bare vLLM, same flags", Bench.same_flags, ("capacity", "costs")),
    "folder": Contender("dynamod, a folder in float32", Bench.folder, ("folder",)),
    "baseline": Contender("the baseline, a folder in float32", Bench.baseline, ("folder",)),
    "wake": Contender("dynamod, --idle-after", Bench.wake, ("costs",)),
    "8-slots": Contender("bare vLLM, 8 slots", Bench.eight_slots, ("capacity",)),
    "no-lora": Contender("bare vLLM, no LoRA", Bench.no_lora, ("capacity",)),
    "many": Contender("dynamod, many adapters", Bench.many, ("many",)),
    "many-same-flags": Contender("bare vLLM, many adapters", Bench.many_same_flags, ("many",)),
    "manual": Contender("bare vLLM, only --enable-lora", Bench.manual, ("capacity",)),
}


async def _wait(condition: Callable[[], bool], seconds: float) -> bool:
    deadline = clock() + seconds
    while not condition():
        if clock() > deadline:
            return False
        await asyncio.sleep(0.2)
    return True
