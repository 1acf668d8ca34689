// The visible part of the matrix's header and of one row.
import { useMemo } from "preact/hooks";
import type { Copy, Model, Worker } from "../api";
import { AdapterName } from "../components/adapter_name";
import { Icon } from "../components/icon";
import { Meter } from "../components/layout";
import { CopyIcon } from "../components/status";
import { keyOf } from "../data/fleet";
import { copiesByWorker, copyLabel, downloaded } from "../text/copies";
import { reasonText } from "../text/state";
import { describeCell, describeModel, describeWorker } from "./describe";
import { poolOf } from "./filter";
import { type Layout, ROW_HEIGHT, shortName } from "./geometry";

export const ACTIVE_CELL_ID = "active-cell";
const CHARACTER_WIDTH = 7.2;

/** The columns in view; `first` is the index of the first among all. */
export interface Columns extends Layout {
  workers: Worker[];
  first: number;
}

export function HeaderRow({ columns }: { columns: Columns }) {
  const characters = Math.floor((columns.columnWidth - (columns.labelled ? 20 : 4)) / CHARACTER_WIDTH);
  return (
    <div class="row head" role="row" aria-rowindex={1}>
      <div class="model" role="columnheader" aria-colindex={1}>
        <span>Adapter</span>
        <span>Workers and their slots</span>
      </div>
      <Spacer columns={columns} />
      {columns.workers.map((worker, index) => {
        const used = worker.kept + worker.onDemand;
        const description = describeWorker(worker);
        return (
          <div
            key={worker.id}
            class="cell"
            role="columnheader"
            title={description}
            aria-label={description}
            aria-colindex={columns.first + index + 2}
          >
            <b>{shortName(worker.name, characters)}</b>
            <span class="inline">
              {(!worker.ready || worker.terminating) && <Icon name="unavailable" tone="warn" />}
              {worker.sickness && <Icon name="warning" tone="warn" />}
              {worker.hostSlots > 0 ? `${used}/${worker.hostSlots}` : used}
            </span>
            {worker.hostSlots > 0 && <Meter fraction={used / worker.hostSlots} />}
          </div>
        );
      })}
    </div>
  );
}

interface RowProps {
  model: Model;
  index: number;
  columns: Columns;
  /** The column that has the keyboard, if it is in this row. */
  active: number | undefined;
  qualified: boolean;
}

function lastUse({ lastUsed, watchedSince }: Model): string {
  if (lastUsed) return ` Last used ${new Date(lastUsed).toLocaleString()}.`;
  return watchedSince ? ` Unused since at least ${new Date(watchedSince).toLocaleString()}.` : "";
}

export function Row({ model, index, columns, active, qualified }: RowProps) {
  const copies = useMemo(() => copiesByWorker(model), [model]);
  // Preact skips a tree that it has seen, so scrolling renders only the rows and cells that appear.
  return useMemo(
    () => (
      <div class="row" role="row" aria-rowindex={index + 2} style={{ top: `${index * ROW_HEIGHT}px` }}>
        <div
          class="model"
          role="rowheader"
          aria-colindex={1}
          id={active === -1 ? ACTIVE_CELL_ID : undefined}
          title={`${keyOf(model)}: ${describeModel(model)}${lastUse(model)}`}
        >
          <AdapterName model={model} qualified={qualified} tabIndex={-1} />
          <span class="reason clip">{reasonText(model)}</span>
        </div>
        <Spacer columns={columns} />
        {columns.workers.map((worker, offset) => (
          <Cell
            key={worker.id}
            model={model}
            worker={worker}
            copies={copies.get(worker.id)}
            index={columns.first + offset}
            isActive={active === columns.first + offset}
            labelled={columns.labelled}
          />
        ))}
      </div>
    ),
    [model, copies, index, columns, active, qualified],
  );
}

interface CellProps {
  model: Model;
  worker: Worker;
  copies: Copy[] | undefined;
  index: number;
  isActive: boolean;
  labelled: boolean;
}

function Cell({ model, worker, copies, index, isActive, labelled }: CellProps) {
  return useMemo(() => {
    const description = describeCell(model, worker, copies);
    return (
      <div
        class={copies || poolOf(worker) === poolOf(model) ? "cell" : "cell foreign"}
        role="gridcell"
        id={isActive ? ACTIVE_CELL_ID : undefined}
        title={copies && description}
        aria-label={description}
        aria-colindex={index + 2}
      >
        {copies && <Copies copies={copies} labelled={labelled} />}
      </div>
    );
  }, [model, worker, copies, index, isActive, labelled]);
}

function Copies({ copies, labelled }: { copies: Copy[]; labelled: boolean }) {
  const fraction = copies.map(downloaded).find((each) => each !== undefined);
  const alone = copies.length === 1 && copies[0]?.role !== "Canary";
  return (
    <>
      {copies.map((copy, index) => (
        <span key={index} class="inline">
          <CopyIcon copy={copy} />
          {(labelled || (alone && fraction !== undefined)) && <span class="clip">{copyLabel(copy)} </span>}
        </span>
      ))}
      {fraction !== undefined && <Meter fraction={fraction} />}
    </>
  );
}

/** Stands in for the columns that are out of view on the left. */
function Spacer({ columns }: { columns: Columns }) {
  return <div style={{ flex: `0 0 ${columns.first * columns.columnWidth}px` }} />;
}
