// The matrix: only the rows and columns in view exist in the document. It is one tab stop, and the
// arrow keys move within it.
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Model, Worker } from "../api";
import { keyOf } from "../data/fleet";
import { href } from "../route";
import { Footer } from "./footer";
import { HEADER_HEIGHT, layoutFor, move, type Position, reveal, ROW_HEIGHT, visibleRange } from "./geometry";
import { ACTIVE_CELL_ID, HeaderRow, Row } from "./rows";
import { useViewport } from "./use_viewport";

/** By identity, so that it stays on its model when rows change places. */
interface Selection {
  model?: string;
  worker?: number;
}

/** Where the user was, for the way back from a model's page. */
let lastVisit: { address: string; top: number; left: number; selection: Selection } | undefined;

interface Props {
  rows: Model[];
  workers: Worker[];
  qualified: boolean;
  /** Of the filter. The grid must be keyed by it. */
  address: string;
}

export function Grid({ rows, workers, qualified, address }: Props) {
  const grid = useRef<HTMLDivElement>(null);
  const { top, left, width, height } = useViewport(grid);
  const [restored] = useState(lastVisit?.address === address ? lastVisit : undefined);
  const [selection, setSelection] = useState(restored?.selection ?? {});
  const measured = width > 0;
  useLayoutEffect(() => {
    if (!measured || !restored) return;
    grid.current?.scrollTo(restored.left, restored.top);
    if (restored.selection.model && document.activeElement?.matches("main, body")) grid.current?.focus();
  }, [measured, restored]);
  useLayoutEffect(() => {
    lastVisit = { address, top, left, selection };
  });

  const { nameWidth, columnWidth, labelled } = layoutFor(width, workers.length);
  const down = { offset: top, length: height - HEADER_HEIGHT, itemSize: ROW_HEIGHT };
  const across = { offset: left, length: width - nameWidth, itemSize: columnWidth };
  const [firstRow, endRow] = visibleRange(down, rows.length);
  const [first, end] = visibleRange(across, workers.length);
  const columns = useMemo(
    () => ({ nameWidth, columnWidth, labelled, first, workers: workers.slice(first, end) }),
    [nameWidth, columnWidth, labelled, first, end, workers],
  );
  const active = useMemo(() => locate(selection, rows, workers), [selection, rows, workers]);
  const activeModel = rows[active.row];
  const activeExists =
    active.row >= firstRow &&
    active.row < endRow &&
    (active.column < 0 || (active.column >= first && active.column < end));

  const select = ({ row, column }: Position) => {
    const model = rows[row];
    if (model) setSelection({ model: keyOf(model), worker: workers[column]?.id });
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.altKey || event.metaKey) return;
    if (event.key === "Enter" && activeModel) location.hash = href.model(activeModel);
    const pageRows = Math.floor(down.length / ROW_HEIGHT);
    const target = move(active, event, { rows: rows.length, columns: workers.length, pageRows });
    if (!target) return;
    event.preventDefault();
    select(target);
    grid.current?.scrollTo(reveal(across, Math.max(target.column, 0)), reveal(down, target.row));
  };
  const onClick = ({ target }: MouseEvent) => {
    const index = (name: string) => Number((target as Element).closest(`[${name}]`)?.getAttribute(name)) - 2;
    select({ row: index("aria-rowindex"), column: index("aria-colindex") });
  };

  return (
    <div class="card matrix">
      <div
        ref={grid}
        class={labelled ? "grid labelled" : "grid"}
        role="grid"
        tabIndex={0}
        aria-label="Adapters by workers"
        aria-rowcount={rows.length + 1}
        aria-colcount={workers.length + 1}
        aria-activedescendant={activeExists ? ACTIVE_CELL_ID : undefined}
        onKeyDown={onKeyDown}
        onClick={onClick}
        style={{
          "--name-width": `${nameWidth}px`,
          "--column-width": `${columnWidth}px`,
          "--row-width": `${nameWidth + workers.length * columnWidth}px`,
          "--row-height": `${ROW_HEIGHT}px`,
          "--header-height": `${HEADER_HEIGHT}px`,
        }}
      >
        <HeaderRow columns={columns} />
        <div class="body" role="rowgroup" style={{ height: `${rows.length * ROW_HEIGHT}px` }}>
          {rows.slice(firstRow, endRow).map((model, offset) => (
            <Row
              key={keyOf(model)}
              model={model}
              index={firstRow + offset}
              columns={columns}
              active={model === activeModel ? active.column : undefined}
              qualified={qualified}
            />
          ))}
        </div>
      </div>
      <Footer
        model={selection.model === undefined ? undefined : activeModel}
        worker={workers[active.column]}
        unlabelled={labelled ? undefined : rows}
      />
    </div>
  );
}

function locate(selection: Selection, rows: Model[], workers: Worker[]): Position {
  return {
    row:
      selection.model === undefined
        ? 0
        : Math.max(
            rows.findIndex((model) => keyOf(model) === selection.model),
            0,
          ),
    column: workers.findIndex((worker) => worker.id === selection.worker),
  };
}
