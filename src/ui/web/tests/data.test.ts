// Reading the stream, applying its updates, and what the page says when they stop.
import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import type { Connection, Update } from "../api";
import type { Client } from "../data/client";
import { applyUpdate, CHART_SPAN_MS, emptyFleet } from "../data/fleet";
import { follow, type Link, type Live } from "../data/follow";
import { readLines } from "../data/lines";
import { commonUrl } from "../data/urls";
import { advance, waiting } from "../playground/answer";
import { problemOf } from "../shell/problem";
import { awkwardText, model, seeded, worker } from "./fixtures";

async function linesOf(text: string, chunkSize: () => number, limit?: number): Promise<string[]> {
  const bytes = new TextEncoder().encode(text);
  const body = new ReadableStream<Uint8Array>({
    start(controller) {
      for (let start = 0; start < bytes.length;)
        controller.enqueue(bytes.slice(start, (start += chunkSize())));
      controller.close();
    },
  });
  const lines = [];
  for await (const line of readLines(body, undefined, limit)) lines.push(line);
  return lines;
}

test("lines survive any chunking, also within a character", async () => {
  const random = seeded(1);
  for (let round = 0; round < 100; round++) {
    const lines = Array.from({ length: random(5) }, () => JSON.stringify(awkwardText(random)));
    assert.deepEqual(await linesOf(`${lines.join("\n")}\n\n{"cut`, () => 1 + random(20)), lines);
  }
});

test("a line has a limit", async () => {
  await assert.rejects(
    linesOf("x".repeat(11), () => 3, 10),
    /more data/,
  );
});

const snapshot: Update = {
  time: 1000,
  scope: emptyFleet.scope,
  connection: { state: "Connected", message: "" },
  workers: [worker(1), worker(2)],
  models: [model("a"), model("b")],
};
const fleet = applyUpdate(emptyFleet, snapshot);

test("removals come before changes, and the previous state is untouched", () => {
  const next = applyUpdate(fleet, {
    time: 2000,
    removedWorkers: [1],
    removedModels: [
      ["team", "a"],
      ["team", "b"],
    ],
    models: [model("b", { health: "Failed" })],
  });
  assert.deepEqual([...next.models.values()], [model("b", { health: "Failed" })]);
  assert.deepEqual([...next.workers.keys()], [2]);
  assert.equal(fleet.models.size, 2);
});

test("a heartbeat keeps the identity of the lists", () => {
  const next = applyUpdate(fleet, { time: 2000 });
  assert.equal(next.models, fleet.models);
  assert.equal(next.workers, fleet.workers);
  assert.equal(next.time, 2000);
});

test("a new stream replaces everything", () => {
  const next = applyUpdate(fleet, { ...snapshot, workers: [], models: [model("c")] });
  assert.deepEqual([[...next.models.keys()], next.workers.size], [["team/c"], 0]);
});

test("samples are bounded in age and rate", () => {
  let next = applyUpdate(fleet, {
    time: 0,
    traffic: {
      all: { requests: 1, errors: 0 },
      inFlight: 0,
      held: 0,
      models: [],
      tenants: [],
      activeTenants: 0,
    },
  });
  for (let time = 0; time <= 2 * CHART_SPAN_MS; time += 250) next = applyUpdate(next, { time });
  assert.equal(next.samples.length, CHART_SPAN_MS / 1000 + 1);
});

test("the gateways' record fills the chart where the page has no samples", () => {
  const past = (...times: number[]) => times.map((time) => ({ time, all: { requests: 2, errors: 0 } }));
  const own = { time: 12_000, all: { requests: 1, errors: 0 } };
  const filled = applyUpdate(
    { ...fleet, samples: [own] },
    { time: 25_000, pastTraffic: past(0, 5000, 10_000, 20_000) },
  );
  assert.deepEqual(filled.samples, [...past(0, 5000), own, ...past(20_000)]);
  const again = applyUpdate(filled, { time: 27_000, pastTraffic: past(2000, 7000, 12_000, 22_000) });
  assert.equal(again.samples, filled.samples);
});

test("the header has a URL only if it is that of all base models", () => {
  const of = (...urls: (string | undefined)[]) =>
    commonUrl(urls.map((url) => ({ namespace: "", base: "", url })));
  assert.deepEqual(
    [of(), of("a"), of("a", "a"), of("a", "b"), of("a", undefined)],
    [undefined, "a", "a", undefined, undefined],
  );
});

test("a problem replaces the screen only if there is no data to show", () => {
  const cases: [Link, Connection["state"], number | undefined, string | undefined, boolean | undefined][] = [
    ["Open", "Connected", undefined, undefined, undefined],
    ["Connecting", "Loading", undefined, "Loading", true],
    ["Lost", "Loading", undefined, "Disconnected", true],
    ["Lost", "Connected", undefined, "Disconnected", false],
    ["Busy", "Loading", undefined, "Disconnected", true],
    ["Open", "Disconnected", undefined, "Disconnected", true],
    ["Open", "Disconnected", 5, "Disconnected", false],
    ["Open", "Forbidden", undefined, "Forbidden", true],
    ["Open", "NotInstalled", undefined, "Not installed", true],
    ["Unauthorized", "Connected", undefined, "Locked", true],
  ];
  for (const [link, state, dataFrom, label, blocking] of cases) {
    const problem = problemOf(
      { link, fleet: { ...fleet, connection: { state, message: "", dataFrom } } },
      true,
    );
    assert.deepEqual([problem?.label, problem?.blocking], [label, blocking], `${link} ${state}`);
  }
});

test("a tab that returns to a silent server marks its data as old", async () => {
  const stop = new AbortController();
  const silent = {
    async *stream(_path: string, { signal }: { signal: AbortSignal }) {
      await once(signal, "abort");
      yield* [];
    },
  };
  let live: Live = { link: "Open", fleet: { ...fleet, connection: { state: "Connected", message: "" } } };
  await follow(silent as unknown as Client, stop.signal, (step) => {
    live = step(live);
    stop.abort();
  });
  const problem = problemOf(live, true);
  assert.deepEqual([problem?.label, problem?.dataFrom], ["Connecting", fleet.time]);
});

test("an answer keeps its text and its first ending", () => {
  const streaming = advance(advance(waiting, { text: "a" }, 1), { text: "b" }, 2);
  assert.deepEqual(streaming, { state: "Streaming", text: "ab", firstToken: 1 });
  const done = advance(streaming, { done: { worker: "w" } }, 3);
  assert.deepEqual(done, { ...streaming, state: "Done", done: { worker: "w" }, total: 3 });
  assert.equal(advance(done, { error: "cut off" }, 4), done);
  assert.deepEqual(advance(streaming, "stop", 3), { ...streaming, state: "Stopped" });
  assert.deepEqual(advance(streaming, { error: "x" }, 3), { ...streaming, state: "Failed", error: "x" });
});
