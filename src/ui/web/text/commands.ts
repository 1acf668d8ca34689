// The commands that act on a model, ready for a POSIX shell.
import type { Model, Scope } from "../api";
import { hasWarning, isReadyOrIdle } from "./state";

export interface Suggestion {
  purpose: string;
  command: string;
}

export function quote(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

export type CommandStyle = Pick<Scope, "plugin" | "clusterFlags">;

/** `verb` is ours; `words` are quoted. */
export function pluginCommand(style: CommandStyle, verb: string, ...words: string[]): string {
  return [style.plugin, verb, ...words.map(quote)].join(" ") + style.clusterFlags;
}

export function commandsFor(style: CommandStyle, model: Model, hasServedHistory: boolean): Suggestion[] {
  const suggest = (purpose: string, verb: string, ...rest: string[]) => ({
    purpose,
    command: pluginCommand(style, verb, model.name, ...rest, "-n", model.namespace),
  });
  const { canary } = model;
  const list: Suggestion[] = [];
  if (!isReadyOrIdle(model) || hasWarning(model) || canary?.ready === false)
    list.push(suggest("Find the cause", "why"));
  if (model.lora && model.health === "Progressing")
    list.push(suggest("Follow the rollout", "rollout status"));
  if (canary?.ready) {
    const weight = [10, 50, 100].find((step) => step > canary.wantedWeight);
    if (weight) list.push(suggest(`Send ${weight}% to the canary`, "canary set", "--weight", String(weight)));
    list.push(suggest("Make the canary the stable version", "canary promote"));
  }
  if (canary) list.push(suggest("Remove the canary", "canary abort"));
  else if (model.lora) list.push(suggest("Try a new version", "canary set", "URI", "--weight", "10"));
  if (hasServedHistory) list.push(suggest("Go back to the previous version", "rollout undo"));
  const object = `dynamomodel ${quote(model.name)} -n ${quote(model.namespace)}`;
  return [
    ...list,
    { purpose: "Show the object", command: `kubectl get ${object} -o yaml${style.clusterFlags}` },
  ];
}
