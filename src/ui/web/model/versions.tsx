// The stable version and the canary side by side, since the canary began.
import type { Canary, VersionTotals } from "../api";
import { Card, Table } from "../components/layout";
import { Time } from "../components/time";
import { count, decimal, NO_VALUE, seconds } from "../text/format";

const share = (fraction: number) => `${decimal(fraction * 100)}%`;

function mean(sum: number | undefined, whole: number | undefined, format: (value: number) => string) {
  return whole ? format((sum ?? 0) / whole) : NO_VALUE;
}

const ROWS: [label: string, cell: (totals: VersionTotals) => string][] = [
  ["Requests", ({ requests }) => count(requests ?? 0)],
  ["Errors", ({ errors, requests }) => mean(errors, requests, share)],
  [
    "First token, mean",
    (totals) => mean(totals.firstTokenMicroseconds, totals.answers, (value) => seconds(value / 1e6)),
  ],
  ["Output tokens, mean", ({ outputTokens, answers }) => mean(outputTokens, answers, decimal)],
  ["Ended by the model", ({ stop, answers }) => mean(stop, answers, share)],
  ["Cut at the token limit", ({ length, answers }) => mean(length, answers, share)],
  ["Ended with a tool call", ({ toolCalls, answers }) => mean(toolCalls, answers, share)],
  ["Ended otherwise", ({ otherFinish, answers }) => mean(otherFinish, answers, share)],
];

export function VersionsCard({ totals, now }: { totals: NonNullable<Canary["totals"]>; now: number }) {
  const aside = (
    <>
      counting began <Time time={totals.since} now={now} />
    </>
  );
  return (
    <Card title="Totals by version" aside={aside}>
      <Table label="Totals by version" columns={["Measure", "#Stable", "#Canary"]}>
        {ROWS.map(([label, cell]) => (
          <tr key={label}>
            <td>{label}</td>
            <td class="number">{cell(totals.stable)}</td>
            <td class="number">{cell(totals.canary)}</td>
          </tr>
        ))}
      </Table>
    </Card>
  );
}
