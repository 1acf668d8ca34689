// Which models and workers the screen of adapters shows, in which order, and in which view.
import type { Health, Model, Worker } from "../api";
import { clientKeysOf, keyOf } from "../data/fleet";
import { hasWarning } from "../text/state";

export const STATES = {
  all: { label: "Any state", matches: () => true },
  attention: {
    label: "Needs attention",
    matches: (model) => model.health === "Failed" || model.health === "Degraded" || hasWarning(model),
  },
  progressing: { label: "Progressing", matches: ({ health }) => health === "Progressing" },
  suspended: { label: "Suspended", matches: ({ health }) => health === "Suspended" },
  idle: { label: "Idle", matches: ({ health }) => health === "Idle" },
  ready: { label: "Ready", matches: ({ health }) => health === "Ready" },
  canary: { label: "With a canary", matches: ({ canary }) => canary !== undefined },
  placed: { label: "On a worker", matches: ({ copies }) => copies.length > 0 },
  unused: {
    label: "Unused",
    matches: ({ lora, watchedSince, lastUsed }) =>
      lora && watchedSince !== undefined && lastUsed === undefined,
  },
} satisfies Record<string, { label: string; matches: (model: Model) => boolean }>;

export const ORDERS = {
  state: "Problems first",
  name: "By name",
  requests: "Busiest first",
  idle: "Least recently used",
};

export const VIEWS = { list: "List", map: "Heat map", workers: "By worker" };
export type View = keyof typeof VIEWS;

/** With more adapters than this, a list or a matrix shows too few of them at once. */
export const LISTED_MAX = 200;
const FEW_WORKERS_MAX = 3;

export interface Filter {
  /** Words, each of which must be in one of a model's names or its reason. */
  q: string;
  state: keyof typeof STATES;
  /** A whole name, or "" for all. */
  base: string;
  /** Part of a worker's name or of its node's. */
  worker: string;
  order: keyof typeof ORDERS;
  /** "" lets the numbers of adapters and workers decide. */
  view: View | "";
}

export const noFilter: Filter = { q: "", state: "all", base: "", worker: "", order: "state", view: "" };

export function parseFilter(query: URLSearchParams): Filter {
  const text = (name: string) => query.get(name) ?? "";
  const choice = <K extends string>(name: string, choices: Record<K, unknown>, fallback: K) =>
    Object.hasOwn(choices, text(name)) ? (text(name) as K) : fallback;
  return {
    q: text("q"),
    state: choice("state", STATES, noFilter.state),
    base: text("base"),
    worker: text("worker"),
    order: choice("order", ORDERS, noFilter.order),
    view: choice<Filter["view"]>("view", { ...VIEWS, "": "" }, noFilter.view),
  };
}

/** `shown` counts what the filter has left. */
export function viewFor(filter: Filter, shown: { adapters: number; workers: number }): View {
  if (filter.view) return filter.view;
  if (filter.worker.trim()) return "workers";
  if (shown.adapters > LISTED_MAX) return "map";
  return shown.workers > FEW_WORKERS_MAX ? "workers" : "list";
}

/** A worker can hold the models of its own pool: the same namespace and base model. */
export function poolOf({ namespace, base }: Model | Worker): string {
  return `${namespace}/${base}`;
}

export function searchModels(models: Model[], query: string): Model[] {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean);
  if (words.length === 0) return models;
  return models.filter((model) => {
    const text = `${keyOf(model)} ${model.modelName} ${model.base} ${model.reason}`.toLowerCase();
    return words.every((word) => text.includes(word));
  });
}

const RANKS: Record<Health, number> = {
  Failed: 0,
  Degraded: 1,
  Progressing: 2,
  Suspended: 3,
  Idle: 4,
  Ready: 4,
};

/** `models` must be sorted by name, which breaks ties. `requests` is by clientKey(). */
export function select(
  all: { models: Model[]; workers: Worker[]; requests?: ReadonlyMap<string, number> },
  filter: Filter,
): { rows: Model[]; columns: Worker[] } {
  const part = filter.worker.trim().toLowerCase();
  const workers = all.workers.filter((worker) =>
    `${worker.name} ${worker.node ?? ""}`.toLowerCase().includes(part),
  );
  const workerPools = new Set(workers.map(poolOf));
  const rows = searchModels(all.models, filter.q).filter(
    (model) =>
      STATES[filter.state].matches(model) &&
      (!filter.base || model.base === filter.base) &&
      (!part || workerPools.has(poolOf(model))),
  );
  if (filter.order === "state") rows.sort((a, b) => urgency(a) - urgency(b));
  if (filter.order === "requests") sortByRequests(rows, all.requests);
  if (filter.order === "idle") rows.sort((a, b) => (a.lastUsed ?? 0) - (b.lastUsed ?? 0));
  const rowPools = new Set(rows.map(poolOf));
  return { rows, columns: workers.filter((worker) => rowPools.has(poolOf(worker))) };
}

function urgency(model: Model): number {
  return Math.min(RANKS[model.health], hasWarning(model) ? RANKS.Degraded + 0.5 : Infinity);
}

/** The current rate comes first, and then the number of all requests. */
function sortByRequests(rows: Model[], rates: ReadonlyMap<string, number> | undefined): void {
  const rateOf = (model: Model) =>
    clientKeysOf(model)
      .map((key) => rates?.get(key))
      .find((rate) => rate !== undefined);
  const known = new Map(rows.map((model) => [model, rateOf(model)]));
  rows.sort((a, b) => (known.get(b) ?? 0) - (known.get(a) ?? 0) || (b.requests ?? 0) - (a.requests ?? 0));
}

const collator = new Intl.Collator("en", { numeric: true });

export function sortModels(models: Iterable<Model>): Model[] {
  // Several times faster than a collator, which matters for 100,000 names.
  const compare = (a: string, b: string) => Number(a > b) - Number(a < b);
  return [...models].sort((a, b) => compare(a.name, b.name) || compare(a.namespace, b.namespace));
}

export function sortWorkers(workers: Iterable<Worker>): Worker[] {
  return [...workers].sort(
    (a, b) => collator.compare(poolOf(a), poolOf(b)) || collator.compare(a.name, b.name),
  );
}
