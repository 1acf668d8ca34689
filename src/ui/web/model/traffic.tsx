// A model's requests, errors and time to first token, by version.
import type { ModelDetails, Rates } from "../api";
import { Chart, type Line } from "../components/chart";
import { Card } from "../components/layout";
import { NoTraffic } from "../components/no_traffic";
import { decimal, seconds } from "../text/format";

type Sample = ModelDetails["series"][number];

/** A canary with little traffic has few errors per second, even if all its requests fail. */
const failedShare = ({ errors, requests }: Rates) =>
  requests > 0 ? Math.min(errors / requests, 1) : undefined;
const share = (fraction: number) => `${decimal(fraction * 100)}%`;

export function TrafficCard({ series, hasGateway }: { series: Sample[]; hasGateway: boolean }) {
  const hasCanary = series.some((sample) => sample.canary);
  const lines = (
    value: (rates: Rates) => number | undefined,
    tone: "busy" | "bad" = "busy",
  ): Line<Sample>[] => {
    const stable: Line<Sample> = { label: "stable", tone, value: (sample) => value(sample.stable) };
    if (!hasCanary) return [stable];
    return [stable, { label: "canary", tone: "canary", value: ({ canary }) => canary && value(canary) }];
  };
  return (
    <Card title="Traffic by version" aside="up to 5 minutes">
      {series.length === 0 ? (
        <NoTraffic hasGateway={hasGateway} />
      ) : (
        <div class="charts">
          <Chart
            title="Requests per second"
            samples={series}
            format={decimal}
            lines={lines((rates) => rates.requests)}
          />
          <Chart title="Failed requests" samples={series} format={share} lines={lines(failedShare, "bad")} />
          <Chart
            title="First token, p95"
            samples={series}
            format={seconds}
            lines={lines((rates) => rates.firstToken?.p95)}
          />
        </div>
      )}
    </Card>
  );
}
