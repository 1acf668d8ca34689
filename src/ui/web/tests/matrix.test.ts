// What the matrix selects, renders and moves to.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Model } from "../api";
import { clientKey } from "../data/fleet";
import { symbolsOf } from "../matrix/describe";
import { type Filter, noFilter, select, sortModels, sortWorkers, type View, viewFor } from "../matrix/filter";
import { layoutFor, move, reveal, shortName, visibleRange } from "../matrix/geometry";
import { model, seeded, worker } from "./fixtures";

const canary = { source: "", wantedWeight: 10, weight: 10, ready: true };
const fleet = {
  models: sortModels([
    model("c", { health: "Failed", reason: "SourceNotFound" }),
    model("b", { base: "llama", modelName: "Acme/Support", copies: [3] }),
    model("a", { canary }),
    model("d", { namespace: "other" }),
  ]),
  workers: sortWorkers([worker(10), worker(2), worker(3, { base: "llama", node: "gpu-7" })]),
  requests: new Map([[clientKey({ namespace: "team", modelName: "Acme/Support" }), 5]]),
};

test("filters choose rows, and the columns that could hold them", () => {
  const cases: [Partial<Filter>, string, number[]][] = [
    [{}, "cabd", [3, 2, 10]],
    [{ order: "name" }, "abcd", [3, 2, 10]],
    [{ order: "requests" }, "bacd", [3, 2, 10]],
    [{ q: " support  ACME " }, "b", [3]],
    [{ q: "notfound" }, "c", [2, 10]],
    [{ q: "other/" }, "d", []],
    [{ q: ".*" }, "", []],
    [{ state: "attention" }, "c", [2, 10]],
    [{ state: "canary" }, "a", [2, 10]],
    [{ state: "placed" }, "b", [3]],
    [{ base: "llama" }, "b", [3]],
    [{ worker: "GPU-7" }, "b", [3]],
    [{ worker: "worker-10" }, "ca", [10]],
  ];
  for (const [filter, names, ids] of cases) {
    const { rows, columns } = select(fleet, { ...noFilter, ...filter });
    const found = [rows.map((row) => row.name).join(""), columns.map((column) => column.id)];
    assert.deepEqual(found, [names, ids], JSON.stringify(filter));
  }
});

test("a warning needs attention, after failures", () => {
  const models = [model("a"), model("b", { warnings: ["x"] }), model("c", { health: "Failed" })];
  const names = (filter: Partial<Filter>) =>
    select({ models, workers: [] }, { ...noFilter, ...filter })
      .rows.map((row) => row.name)
      .join("");
  assert.deepEqual(
    [names({}), names({ state: "attention" }), names({ state: "ready" })],
    ["cba", "cb", "ba"],
  );
});

test("the busiest order keeps namesakes apart, and then goes by all requests", () => {
  const busy = model("b", { modelName: "same", base: "llama" });
  const models = [model("a", { modelName: "same" }), busy, model("c", { requests: 9 })];
  const requests = new Map([[clientKey(busy), 5]]);
  const { rows } = select({ models, workers: [], requests }, { ...noFilter, order: "requests" });
  assert.deepEqual(
    rows.map((row) => row.name),
    ["b", "c", "a"],
  );
});

test("the view fits the numbers of adapters and workers, unless it is chosen", () => {
  const cases: [Partial<Filter>, number, number, View][] = [
    [{}, 3, 0, "list"],
    [{}, 3, 1, "list"],
    [{}, 200, 3, "list"],
    [{}, 200, 4, "workers"],
    [{}, 1000, 2, "map"],
    [{}, 10_000, 200, "map"],
    [{ worker: "gpu-7" }, 1000, 1, "workers"],
    [{ view: "list" }, 10_000, 200, "list"],
  ];
  for (const [filter, adapters, workers, view] of cases)
    assert.equal(
      viewFor({ ...noFilter, ...filter }, { adapters, workers }),
      view,
      `${adapters} on ${workers}`,
    );
});

test("the legend has only the symbols that occur, and one for all loaded copies", () => {
  const names = (...copies: Model["copies"]) => symbolsOf([model("a", { copies })]).map(([name]) => name);
  assert.deepEqual(names(), []);
  assert.deepEqual(names(1, { worker: 2, state: "Loaded", role: "Demand" }), ["Loaded"]);
  assert.deepEqual(names({ worker: 1, state: "Failed", role: "Canary" }, 1), ["Loaded", "Canary", "Failed"]);
});

test("the rendered range is bounded, and has any item once it is revealed", () => {
  const random = seeded(2);
  for (let round = 0; round < 1000; round++) {
    const count = 1 + random(100_000);
    const axis = { offset: random(4_000_000), length: 34 + random(2000), itemSize: 34 };
    const index = random(count);
    const offset = reveal(axis, index);
    assert.ok(offset <= index * 34 && (index + 1) * 34 <= offset + axis.length);
    const [first, end] = visibleRange({ ...axis, offset }, count);
    assert.ok(first <= index && index < end && end <= count && end - first <= axis.length / 34 + 8);
  }
});

test("a list that shrinks below the scroll position still shows its rows", () => {
  assert.deepEqual(visibleRange({ offset: 9000, length: 500, itemSize: 34 }, 5), [0, 5]);
});

test("keys move within the grid", () => {
  const to = (key: string, ctrlKey = false) =>
    move({ row: 1, column: 0 }, { key, ctrlKey }, { rows: 30, columns: 3, pageRows: 20 });
  assert.deepEqual(to("ArrowLeft"), { row: 1, column: -1 });
  assert.deepEqual(to("PageUp"), { row: 0, column: 0 });
  assert.deepEqual(to("PageDown"), { row: 21, column: 0 });
  assert.deepEqual(to("End"), { row: 1, column: 2 });
  assert.deepEqual(to("End", true), { row: 29, column: 2 });
  assert.deepEqual(to("Home", true), { row: 0, column: -1 });
  assert.equal(to("Tab"), undefined);
});

test("cells have words while there is room", () => {
  assert.deepEqual(
    [0, 4, 200].map((columns) => layoutFor(1400, columns).labelled),
    [true, true, false],
  );
});

test("a worker's name keeps its end", () => {
  assert.equal(shortName("worker-0", 8), "worker-0");
  assert.equal(shortName("fleet-worker-6d5f8c7b9-x2kqp", 8), "…x2kqp");
  assert.equal(shortName("fleet-worker-1", 8), "…orker-1");
});
