// A model's conditions and its copies on workers.
import type { CopyDetails, Model, ModelDetails } from "../api";
import { Icon } from "../components/icon";
import { Card, Meter, Note, Paged, Table } from "../components/layout";
import { CopyIcon } from "../components/status";
import { Time } from "../components/time";
import { href } from "../route";
import { downloaded, downloadText } from "../text/copies";
import { NO_VALUE, shortDigest, withoutCause } from "../text/format";

/** Ready repeats another condition's message, which is shown once. */
export function ConditionsCard({
  details: { conditions, message },
  now,
}: {
  details: ModelDetails;
  now: number;
}) {
  return (
    <Card title="Conditions">
      {conditions.length === 0 && <Note>The operator has not reported on this model yet.</Note>}
      <ul class="rows">
        {conditions.map((condition) => (
          <li key={condition.type}>
            {condition.ok ? <Icon name="ok" tone="good" /> : <Icon name="warning" tone="warn" />}
            <div>
              <p>
                {condition.summary}{" "}
                <span class="tag" title={condition.reason}>
                  {condition.type}={condition.status}
                </span>
              </p>
              {!condition.ok &&
                conditions.find((each) => !each.ok && each.message === condition.message) === condition && (
                  <p class="muted">
                    {condition.reason}: {withoutCause(condition.message, message)}
                  </p>
                )}
            </div>
            <Time time={condition.since} now={now} />
          </li>
        ))}
      </ul>
    </Card>
  );
}

const ROLES = { Kept: "Kept", Demand: "On demand", Canary: "Canary" };

export function EndpointsCard({
  model,
  details: { copies, message },
}: {
  model: Model;
  details: ModelDetails;
}) {
  const unsettledFirst = [...copies].sort(
    (a, b) => Number(a.state === "Loaded") - Number(b.state === "Loaded"),
  );
  const waitsForRequests =
    model.health === "Idle" || (model.policy === "OnDemand" && model.health === "Ready");
  return (
    <Card
      title="Endpoints"
      aside={model.totalEndpoints > 0 && `${model.readyEndpoints} of ${model.totalEndpoints} ready`}
    >
      {copies.length === 0 ? (
        <Note>No worker has this model.{waitsForRequests && " The first request loads it."}</Note>
      ) : (
        <Paged items={unsettledFirst} first={8}>
          {(shown) => (
            <Table label="Endpoints" columns={["Worker", "State", "Role", "Digest"]}>
              {shown.map((copy, index) => (
                <Endpoint key={index} copy={copy} shown={message} />
              ))}
            </Table>
          )}
        </Paged>
      )}
    </Card>
  );
}

function Endpoint({ copy, shown }: { copy: CopyDetails; shown: string | undefined }) {
  const fraction = downloaded(copy);
  return (
    <tr>
      <td class="name" title={copy.worker}>
        <a href={href.matrix({ worker: copy.worker })}>{copy.worker}</a>
      </td>
      <td class="wraps">
        <span class="inline">
          <CopyIcon copy={copy} />
          {copy.state}
          {copy.reason && copy.reason !== copy.state && <span class="tag">{copy.reason}</span>}
          {fraction !== undefined && <Meter fraction={fraction} />}
        </span>
        <p class="muted">{downloadText(copy) || withoutCause(copy.message ?? "", shown)}</p>
      </td>
      <td>{ROLES[copy.role]}</td>
      <td title={copy.digest}>{copy.digest ? <code>{shortDigest(copy.digest)}</code> : NO_VALUE}</td>
    </tr>
  );
}
