// A model's state and use, in words.
import type { Model } from "../api";
import { allCopies, downloaded } from "./copies";
import { count, NO_VALUE, percent, plural } from "./format";

/** An idle model is as good as a ready one: a request waits until its workers have woken. */
export function isReadyOrIdle({ health }: Model): boolean {
  return health === "Ready" || health === "Idle";
}

export function hasWarning({ warnings = [] }: Model): boolean {
  return warnings.length > 0;
}

/** Returns a sentence for each. Those of its canary are included. */
export function warningsOf({ warnings = [] }: Model): string[] {
  return warnings.map((warning) => `Warning: ${warning}.`);
}

/** Never says only "Ready" of a model that has a warning. */
export function healthText(model: Model): string {
  const health = model.health === "Idle" ? model.reason : model.health;
  return isReadyOrIdle(model) && hasWarning(model) ? `${health}, with a warning` : health;
}

/** Like healthText(), with the reason in place of a health that is not Ready. */
export function reasonText(model: Model): string {
  return isReadyOrIdle(model) ? healthText(model) : model.reason || model.health;
}

/** Counts the workers that have the stable version in their engine. */
export function loadedOn(model: Model): number {
  const loaded = allCopies(model).filter((copy) => copy.state === "Loaded" && copy.role !== "Canary");
  return new Set(loaded.map((copy) => copy.worker)).size;
}

/** Says where it is loaded, among the `workers` of its base model, or how far a download is. */
export function loadedText(model: Model, workers: number): string {
  if (!model.lora) return NO_VALUE;
  const fractions = allCopies(model).flatMap((copy) => downloaded(copy) ?? []);
  if (fractions.length > 0) return `Fetching ${percent(Math.min(...fractions))}`;
  const loaded = loadedOn(model);
  if (loaded > 0) return workers > 1 ? `On ${count(loaded)} of ${plural(workers, "worker")}` : "Yes";
  if (model.health === "Idle") return "When called";
  return model.policy === "OnDemand" && model.health === "Ready" ? "When called" : "No";
}

/** Returns undefined if no gateway counts them. */
export function requestsOf({ requests, lastUsed, watchedSince }: Model): number | undefined {
  return requests ?? (lastUsed === undefined && watchedSince !== undefined ? 0 : undefined);
}
