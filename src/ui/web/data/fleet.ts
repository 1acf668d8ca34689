// Everything that the stream has reported, and how an update changes it. Members that an update
// does not touch keep their identity, so screens can skip work.
import type {
  Attention,
  Base,
  Connection,
  Gateway,
  Model,
  Sample,
  Scope,
  Traffic,
  Update,
  Worker,
} from "../api";

export const CHART_SPAN_MS = 5 * 60 * 1000;
/** A recorded sample is left out if the page has one this near. They are recorded 5 s apart. */
const NEAR_SAMPLE_MS = 4000;

export interface Fleet {
  time: number;
  scope: Scope;
  connection: Connection;
  seesRequests: boolean;
  notices: string[];
  bases: Base[];
  gateways: Gateway[];
  attention: { items: Attention[]; total: number };
  traffic: Traffic | null;
  /** The totals that this page has seen, and the gateways' record where it has none. Oldest first. */
  samples: Sample[];
  workers: ReadonlyMap<number, Worker>;
  /** By keyOf(). */
  models: ReadonlyMap<string, Model>;
}

export const emptyFleet: Fleet = {
  time: 0,
  scope: { server: "", namespace: "", version: "", plugin: "kubectl dynamo", clusterFlags: "" },
  connection: { state: "Loading", message: "" },
  seesRequests: true,
  notices: [],
  bases: [],
  gateways: [],
  attention: { items: [], total: 0 },
  traffic: null,
  samples: [],
  workers: new Map(),
  models: new Map(),
};

export interface Named {
  namespace: string;
  name: string;
}

export function keyOf({ namespace, name }: Named): string {
  return `${namespace}/${name}`;
}

export function applyUpdate(previous: Fleet, update: Update): Fleet {
  const {
    workers = [],
    removedWorkers = [],
    models = [],
    removedModels = [],
    pastTraffic = [],
    ...replaced
  } = update;
  // The first update of a stream is the whole state.
  const fleet = update.scope ? { ...emptyFleet, samples: previous.samples } : previous;
  const removedKeys = removedModels.map(([namespace, name]) => keyOf({ namespace, name }));
  const next = {
    ...fleet,
    ...replaced,
    workers: merge(fleet.workers, removedWorkers, workers, (worker) => worker.id),
    models: merge(fleet.models, removedKeys, models, keyOf),
  };
  return { ...next, samples: withPast(withSample(next), pastTraffic) };
}

function merge<K, V>(map: ReadonlyMap<K, V>, removed: K[], changed: V[], key: (value: V) => K) {
  if (removed.length === 0 && changed.length === 0) return map;
  const merged = new Map(map);
  for (const each of removed) merged.delete(each);
  for (const each of changed) merged.set(key(each), each);
  return merged;
}

/** Keeps the latest sample of each second. */
function withSample({ samples, time, traffic, connection }: Fleet): Fleet["samples"] {
  if (!traffic || connection.state !== "Connected") return samples;
  const second = time - (time % 1000);
  const earlier = samples.filter((sample) => sample.time < second && second - sample.time <= CHART_SPAN_MS);
  return [...earlier, { time: second, all: traffic.all }];
}

function withPast(samples: Sample[], past: Sample[]): Sample[] {
  const missing = past.filter(({ time }) =>
    samples.every((own) => Math.abs(own.time - time) > NEAR_SAMPLE_MS),
  );
  return missing.length === 0 ? samples : [...samples, ...missing].sort((a, b) => a.time - b.time);
}

/** Whether names need their namespace to be told apart. */
export function spansNamespaces(fleet: Fleet): boolean {
  return new Set(fleet.bases.map((base) => base.namespace)).size > 1;
}

/** Identifies traffic. Without a base model, it is that of every model of the name. */
export function clientKey(model: { namespace: string; modelName: string; base?: string }): string {
  return `${model.namespace}\n${model.modelName}\n${model.base ?? ""}`;
}

/** The keys under which a model's traffic may be reported, the exact one first. */
export function clientKeysOf({ namespace, modelName, base }: Model): string[] {
  return [clientKey({ namespace, modelName, base }), clientKey({ namespace, modelName })];
}

/** An adapter goes by the name that clients call. Several objects may hold one base model. */
export function shownName(model: Model): string {
  return model.lora ? model.modelName : model.name;
}
