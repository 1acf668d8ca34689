// The busiest tenants. Without keys, they are the models that "Busiest models" does not list.
import { Card, Paged, Table } from "../components/layout";
import { type Fleet, keyOf, spansNamespaces } from "../data/fleet";
import { count, decimal, percent, seconds } from "../text/format";

const COLUMNS = [
  "#Requests/s",
  "#Errors/s",
  "#Limited/s",
  "#In flight",
  "#First token mean",
  "#Tokens in/s",
  "#Tokens out/s",
  "#Cached",
];

export function TenantsCard({ fleet }: { fleet: Fleet }) {
  if (!fleet.traffic || fleet.traffic.tenants.length === 0) return null;
  const { tenants, activeTenants } = fleet.traffic;
  const areModels = tenants.every((tenant) => tenant.isModel);
  const title = areModels ? "Other models" : "Busiest tenants";
  const columns = COLUMNS.filter((column) => !areModels || column !== "#Limited/s");
  const part = activeTenants > tenants.length ? `${count(tenants.length)} of ${count(activeTenants)}, ` : "";
  const qualified = spansNamespaces(fleet);
  return (
    <Card title={title} aside={`${part}last 10 s`}>
      <Paged items={tenants} first={5}>
        {(shown) => (
          <Table label={title} columns={[areModels ? "Model" : "Tenant", ...columns]}>
            {shown.map((tenant) => (
              <tr key={`${String(tenant.isModel)}/${keyOf(tenant)}/${tenant.base ?? ""}`}>
                <td class="name" title={tenant.base ? `${tenant.name} on ${tenant.base}` : tenant.name}>
                  {qualified ? keyOf(tenant) : tenant.name}
                </td>
                <td class="number">{decimal(tenant.all.requests)}</td>
                <td class="number">{decimal(tenant.all.errors)}</td>
                {!areModels && <td class="number">{decimal(tenant.limited)}</td>}
                <td class="number">{count(tenant.inFlight)}</td>
                <td class="number">{seconds(tenant.meanFirstToken)}</td>
                <td class="number">{decimal(tenant.tokens.input)}</td>
                <td class="number">{decimal(tenant.tokens.output)}</td>
                <td class="number">{percent(tenant.tokens.cachedShare)}</td>
              </tr>
            ))}
          </Table>
        )}
      </Paged>
    </Card>
  );
}
