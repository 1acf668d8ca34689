// How busy each base model is, and what it is short of.
import { Icon } from "../components/icon";
import { Card, Meter, Paged, Table } from "../components/layout";
import { type Fleet, keyOf, spansNamespaces } from "../data/fleet";
import { count, NO_VALUE, percent, seconds } from "../text/format";

const COLUMNS = ["Base model", "#Running", "#Waiting", "#Mean wait", "KV cache used", "Capacity"];

export function LoadCard({ fleet }: { fleet: Fleet }) {
  const loads = fleet.bases
    .flatMap(({ load, ...base }) => (load ? [{ base, load }] : []))
    .sort((a, b) => Number(a.load.shortage === "None") - Number(b.load.shortage === "None"));
  if (loads.length === 0) return null;
  const qualified = spansNamespaces(fleet);
  return (
    <Card title="Load" aside="now; the wait is that of the last 30 s">
      <Paged items={loads} first={5}>
        {(shown) => (
          <Table label="Load" columns={COLUMNS}>
            {shown.map(({ base, load }) => (
              <tr key={keyOf(base)}>
                <td class="name">{qualified ? keyOf(base) : base.name}</td>
                <td class="number">{count(load.running)}</td>
                <td class="number">{count(load.waiting)}</td>
                <td class="number">{seconds(load.wait)}</td>
                <td>
                  {load.kvCache === undefined ? (
                    NO_VALUE
                  ) : (
                    <span class="inline">
                      <Meter fraction={load.kvCache} />
                      {percent(load.kvCache)}
                    </span>
                  )}
                </td>
                <td>
                  <span class="inline">
                    {load.shortage === "None" ? (
                      <Icon name="ok" tone="good" />
                    ) : (
                      <Icon name="warning" tone="warn" />
                    )}
                    {load.advice}
                  </span>
                </td>
              </tr>
            ))}
          </Table>
        )}
      </Paged>
    </Card>
  );
}
