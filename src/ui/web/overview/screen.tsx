// The overview: what needs attention, then totals, traffic and capacity.
import { NoModels } from "../components/no_models";
import type { Fleet } from "../data/fleet";
import { ManagedWeightsCard } from "../model/weights";
import { AttentionCard } from "./attention";
import { BasesCard } from "./bases";
import { LoadCard } from "./load";
import { TenantsCard } from "./tenants";
import { Totals } from "./totals";
import { BusiestCard, TrafficCard } from "./traffic";

export function OverviewScreen({ fleet, isLive }: { fleet: Fleet; isLive: boolean }) {
  const hasModels = fleet.models.size > 0;
  return (
    <div class="screen">
      <h1 class="hidden">Overview</h1>
      {(hasModels || fleet.attention.total > 0) && <AttentionCard fleet={fleet} isLive={isLive} />}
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
    </div>
  );
}
