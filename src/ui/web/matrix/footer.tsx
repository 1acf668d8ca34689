// Below the matrix: the selected cell in words, and what the shapes mean.
import { shownName } from "../data/fleet";
import type { Model, Worker } from "../api";
import { CopyIcon } from "../components/status";
import { copiesByWorker, copyLabel, type CopyStatus } from "../text/copies";
import { describeCell, describeWorker } from "./describe";

const LEGEND: CopyStatus[] = [
  ...(["Kept", "Demand", "Canary"] as const).map((role) => ({ state: "Loaded" as const, role })),
  ...(["Waiting", "Fetching", "Verifying", "Loading", "Unloading", "Failed", "Unavailable"] as const).map(
    (state) => ({ state, role: "Kept" as const }),
  ),
];

export function Footer({ model, worker }: { model: Model | undefined; worker: Worker | undefined }) {
  return (
    <div class="matrix-footer">
      <p class="selection clip">
        {model ? (
          <>
            <b>{shownName(model)}</b>{" "}
            {worker ? describeCell(model, worker, copiesByWorker(model).get(worker.id)) : model.summary}
            {worker && <span class="muted"> · {describeWorker(worker)}</span>}
          </>
        ) : (
          <span class="muted">
            Select a cell for its details. Arrow keys move, and Enter opens the adapter.
          </span>
        )}
      </p>
      <ul class="legend" aria-label="Legend">
        {LEGEND.map((copy) => (
          <li key={copyLabel(copy)} class="inline">
            <CopyIcon copy={copy} />
            {copyLabel(copy)}
          </li>
        ))}
      </ul>
    </div>
  );
}
