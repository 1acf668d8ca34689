// The adapters with their filters: as a list, as a heat map, or as a matrix by workers.
import { useMemo } from "preact/hooks";
import { Blank } from "../components/layout";
import { NoModels } from "../components/no_models";
import { clientKey, type Fleet, spansNamespaces } from "../data/fleet";
import { HeatMap } from "../heat/map";
import { href } from "../route";
import { count, plural } from "../text/format";
import { type Filter, select, sortModels, sortWorkers, viewFor } from "./filter";
import { Grid } from "./grid";
import { AdapterList } from "./list";
import { Toolbar } from "./toolbar";

export function MatrixScreen({ fleet, filter }: { fleet: Fleet; filter: Filter }) {
  const models = useMemo(() => sortModels(fleet.models.values()), [fleet.models]);
  const workers = useMemo(() => sortWorkers(fleet.workers.values()), [fleet.workers]);
  const traffic = filter.order === "requests" ? fleet.traffic : null;
  const { rows, columns } = useMemo(() => {
    const requests = new Map(traffic?.models.map((each) => [clientKey(each), each.all.requests]));
    return select({ models, workers, requests }, filter);
  }, [models, workers, traffic, filter]);

  const address = href.matrix(filter);
  const view = viewFor(filter, { adapters: rows.length, workers: columns.length });
  const qualified = spansNamespaces(fleet);
  const summary = `${partOf(rows.length, models.length, "adapter")} · ${partOf(columns.length, workers.length, "worker")}`;
  return (
    <div class={view === "list" ? "screen wide" : "screen wide full"}>
      <h1 class="hidden">Adapters</h1>
      {models.length === 0 ? (
        <NoModels fleet={fleet} />
      ) : (
        <>
          <Toolbar
            filter={filter}
            view={view}
            bases={fleet.bases.map((base) => base.name)}
            summary={summary}
          />
          {rows.length === 0 ? (
            <Blank icon="search" title="No adapter matches" level="h2">
              <a href={href.matrix({ view: filter.view })}>Clear the search and the filters</a>
            </Blank>
          ) : view === "list" ? (
            <AdapterList key={address} rows={rows} fleet={fleet} />
          ) : view === "map" ? (
            <HeatMap key={address} address={address} models={rows} qualified={qualified} now={fleet.time} />
          ) : (
            <Grid key={address} address={address} rows={rows} workers={columns} qualified={qualified} />
          )}
        </>
      )}
    </div>
  );
}

function partOf(shown: number, all: number, noun: string): string {
  return shown === all ? plural(all, noun) : `${count(shown)} of ${plural(all, noun)}`;
}
