// The cells of the matrix as sentences, for tooltips, screen readers and the line below the matrix.
import type { Copy, Model, Worker } from "../api";
import { describeCopy } from "../text/copies";
import { plural } from "../text/format";
import { poolOf } from "./filter";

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
