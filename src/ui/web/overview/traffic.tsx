// The traffic of all gateways, and the adapters that get most of it.
import { useMemo } from "preact/hooks";
import { Chart } from "../components/chart";
import { Card, Note, Paged, Table } from "../components/layout";
import { NoTraffic } from "../components/no_traffic";
import { clientKey, clientKeysOf, type Fleet, spansNamespaces } from "../data/fleet";
import { href } from "../route";
import { clock, decimal, percent, seconds } from "../text/format";

export function TrafficCard({ fleet }: { fleet: Fleet }) {
  const first = fleet.samples[0]?.time;
  const aside = first !== undefined && (
    <>
      since <time dateTime={new Date(first).toISOString()}>{clock(first)}</time>
    </>
  );
  return (
    <Card title="Traffic" aside={aside}>
      {fleet.samples.length === 0 ? (
        <NoTraffic hasGateway={fleet.gateways.length > 0} />
      ) : (
        <div class="charts single">
          <Chart
            title="Per second"
            samples={fleet.samples}
            format={decimal}
            lines={[
              { label: "requests", tone: "busy", value: ({ all }) => all.requests },
              { label: "errors", tone: "bad", value: ({ all }) => all.errors },
            ]}
          />
        </div>
      )}
    </Card>
  );
}

export function BusiestCard({ fleet }: { fleet: Fleet }) {
  const { models, traffic } = fleet;
  const byClientKey = useMemo(
    () =>
      new Map(
        [...models.values()].flatMap((model) => clientKeysOf(model).map((key) => [key, model] as const)),
      ),
    [models],
  );
  const busy = (traffic?.models ?? []).filter((each) => each.all.requests > 0 || each.inFlight > 0);
  const hasTokens = busy.some((each) => each.tokens);
  const qualified = spansNamespaces(fleet);
  return (
    <Card title="Busiest models" aside="last 10 s">
      {busy.length === 0 && <Note>{traffic ? "No requests." : "Not measured."}</Note>}
      {busy.length > 0 && (
        <Paged items={busy} first={5}>
          {(shown) => (
            <Table
              label="Busiest models"
              columns={[
                "Model",
                "#Requests/s",
                "#Errors/s",
                "#Hit rate",
                "#First token p95",
                ...(hasTokens ? ["#Cached"] : []),
              ]}
            >
              {shown.map((each) => {
                const model = byClientKey.get(clientKey(each));
                const hasNamesake = busy.some(
                  (other) =>
                    other !== each &&
                    other.namespace === each.namespace &&
                    other.modelName === each.modelName,
                );
                const name = (qualified ? `${each.namespace}/` : "") + each.modelName;
                return (
                  <tr key={clientKey(each)}>
                    <td class="name flexible keeps-end" title={name}>
                      <bdi>{model ? <a href={href.model(model)}>{name}</a> : name}</bdi>
                      {hasNamesake && each.base && (
                        <p class="muted clip">
                          <bdi>{each.base}</bdi>
                        </p>
                      )}
                    </td>
                    <td class="number">{decimal(each.all.requests)}</td>
                    <td class="number">{decimal(each.all.errors)}</td>
                    <td class="number">{percent(each.hitRate)}</td>
                    <td class="number">{seconds(each.all.firstToken?.p95)}</td>
                    {hasTokens && <td class="number">{percent(each.tokens?.cachedShare)}</td>}
                  </tr>
                );
              })}
            </Table>
          )}
        </Paged>
      )}
    </Card>
  );
}
