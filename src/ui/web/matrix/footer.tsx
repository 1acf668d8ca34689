// Below the matrix: the selected cell in words, and what the shapes mean that have no word beside them.
import { useMemo } from "preact/hooks";
import { shownName } from "../data/fleet";
import type { Model, Worker } from "../api";
import { CopyIcon } from "../components/status";
import { copiesByWorker } from "../text/copies";
import { describeCell, describeModel, describeWorker, symbolsOf } from "./describe";

interface Props {
  model: Model | undefined;
  worker: Worker | undefined;
  /** The rows whose cells have shapes without words. */
  unlabelled: Model[] | undefined;
}

export function Footer({ model, worker, unlabelled }: Props) {
  const symbols = useMemo(() => symbolsOf(unlabelled ?? []), [unlabelled]);
  return (
    <div class="matrix-footer">
      <p class="selection clip">
        {model ? (
          <>
            <b>{shownName(model)}</b>{" "}
            {worker
              ? describeCell(model, worker, copiesByWorker(model).get(worker.id))
              : describeModel(model)}
            {worker && <span class="muted"> · {describeWorker(worker)}</span>}
          </>
        ) : (
          <span class="muted">
            Select a cell for its details. Arrow keys move, and Enter opens the adapter.
          </span>
        )}
      </p>
      {symbols.length > 0 && (
        <ul class="legend" aria-label="Legend">
          {symbols.map(([name, copy]) => (
            <li key={name} class="inline">
              <CopyIcon copy={copy} />
              {name}
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}
