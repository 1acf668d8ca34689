// Base models with their workers, adapters and slots.
import { useMemo } from "preact/hooks";
import type { Base } from "../api";
import { Icon } from "../components/icon";
import { Card, Meter, Paged, Table } from "../components/layout";
import { Time } from "../components/time";
import { type Fleet, keyOf } from "../data/fleet";
import { href } from "../route";
import { count, NO_VALUE } from "../text/format";
import { hasWarning, isReadyOrIdle } from "../text/state";

export function BasesCard({ fleet }: { fleet: Fleet }) {
  const warned = useMemo(
    () => [...fleet.models.values()].filter((model) => isReadyOrIdle(model) && hasWarning(model)),
    [fleet.models],
  );
  const warnedOf = (base: Base) =>
    warned.filter((model) => model.namespace === base.namespace && model.base === base.name).length;
  return (
    <Card title="Base models">
      <Paged items={fleet.bases} first={10}>
        {(shown) => (
          <Table
            label="Base models"
            columns={[
              "Name",
              "Namespace",
              "Workers ready",
              "Adapters ready",
              "Adapters unused",
              "Slots used",
            ]}
          >
            {shown.map((base) => (
              <tr key={keyOf(base)}>
                <td class="name">
                  <a href={href.matrix({ base: base.name })}>{base.name}</a>
                </td>
                <td>{base.namespace}</td>
                <td>
                  {base.idleState === "Idle" || base.idleState === "Waking" ? (
                    <span class="inline">
                      <Icon name="moon" tone="muted" />
                      {base.idleState}
                    </span>
                  ) : base.workers === 0 ? (
                    <span class="inline">
                      <Icon name="failed" tone="bad" />
                      none
                    </span>
                  ) : (
                    <Ready ready={base.readyWorkers} all={base.workers} />
                  )}
                </td>
                <td>
                  <Ready ready={base.readyAdapters} all={base.adapters} warned={warnedOf(base)} />
                </td>
                <td>
                  {base.watchedSince === undefined ? (
                    NO_VALUE
                  ) : (
                    <>
                      <a href={href.matrix({ base: base.name, state: "unused" })}>
                        {count(base.unusedAdapters)} unused
                      </a>{" "}
                      <span class="muted">
                        (watching began <Time time={base.watchedSince} now={fleet.time} />)
                      </span>
                    </>
                  )}
                </td>
                <td>
                  <span class="inline">
                    {base.slots > 0 && <Meter fraction={base.slotsUsed / base.slots} />}
                    {count(base.slotsUsed)}
                    {base.slots > 0 && ` of ${count(base.slots)}`}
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

function Ready({ ready, all, warned = 0 }: { ready: number; all: number; warned?: number }) {
  return (
    <span class="inline">
      {ready === all && warned === 0 ? <Icon name="ok" tone="good" /> : <Icon name="warning" tone="warn" />}
      {count(ready)} of {count(all)}
      {warned > 0 && `, ${count(warned)} with a warning`}
    </span>
  );
}
