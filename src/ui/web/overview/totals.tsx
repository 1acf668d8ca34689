// The fleet's headline figures.
import { useMemo } from "preact/hooks";
import type { Fleet } from "../data/fleet";
import { count, decimal, NO_VALUE, percent, plural, seconds } from "../text/format";
import { hasWarning, isReadyOrIdle } from "../text/state";

export function Totals({ fleet: { models, workers, gateways, traffic } }: { fleet: Fleet }) {
  const adapters = useMemo(() => {
    const all = [...models.values()].filter((model) => model.lora);
    const ready = all.filter(isReadyOrIdle);
    const warned = ready.filter(hasWarning).length;
    return {
      all: all.length,
      ready: ready.length,
      warned,
      canaries: all.filter((model) => model.canary).length,
    };
  }, [models]);
  const readyWorkers = [...workers.values()].filter((worker) => worker.ready).length;
  const readyGateways = gateways.filter((gateway) => gateway.ready).length;
  const firstToken = traffic?.all.firstToken;
  const tokens = traffic?.tokens;
  const held = traffic && traffic.held > 0 ? `, ${count(traffic.held)} held` : "";
  const missing = gateways.length === 0 ? "needs a gateway" : "not measured";
  return (
    <dl class="card totals">
      <Total
        label="Adapters ready"
        value={count(adapters.ready)}
        unit={`of ${count(adapters.all)}`}
        detail={
          adapters.warned > 0
            ? `${count(adapters.warned)} with a warning`
            : `${count(adapters.canaries)} with a canary`
        }
      />
      <Total
        label="Workers ready"
        value={count(readyWorkers)}
        unit={`of ${count(workers.size)}`}
        detail={
          gateways.length === 0
            ? "no gateway seen"
            : `${readyGateways} of ${plural(gateways.length, "gateway")} ready`
        }
      />
      <Total
        label="Requests"
        value={traffic ? decimal(traffic.all.requests) : NO_VALUE}
        unit={traffic ? "per second" : ""}
        detail={traffic ? `${count(traffic.inFlight)} in flight${held}` : missing}
      />
      <Total
        label="Errors"
        value={traffic ? decimal(traffic.all.errors) : NO_VALUE}
        unit={traffic ? "per second" : ""}
        detail={traffic ? "over the last 10 s" : missing}
      />
      <Total
        label="Hit rate"
        value={percent(traffic?.hitRate)}
        detail={traffic ? "adapter already loaded" : missing}
      />
      <Total
        label="Tokens"
        value={tokens ? decimal(tokens.output) : NO_VALUE}
        unit={tokens && "out/s"}
        detail={tokens ? `${decimal(tokens.input)} in/s` : missing}
      />
      <Total
        label="Cached"
        value={percent(tokens?.cachedShare)}
        detail={tokens ? "of the input tokens" : missing}
      />
      <Total
        label="First token"
        value={seconds(firstToken?.p50)}
        unit={firstToken && "median"}
        detail={traffic ? `p95 ${seconds(firstToken?.p95)}` : missing}
      />
    </dl>
  );
}

function Total({
  label,
  value,
  unit,
  detail,
}: {
  label: string;
  value: string;
  unit?: string;
  detail: string;
}) {
  return (
    <div>
      <dt>{label}</dt>
      <dd>
        <b>{value}</b> {unit}
      </dd>
      <dd>{detail}</dd>
    </div>
  );
}
