// The heat map's colours, and its arithmetic.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Model } from "../api";
import { cornerOf, moveTile, tileAt, tilesOf, tilingFor } from "../heat/tiles";
import { model, seeded } from "./fixtures";

const tilesFor = (...all: Partial<Model>[]) => tilesOf(all.map((members) => model("m", members))).tiles;

test("heat grows with the logarithm of the requests, and any use has some", () => {
  const heats = (...counts: (number | undefined)[]) =>
    tilesFor({}, ...counts.map((requests) => ({ requests, lastUsed: 1 }))).map((tile) => tile.heat);
  assert.deepEqual(heats(1, 10, 100, 1000, 10_000), [0, 1, 2, 3, 4, 5]);
  assert.deepEqual(heats(1), [0, 1]);
  assert.deepEqual(heats(undefined), [0, 1]);
});

test("a problem or a warning marks its tile", () => {
  const tiles = tilesFor(
    { warnings: [] },
    { warnings: ["x"] },
    { health: "Degraded" },
    { health: "Failed", warnings: ["x"] },
    { health: "Progressing" },
  );
  assert.deepEqual(
    tiles.map((tile) => tile.mark),
    [undefined, "warning", "warning", "failed", "progressing"],
  );
});

test("only a copy in an engine counts as loaded", () => {
  const tiles = tilesFor(
    { copies: [1] },
    { copies: [{ worker: 1, state: "Loaded", role: "Demand" }] },
    { copies: [{ worker: 1, state: "Fetching", role: "Demand" }] },
  );
  assert.deepEqual(
    tiles.map((tile) => tile.loaded),
    [true, true, false],
  );
});

test("10,000 tiles fit a laptop's window, and more need scrolling", () => {
  for (const count of [1, 1000, 10_000]) {
    const { pitch, rows } = tilingFor(count, 1290, 600);
    assert.ok(rows * pitch <= 600, `${count}`);
  }
  assert.deepEqual(tilingFor(100_000, 800, 600), { pitch: 8, columns: 100, rows: 1000 });
});

test("every tile is found at its place, and none beside them", () => {
  const random = seeded(5);
  for (let round = 0; round < 1000; round++) {
    const count = 1 + random(20_000);
    const tiling = tilingFor(count, random(2000), random(1000));
    const index = random(count);
    const { x, y } = cornerOf(tiling, index);
    assert.equal(tileAt(tiling, count, x + random(tiling.pitch), y + random(tiling.pitch)), index);
    assert.equal(tileAt(tiling, count, tiling.columns * tiling.pitch, y), undefined);
    assert.equal(tileAt(tiling, count, x, tiling.rows * tiling.pitch), undefined);
  }
});

test("keys move between tiles, and stop at the ends", () => {
  const keys = ["ArrowLeft", "ArrowRight", "ArrowUp", "ArrowDown", "Home", "End", "Tab"];
  const from = (index: number) =>
    keys.map((key) => moveTile({ pitch: 8, columns: 10, rows: 3 }, 25, index, key));
  assert.deepEqual(from(0), [0, 1, 0, 10, 0, 24, undefined]);
  assert.deepEqual(from(19), [18, 20, 9, 19, 0, 24, undefined]);
});
