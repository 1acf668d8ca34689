// The cells of the matrix as sentences, for tooltips, screen readers and the line below the matrix.
import type { Copy, Model, Worker } from "../api";
import { allCopies, type CopyStatus, describeCopy } from "../text/copies";
import { plural } from "../text/format";
import { warningsOf } from "../text/state";
import { poolOf } from "./filter";

export function describeModel(model: Model): string {
  return [model.summary, ...warningsOf(model)].join(" ");
}

/** Returns one copy for each symbol that the models' cells have, by the symbol's name. */
export function symbolsOf(models: Model[]): [name: string, copy: CopyStatus][] {
  const symbols = new Map<string, CopyStatus>();
  for (const { state, role } of models.flatMap(allCopies)) {
    if (role === "Canary") symbols.set("Canary", { state: "Loaded", role });
    if (role !== "Canary" || state !== "Loaded") symbols.set(state, { state, role: "Kept" });
  }
  return [...symbols].sort(
    ([a], [b]) => Number(b === "Loaded") - Number(a === "Loaded") || a.localeCompare(b),
  );
}

export function describeCell(model: Model, worker: Worker, copies: Copy[] | undefined): string {
  if (copies) return copies.map(describeCopy).join("; ");
  return poolOf(model) === poolOf(worker) ? "Not loaded" : "Serves another base model or namespace";
}

export function describeWorker(worker: Worker): string {
  const state = worker.terminating ? "terminating" : worker.ready ? "ready" : "not ready";
  const slots = worker.hostSlots > 0 ? `, in ${plural(worker.hostSlots, "slot")}` : "";
  return [
    `${worker.name}: ${state}`,
    worker.sickness && `sick: ${worker.sickness}`,
    worker.problem,
    `${worker.kept} kept and ${worker.onDemand} on demand${slots}`,
    worker.base,
    worker.engine && `engine ${worker.engine}`,
    worker.node && `node ${worker.node}`,
    worker.restarts > 0 && plural(worker.restarts, "restart"),
  ]
    .filter(Boolean)
    .join(" · ");
}
