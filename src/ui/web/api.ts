// The routes and JSON types between the dashboard's server (src/ui/dashboard) and its page.
//
// The printed address is http://127.0.0.1:PORT/#token=TOKEN. The assets need no token. Every /api
// request needs the header `Authorization: Bearer TOKEN`, and gets 401 without it. A failure is an
// ApiError with a status of 400 or more. Streams have one JSON value on each line. Times are
// milliseconds since the epoch. Every string may come from a user: render it as text.
//
// The Content-Security-Policy allows scripts, styles, images and requests from this
// origin only: no inline script, no <style> element and no style attribute in markup.

export const routes = {
  /** GET: a stream of Update. Workers and gateways are polled only while one is open. */
  stream: "/api/stream",
  /** GET: ModelDetails. */
  model: (namespace: string, name: string) =>
    `/api/models/${encodeURIComponent(namespace)}/${encodeURIComponent(name)}`,
  /** GET: ClientUrl[], for the first 20 base models that have workers. */
  urls: "/api/urls",
  /** POST a Question as application/json: a stream of AnswerEvent. Aborting cancels the request. */
  ask: "/api/ask",
};

export const limits = { promptBytes: 65536, maxTokens: 4096 };

export interface ApiError {
  error: string;
}

/**
 * The first update has every member; its lists of changes are then the whole state. Later ones have
 * `time` and what has changed. One arrives at least every 5 s, so a longer silence means that the
 * server is gone. Apply removals first.
 */
export interface Update {
  time: number;
  /** Only in the first update. `namespace` is "" for all namespaces. */
  scope?: Scope;
  connection?: Connection;
  /** False if requests may fail unseen, because a gateway gives no report. */
  seesRequests?: boolean;
  /** What the view lacks and why, such as a missing permission. */
  notices?: string[];
  bases?: Base[];
  gateways?: Gateway[];
  /** `items` has the 100 most urgent, in order. */
  attention?: { items: Attention[]; total: number };
  /** null until a gateway has been sampled twice. */
  traffic?: Traffic | null;
  /** The totals of up to 5 minutes, oldest first, as the gateways have recorded them. */
  pastTraffic?: Sample[];
  /** New or changed, by `id`. */
  workers?: Worker[];
  removedWorkers?: number[];
  /** New or changed, by namespace and name. */
  models?: Model[];
  removedModels?: [namespace: string, name: string][];
}

export interface Scope {
  server: string;
  namespace: string;
  version: string;
  /** How commands call the plugin, such as "kubectl dynamo". */
  plugin: string;
  /** Ends a command so that it reaches this cluster: "", or quoted flags after a space. */
  clusterFlags: string;
}

/** Where OpenAI's clients reach a base model and its adapters. It has `url` or `problem`. */
export interface ClientUrl {
  namespace: string;
  base: string;
  url?: string;
  /** At this URL, an adapter's name starts with it. */
  adapterPrefix?: string;
  problem?: string;
}

export interface Connection {
  state: "Loading" | "Connected" | "Disconnected" | "Forbidden" | "NotInstalled";
  /** The cause and the next step. */
  message: string;
  /** Unless connected: when the data was last current. Absent if there never was any. */
  dataFrom?: number;
}

export interface Base {
  namespace: string;
  name: string;
  workers: number;
  readyWorkers: number;
  adapters: number;
  readyAdapters: number;
  slotsUsed: number;
  /** 0: no known limit. */
  slots: number;
  /** Those without a request since `watchedSince`. */
  unusedAdapters: number;
  watchedSince?: number;
  /** Absent unless a gateway reports on it. */
  load?: Load;
  /** Absent while its workers are awake. */
  idleState?: "Idle" | "Waking" | "WakeFailed";
}

export interface Load {
  running: number;
  waiting: number;
  /** The mean before the engine, in seconds. */
  wait: number;
  /** 0 to 1. */
  kvCache?: number;
  shortage: "None" | "Workers" | "BatchSlots" | "HostSlots" | "ReadyWorker";
  /** The shortage as a sentence. */
  advice: string;
}

export interface Gateway {
  namespace: string;
  name: string;
  ready: boolean;
  problem?: string;
}

export interface Worker {
  /** Valid within one stream. */
  id: number;
  namespace: string;
  name: string;
  base: string;
  node?: string;
  engine?: string;
  ready: boolean;
  terminating: boolean;
  /** False: its copies come from the models' statuses, without progress or demand copies. */
  live: boolean;
  problem?: string;
  /** From its agent or a gateway: "down", "stalled", "errors". */
  sickness?: string;
  restarts: number;
  /** 0: no known limit. */
  hostSlots: number;
  batchSlots: number;
  kept: number;
  onDemand: number;
}

/** Worst first. A Degraded model serves requests, but something is wrong. */
export type Health = "Failed" | "Degraded" | "Progressing" | "Suspended" | "Idle" | "Ready";

export type CopyState =
  "Waiting" | "Fetching" | "Verifying" | "Loading" | "Loaded" | "Unloading" | "Failed" | "Unavailable";

export type CopyRole = "Kept" | "Demand" | "Canary";

export interface Copy {
  /** A Worker's id. */
  worker: number;
  state: CopyState;
  role: CopyRole;
  bytesDone?: number;
  bytesTotal?: number;
  bytesPerSecond?: number;
  reason?: string;
}

export interface Model {
  namespace: string;
  name: string;
  /** Changes whenever the object does: a reason to fetch its details again. */
  resourceVersion: string;
  /** The clients' name. */
  modelName: string;
  base: string;
  lora: boolean;
  policy: "All" | "Replicas" | "OnDemand";
  health: Health;
  /** One word, and one sentence. */
  reason: string;
  summary: string;
  readyEndpoints: number;
  totalEndpoints: number;
  /** Redacted. */
  source?: string;
  /** Absent until an agent has read the adapter. */
  rank?: number;
  /** Why it may not answer as it was trained, even if it is Ready. Its canary's start with "canary: ". */
  warnings?: string[];
  canary?: Canary;
  /** Of a base model with a source. */
  weights?: Weights;
  /** By a request through a gateway. */
  lastUsed?: number;
  /** Since the gateways started. Absent if there were none, or the gateways are older than 0.5.0. */
  requests?: number;
  /** Every request since then is known. */
  watchedSince?: number;
  /** A number is short for { worker: id, state: "Loaded", role: "Kept" }. A worker may have two. */
  copies: (number | Copy)[];
}

export interface Weights {
  /** Absent until the model is pinned. */
  revision?: string;
  digest?: string;
  files: number;
  sizeBytes: number;
  /** Python files, which an engine gets only if they are approved or signed. */
  codeFiles: number;
  /** Of the pods that name the model. */
  readyWorkers: number;
  totalWorkers: number;
  /** Some or all of those that lack files, failures first. */
  workers: StartingWorker[];
}

export interface StartingWorker {
  name: string;
  reason: string;
  failed: boolean;
  message?: string;
  doneBytes: number;
  sourceBytes: number;
  peerBytes: number;
}

export interface Canary {
  source: string;
  digest?: string;
  /** Percent: what the spec asks for, and what gateways send. */
  wantedWeight: number;
  weight: number;
  ready: boolean;
  reason?: string;
  /** Of both versions, since the canary's start. */
  totals?: { since: number; stable: VersionTotals; canary: VersionTotals };
}

/** A member that is 0 is absent. All after `answers` are sums over those. */
export interface VersionTotals {
  requests?: number;
  errors?: number;
  answers?: number;
  firstTokenMicroseconds?: number;
  outputTokens?: number;
  stop?: number;
  length?: number;
  toolCalls?: number;
  otherFinish?: number;
}

export interface Attention {
  severity: "Error" | "Warning";
  subject: "Operator" | "Base" | "Graph" | "Gateway" | "Worker" | "Model" | "Tenant";
  namespace: string;
  name: string;
  summary: string;
  message?: string;
  /** The next step, for a shell. */
  command: string;
}

/** In seconds. */
export interface Quantiles {
  p50: number;
  p95: number;
  p99: number;
}

/** Per second, over the last 10 s. */
export interface Rates {
  requests: number;
  errors: number;
  firstToken?: Quantiles;
}

export interface Sample {
  time: number;
  all: Rates;
}

/** Per second, over the last 10 s. */
export interface Tokens {
  input: number;
  output: number;
  /** 0 to 1: the part of the input that an engine's prefix cache had. */
  cachedShare?: number;
}

export interface TenantTraffic {
  namespace: string;
  name: string;
  /** Its gateways have no keys. */
  isModel: boolean;
  /** Of a model, as in ModelTraffic. */
  base?: string;
  all: Rates;
  /** Requests per second that were refused for its limits. */
  limited: number;
  inFlight: number;
  /** In seconds. */
  meanFirstToken?: number;
  tokens: Tokens;
}

export interface ModelTraffic {
  namespace: string;
  modelName: string;
  /** Two base models may each have an adapter of this name. Absent if no gateway says which it is. */
  base?: string;
  all: Rates;
  /** 0 to 1. */
  hitRate?: number;
  inFlight: number;
  stable: Rates;
  canary?: Rates;
  /** Known only without keys. */
  tokens?: Tokens;
}

export interface Traffic {
  all: Rates;
  hitRate?: number;
  inFlight: number;
  duration?: Quantiles;
  /** Busiest first. */
  models: ModelTraffic[];
  /** Absent if no gateway counts them. */
  tokens?: Tokens;
  /** Requests that wait in a gateway for a worker. */
  held: number;
  /** The 100 busiest of `activeTenants`, without those that are in `models`. */
  tenants: TenantTraffic[];
  activeTenants: number;
}

export interface ModelDetails {
  namespace: string;
  name: string;
  uid: string;
  created?: number;
  /** Redacted. */
  source?: string;
  digest?: string;
  revision?: string;
  /** The operator's details, beside Model.summary. */
  message?: string;
  conditions: Condition[];
  copies: CopyDetails[];
  /** Newest first, at most 50. `eventsProblem` says why they could not be read. */
  events: ModelEvent[];
  eventsProblem?: string;
  /** Earlier sources, newest first. */
  history: PastSource[];
  historyProblem?: string;
  /** The last 5 minutes, oldest first, 2 to 5 s apart. From before a page was open, it has no `firstToken`. */
  series: { time: number; stable: Rates; canary?: Rates }[];
}

export interface Condition {
  type: string;
  status: "True" | "False" | "Unknown";
  /** Whether this status is the good one; Stalled=True is not. */
  ok: boolean;
  reason: string;
  /** The condition as a sentence. */
  summary: string;
  message: string;
  since: number;
}

export interface CopyDetails extends Omit<Copy, "worker"> {
  /** The pod's name. */
  worker: string;
  message?: string;
  digest?: string;
}

export interface ModelEvent {
  time: number;
  type: string;
  reason: string;
  message: string;
  count: number;
}

export interface PastSource {
  revision: number;
  /** When it was replaced. */
  time?: number;
  source: string;
  digest?: string;
  /** False if its rollout never completed. */
  served: boolean;
}

export interface Question {
  /** Of the DynamoModel. */
  namespace: string;
  name: string;
  target: "base" | "stable" | "canary";
  prompt: string;
  /** Default 256. */
  maxTokens?: number;
  /** 0 to 2; default 0. */
  temperature?: number;
}

/** Any number of `text` events, then one `done` or one `error`. */
export type AnswerEvent =
  | { text: string }
  | { done: { finishReason?: string; worker?: string; digest?: string; load?: string } }
  | ApiError;
