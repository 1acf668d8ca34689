// What each tile of the heat map shows, and where it lies. Lengths are in pixels.
import type { Model } from "../api";
import { hasWarning } from "../text/state";

/** A tile with a mark shows that in place of its requests. */
export const MARKS = {
  failed: "Failed",
  warning: "Needs attention",
  progressing: "Progressing",
  suspended: "Suspended",
};
export type Mark = keyof typeof MARKS;

export const HEAT_MAX = 5;

export interface Tile {
  /** 0 without a request, and HEAT_MAX for the most. */
  heat: number;
  loaded: boolean;
  mark: Mark | undefined;
}

/** The scale is logarithmic, because a few adapters usually get most requests. */
export function tilesOf(models: Model[]): { tiles: Tile[]; requestsMax: number } {
  const requestsMax = models.reduce((most, model) => Math.max(most, model.requests ?? 0), 0);
  const scale = (HEAT_MAX - 1) / Math.log(Math.max(requestsMax, 2));
  const tiles = models.map((model) => ({
    heat: model.lastUsed === undefined ? 0 : 1 + Math.round(Math.log(model.requests ?? 1) * scale),
    loaded: model.copies.some((copy) => typeof copy === "number" || copy.state === "Loaded"),
    mark: markOf(model),
  }));
  return { tiles, requestsMax };
}

function markOf(model: Model): Mark | undefined {
  if (model.health === "Failed") return "failed";
  if (model.health === "Degraded" || hasWarning(model)) return "warning";
  if (model.health === "Progressing") return "progressing";
  return model.health === "Suspended" ? "suspended" : undefined;
}

const PITCH = { min: 8, max: 56 };

export interface Tiling {
  /** The distance from one tile to the next. */
  pitch: number;
  columns: number;
  rows: number;
}

/** Chooses the largest tiles that all fit. If the smallest do not, the rows exceed the height. */
export function tilingFor(count: number, width: number, height: number): Tiling {
  for (let pitch = PITCH.max; ; pitch--) {
    const columns = Math.max(Math.floor(width / pitch), 1);
    const rows = Math.ceil(count / columns);
    if (rows * pitch <= height || pitch === PITCH.min) return { pitch, columns, rows };
  }
}

export function cornerOf({ pitch, columns }: Tiling, index: number): { x: number; y: number } {
  return { x: (index % columns) * pitch, y: Math.floor(index / columns) * pitch };
}

/** Returns undefined for a point beside the tiles. */
export function tileAt({ pitch, columns }: Tiling, count: number, x: number, y: number): number | undefined {
  const column = Math.floor(x / pitch);
  const index = Math.floor(y / pitch) * columns + column;
  return column >= 0 && column < columns && index >= 0 && index < count ? index : undefined;
}

/** Returns undefined for a key that does not move. */
export function moveTile({ columns }: Tiling, count: number, index: number, key: string): number | undefined {
  const target = new Map([
    ["ArrowLeft", index - 1],
    ["ArrowRight", index + 1],
    ["ArrowUp", index - columns],
    ["ArrowDown", index + columns],
    ["Home", 0],
    ["End", count - 1],
  ]).get(key);
  if (target === undefined) return undefined;
  return target >= 0 && target < count ? target : index;
}
