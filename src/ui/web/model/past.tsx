// A model's events and earlier sources.
import type { ModelDetails } from "../api";
import { Icon } from "../components/icon";
import { Card, Note, Paged, Table } from "../components/layout";
import { Time } from "../components/time";
import { count, NO_VALUE, shortDigest, withoutCause } from "../text/format";

interface Props {
  details: ModelDetails;
  now: number;
}

export function EventsCard({ details: { events, eventsProblem, message }, now }: Props) {
  return (
    <Card title="Events">
      {events.length === 0 && <Note>{eventsProblem ?? "No recent events."}</Note>}
      <Paged items={events} first={6}>
        {(shown) => (
          <ul class="rows">
            {shown.map((event, index) => (
              <li key={index}>
                {event.type === "Warning" ? (
                  <Icon name="warning" tone="warn" />
                ) : (
                  <Icon name="info" tone="muted" />
                )}
                <p>
                  <span class="hidden">{event.type}: </span>
                  <b>{event.reason}</b> {withoutCause(event.message, message)}{" "}
                  {event.count > 1 && <span class="tag">{count(event.count)} times</span>}
                </p>
                <Time time={event.time} now={now} />
              </li>
            ))}
          </ul>
        )}
      </Paged>
    </Card>
  );
}

export function HistoryCard({ details: { history, historyProblem }, now }: Props) {
  return (
    <Card title="History">
      {history.length === 0 ? (
        <Note>{historyProblem ?? "No earlier source is recorded."}</Note>
      ) : (
        <Table label="History" columns={["Revision", "Source", "Digest", "Rollout", "Replaced"]}>
          {history.map((past) => (
            <tr key={past.revision}>
              <td>{past.revision}</td>
              <td class="wraps">
                <code>{past.source}</code>
              </td>
              <td title={past.digest}>{past.digest ? <code>{shortDigest(past.digest)}</code> : NO_VALUE}</td>
              <td>{past.served ? "Served" : "Not completed"}</td>
              <td>
                <Time time={past.time} now={now} />
              </td>
            </tr>
          ))}
        </Table>
      )}
    </Card>
  );
}
