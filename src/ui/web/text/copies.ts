// A copy of an adapter on a worker, in words.
import type { Copy, Model } from "../api";
import { bytes, percent } from "./format";

export type CopyStatus = Omit<Copy, "worker">;

export function allCopies(model: Model): Copy[] {
  return model.copies.map((each) =>
    typeof each === "number" ? { worker: each, state: "Loaded", role: "Kept" } : each,
  );
}

export function copiesByWorker(model: Model): Map<number, Copy[]> {
  const byWorker = new Map<number, Copy[]>();
  for (const copy of allCopies(model)) {
    const copies = [...(byWorker.get(copy.worker) ?? []), copy];
    byWorker.set(
      copy.worker,
      copies.sort((a, b) => Number(a.role === "Canary") - Number(b.role === "Canary")),
    );
  }
  return byWorker;
}

/** From 0 to 1; undefined unless it is being downloaded and its size is known. */
export function downloaded({ state, bytesDone = 0, bytesTotal }: CopyStatus): number | undefined {
  return state === "Fetching" && bytesTotal ? Math.min(bytesDone / bytesTotal, 1) : undefined;
}

/** For a cell of the matrix. */
export function copyLabel(copy: CopyStatus): string {
  const fraction = downloaded(copy);
  // It shares its cell with the stable version, so it is always named. Its icon shows the state.
  if (copy.role === "Canary") return fraction === undefined ? "Canary" : `Canary ${percent(fraction)}`;
  return fraction === undefined ? copy.state : percent(fraction);
}

export function downloadText(copy: CopyStatus): string {
  if (copy.state !== "Fetching" || copy.bytesDone === undefined) return "";
  const total = copy.bytesTotal ? ` of ${bytes(copy.bytesTotal)}` : "";
  return `${bytes(copy.bytesDone)}${total}${copy.bytesPerSecond ? ` at ${bytes(copy.bytesPerSecond)}/s` : ""}`;
}

export function describeCopy(copy: CopyStatus): string {
  const state = {
    Kept: copy.state,
    Demand: `${copy.state} on demand`,
    Canary: `Canary ${copy.state.toLowerCase()}`,
  }[copy.role];
  const detail = downloadText(copy) || (copy.reason === copy.state ? "" : copy.reason);
  const fraction = downloaded(copy);
  // A cell's accessible name must contain its visible text.
  if (copy.role === "Canary" && fraction !== undefined)
    return `${copyLabel(copy)} fetched: ${downloadText(copy)}`;
  return `${state}${fraction === undefined ? "" : ` ${percent(fraction)}`}${detail ? `: ${detail}` : ""}`;
}
