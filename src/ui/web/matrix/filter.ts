// Which models and workers the matrix shows, and in which order.
import type { Health, Model, Worker } from "../api";
import { clientKey, keyOf } from "../data/fleet";

export const STATES = {
  all: { label: "Any state", matches: () => true },
  attention: {
    label: "Needs attention",
    matches: ({ health }) => health === "Failed" || health === "Degraded",
  },
  progressing: { label: "Progressing", matches: ({ health }) => health === "Progressing" },
  suspended: { label: "Suspended", matches: ({ health }) => health === "Suspended" },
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

export interface Filter {
  /** Words, each of which must be in one of a model's names or its reason. */
  q: string;
  state: keyof typeof STATES;
  /** A whole name, or "" for all. */
  base: string;
  /** Part of a worker's name or of its node's. */
  worker: string;
  order: keyof typeof ORDERS;
}

export const noFilter: Filter = { q: "", state: "all", base: "", worker: "", order: "state" };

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
  };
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

const RANKS: Record<Health, number> = { Failed: 0, Degraded: 1, Progressing: 2, Suspended: 3, Ready: 4 };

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
  const rate = (model: Model) => all.requests?.get(clientKey(model)) ?? 0;
  if (filter.order === "state") rows.sort((a, b) => RANKS[a.health] - RANKS[b.health]);
  if (filter.order === "requests") rows.sort((a, b) => rate(b) - rate(a));
  if (filter.order === "idle") rows.sort((a, b) => (a.lastUsed ?? 0) - (b.lastUsed ?? 0));
  const rowPools = new Set(rows.map(poolOf));
  return { rows, columns: workers.filter((worker) => rowPools.has(poolOf(worker))) };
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
