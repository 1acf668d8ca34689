// A managed base model's pin, and the progress or the failure of each worker that lacks its files.
import type { Model, StartingWorker, Weights } from "../api";
import { Icon } from "../components/icon";
import { Card, Meter, Note, Paged, Table } from "../components/layout";
import { href } from "../route";
import { bytes, count, NO_VALUE, plural, shortDigest } from "../text/format";

function verifiedText({ readyWorkers, totalWorkers }: Weights): string {
  return `verified on ${count(readyWorkers)} of ${plural(totalWorkers, "worker")}`;
}

export function WeightsCard({ model, weights }: { model: Model; weights: Weights }) {
  const unlisted = weights.totalWorkers - weights.readyWorkers - weights.workers.length;
  return (
    <Card title="Weights" aside={weights.totalWorkers > 0 && verifiedText(weights)}>
      {weights.totalWorkers === 0 && model.health === "Idle" && (
        <Note>The workers verify these weights when they wake.</Note>
      )}
      {weights.totalWorkers === 0 && model.health !== "Idle" && (
        <Note>
          No pod starts from these weights. To use them, give a workload the annotation{" "}
          <code>dynamod.dev/weights: {model.name}</code>.
        </Note>
      )}
      {weights.totalWorkers > 0 && weights.readyWorkers >= weights.totalWorkers && (
        <Note>Every worker that names this model has verified its files.</Note>
      )}
      {weights.workers.length > 0 && (
        <Paged items={weights.workers} first={8}>
          {(shown) => (
            <Table label="Starting workers" columns={["Worker", "State", "#From the source", "#From peers"]}>
              {shown.map((worker) => (
                <Starting key={worker.name} worker={worker} size={weights.sizeBytes} />
              ))}
            </Table>
          )}
        </Paged>
      )}
      {unlisted > 0 && <Note>The status leaves out {plural(unlisted, "more starting worker")}.</Note>}
      {weights.codeFiles > 0 && weights.digest && (
        <Note>
          The model has {plural(weights.codeFiles, "Python file")}, which an engine gets only if they are
          approved or signed. If an engine fails to start without them, review them, and set{" "}
          <code>
            dynamod.dev/weights: {model.name}@{weights.digest}
          </code>
        </Note>
      )}
    </Card>
  );
}

function Starting({ worker, size }: { worker: StartingWorker; size: number }) {
  const hasBar = !worker.failed && size > 0;
  return (
    <tr>
      <td class="name" title={worker.name}>
        {worker.name}
      </td>
      <td class="wraps">
        <span class="inline">
          {worker.failed ? <Icon name="failed" tone="bad" /> : <Icon name="download" tone="busy" />}
          {worker.failed ? "Failed" : worker.reason}
          {worker.failed && <span class="tag">{worker.reason}</span>}
          {hasBar && <Meter fraction={worker.doneBytes / size} />}
        </span>
        {hasBar && (
          <p class="muted">
            {bytes(worker.doneBytes)} of {bytes(size)}
          </p>
        )}
        {worker.message && <p class="muted">{worker.message}</p>}
      </td>
      <td class="number">{worker.sourceBytes > 0 ? bytes(worker.sourceBytes) : NO_VALUE}</td>
      <td class="number">{worker.peerBytes > 0 ? bytes(worker.peerBytes) : NO_VALUE}</td>
    </tr>
  );
}

/** For the overview; nothing if no base model is managed. */
export function ManagedWeightsCard({ models }: { models: Iterable<Model> }) {
  const managed = [...models]
    .flatMap((model) => (model.weights ? [{ model, weights: model.weights }] : []))
    .sort((a, b) => b.weights.workers.length - a.weights.workers.length);
  if (managed.length === 0) return null;
  return (
    <Card title="Managed weights">
      <Paged items={managed} first={10}>
        {(shown) => (
          <Table
            label="Managed weights"
            columns={["Name", "Namespace", "Workers", "Revision", "Digest", "#Size"]}
          >
            {shown.map(({ model, weights }) => (
              <tr key={`${model.namespace}/${model.name}`}>
                <td class="name">
                  <a href={href.model(model)}>{model.name}</a>
                </td>
                <td>{model.namespace}</td>
                <td>
                  <Summary weights={weights} />
                </td>
                <td title={weights.revision}>
                  {weights.revision ? <code>{shortRevision(weights.revision)}</code> : "not pinned yet"}
                </td>
                <td title={weights.digest}>
                  {weights.digest ? <code>{shortDigest(weights.digest)}</code> : NO_VALUE}
                </td>
                <td class="number">{weights.sizeBytes > 0 ? bytes(weights.sizeBytes) : NO_VALUE}</td>
              </tr>
            ))}
          </Table>
        )}
      </Paged>
    </Card>
  );
}

function shortRevision(revision: string): string {
  return revision.replace(/([0-9a-f]{12})[0-9a-f]+$/, "$1");
}

function Summary({ weights }: { weights: Weights }) {
  if (weights.totalWorkers === 0) return <span class="muted">no pod uses it</span>;
  const failed = weights.workers.filter((worker) => worker.failed).length;
  const isDone = weights.readyWorkers >= weights.totalWorkers;
  return (
    <span class="inline">
      {failed > 0 && <Icon name="failed" tone="bad" />}
      {failed === 0 && (isDone ? <Icon name="ok" tone="good" /> : <Icon name="download" tone="busy" />)}
      {count(weights.readyWorkers)} of {count(weights.totalWorkers)} verified
      {failed > 0 && `, ${count(failed)} failed`}
    </span>
  );
}
