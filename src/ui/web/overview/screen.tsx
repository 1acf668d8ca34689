// The overview: what needs attention, then totals, traffic and capacity.
import type { ClientUrl } from "../api";
import { NoModels } from "../components/no_models";
import type { Fleet } from "../data/fleet";
import { ManagedWeightsCard } from "../model/weights";
import { AttentionCard } from "./attention";
import { BasesCard } from "./bases";
import { ClientsCard } from "./clients";
import { LoadCard } from "./load";
import { TenantsCard } from "./tenants";
import { Totals } from "./totals";
import { BusiestCard, TrafficCard } from "./traffic";

export function OverviewScreen({
  fleet,
  urls,
  isLive,
}: {
  fleet: Fleet;
  urls: ClientUrl[];
  isLive: boolean;
}) {
  const hasModels = fleet.models.size > 0;
  return (
    <div class="screen">
      <h1 class="hidden">Overview</h1>
      {(hasModels || fleet.attention.total > 0) && <AttentionCard fleet={fleet} isLive={isLive} />}
      <ClientsCard fleet={fleet} urls={urls} />
      {hasModels ? (
        <>
          <Totals fleet={fleet} />
          <div class="halves">
            <TrafficCard fleet={fleet} />
            <BusiestCard fleet={fleet} />
          </div>
        </>
      ) : (
        <NoModels fleet={fleet} />
      )}
      <LoadCard fleet={fleet} />
      <TenantsCard fleet={fleet} />
      <ManagedWeightsCard models={fleet.models.values()} />
      {fleet.bases.length > 0 && <BasesCard fleet={fleet} />}
      <p class="colophon muted">
        {fleet.scope.version} · API server {fleet.scope.server}
      </p>
    </div>
  );
}
