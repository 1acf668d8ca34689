// The side of a model's page: its canary, its spec, and commands.
import type { ComponentChildren } from "preact";
import type { Canary, ClientUrl, Model, ModelDetails, Scope } from "../api";
import { Command } from "../components/command";
import { Icon } from "../components/icon";
import { Card, Meter } from "../components/layout";
import { Time } from "../components/time";
import { href } from "../route";
import { commandsFor } from "../text/commands";
import { bytes, count, plural } from "../text/format";

const POLICIES = { All: "On every worker", Replicas: "A fixed number of copies", OnDemand: "On demand" };

export function CanaryCard({ canary, warnings = [] }: { canary: Canary; warnings?: string[] }) {
  const isWarned = warnings.some((warning) => warning.startsWith("canary: "));
  const ready = isWarned ? "Ready, with a warning" : "Ready";
  return (
    <Card title="Canary" aside={canary.weight !== canary.wantedWeight && `${canary.wantedWeight}% requested`}>
      <div class="split">
        <span>
          canary <b>{canary.weight}%</b>
        </span>
        <span>
          stable <b>{100 - canary.weight}%</b>
        </span>
        <Meter fraction={canary.weight / 100} tone="canary" />
      </div>
      <dl class="facts">
        <Fact name="State">
          <span class="inline">
            {canary.ready && !isWarned ? <Icon name="ok" tone="good" /> : <Icon name="warning" tone="warn" />}
            {canary.ready ? ready : (canary.reason ?? "Not ready")}
          </span>
        </Fact>
        <Fact name="Source">{canary.source && <code>{canary.source}</code>}</Fact>
        <Fact name="Digest">{canary.digest && <code>{canary.digest}</code>}</Fact>
      </dl>
    </Card>
  );
}

interface FactsProps {
  model: Model;
  details: ModelDetails;
  address: ClientUrl | undefined;
  now: number;
}

export function FactsCard({ model, details, address, now }: FactsProps) {
  const prefix = (model.lora && address?.adapterPrefix) || "";
  return (
    <Card title="Details">
      <dl class="facts">
        <Fact name="Served as">{prefix + model.modelName}</Fact>
        <Fact name="URL">{address?.url && <code>{address.url}</code>}</Fact>
        <Fact name="Namespace">{model.namespace}</Fact>
        <Fact name="Base model">
          <a href={href.matrix({ base: model.base })}>{model.base}</a>
        </Fact>
        <Fact name="Rank">{model.rank}</Fact>
        <Fact name="Placement">{model.lora && POLICIES[model.policy]}</Fact>
        <Fact name="Source">{details.source && <code>{details.source}</code>}</Fact>
        <Fact name="Digest">
          {details.digest ? (
            <code>{details.digest}</code>
          ) : (
            model.lora && model.policy === "OnDemand" && "None yet: its weights are not checked"
          )}
        </Fact>
        <Fact name="Revision">{details.revision && <code>{details.revision}</code>}</Fact>
        <Fact name="Size">
          {model.weights?.revision &&
            `${bytes(model.weights.sizeBytes)} in ${plural(model.weights.files, "file")}`}
        </Fact>
        <Fact name="Requests">{model.requests && count(model.requests)}</Fact>
        <Fact name="Last used">
          {model.lastUsed ? (
            <Time time={model.lastUsed} now={now} />
          ) : (
            model.watchedSince && "Not while watched"
          )}
        </Fact>
        <Fact name="Watched from">{model.watchedSince && <Time time={model.watchedSince} now={now} />}</Fact>
        <Fact name="Created">{details.created && <Time time={details.created} now={now} />}</Fact>
      </dl>
    </Card>
  );
}

function Fact({ name, children }: { name: string; children: ComponentChildren }) {
  if (!children) return null;
  return (
    <>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </>
  );
}

export function CommandsCard({
  model,
  details,
  scope,
}: {
  model: Model;
  details: ModelDetails;
  scope: Scope;
}) {
  const suggestions = commandsFor(
    scope,
    model,
    details.history.some((past) => past.served),
  );
  return (
    <Card title="Commands">
      <ul class="commands">
        {suggestions.map(({ purpose, command }) => (
          <li key={purpose}>
            {purpose}
            <Command text={command} />
          </li>
        ))}
      </ul>
    </Card>
  );
}
