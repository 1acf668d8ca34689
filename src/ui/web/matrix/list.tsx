// The adapters as a table of their state, rank, use and source.
import type { Model } from "../api";
import { AdapterName } from "../components/adapter_name";
import { Paged, Table } from "../components/layout";
import { Time } from "../components/time";
import { type Fleet, keyOf, spansNamespaces } from "../data/fleet";
import { count, NO_VALUE } from "../text/format";
import { isReadyOrIdle, loadedText, reasonText, requestsOf, warningsOf } from "../text/state";
import { LISTED_MAX, poolOf } from "./filter";

export function AdapterList({ rows, fleet }: { rows: Model[]; fleet: Fleet }) {
  const workers = new Map(fleet.bases.map((base) => [keyOf(base), base.workers]));
  const qualified = spansNamespaces(fleet);
  const hasBases = rows.some((model) => model.base !== rows[0]?.base);
  const columns = ["Adapter", "State", "Loaded", "#Rank", "#Requests", "Last use", "Source"];
  const watchedSince = rows.find((model) => model.watchedSince)?.watchedSince;
  return (
    <div class="card adapter-list">
      <Paged items={rows} first={LISTED_MAX}>
        {(shown) => (
          <Table label="Adapters" columns={hasBases ? [...columns, "Base model"] : columns}>
            {shown.map((model) => (
              <tr key={keyOf(model)}>
                <th scope="row">
                  <span class="inline">
                    <AdapterName model={model} qualified={qualified} />
                  </span>
                </th>
                <State model={model} />
                <td>{loadedText(model, workers.get(poolOf(model)) ?? 0)}</td>
                <td class="number">{model.rank ?? NO_VALUE}</td>
                <Use model={model} now={fleet.time} />
                <td class="name flexible keeps-end" title={model.source}>
                  <bdi>{model.source ? <code>{model.source}</code> : NO_VALUE}</bdi>
                </td>
                {hasBases && <td class="name">{model.base}</td>}
              </tr>
            ))}
          </Table>
        )}
      </Paged>
      <p class="matrix-footer muted">
        {watchedSince
          ? `Requests are counted since ${new Date(watchedSince).toLocaleString()}, when a gateway last started.`
          : "Requests and the last use come from gateways, and this page has no complete report from them."}
      </p>
    </div>
  );
}

function State({ model }: { model: Model }) {
  const details = [...(isReadyOrIdle(model) ? [] : [model.summary]), ...warningsOf(model)].join(" ");
  return (
    <td>
      {reasonText(model)}
      {details && (
        <p class="details muted clamp" title={details}>
          {details}
        </p>
      )}
    </td>
  );
}

function Use({ model, now }: { model: Model; now: number }) {
  const requests = model.lora ? requestsOf(model) : model.requests;
  return (
    <>
      <td class="number">{requests === undefined ? NO_VALUE : count(requests)}</td>
      <td>
        {requests === 0 ? <span class="muted">not yet</span> : <Time time={model.lastUsed} now={now} />}
      </td>
    </>
  );
}
