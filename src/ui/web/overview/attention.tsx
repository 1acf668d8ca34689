// What is wrong, most urgent first, each with its next step.
import type { Attention } from "../api";
import { Command } from "../components/command";
import { Icon } from "../components/icon";
import { Card, Paged } from "../components/layout";
import { type Fleet, keyOf, spansNamespaces, shownName } from "../data/fleet";
import { href } from "../route";
import { count } from "../text/format";

const SUBJECTS = {
  Operator: "operator",
  Base: "base model",
  Gateway: "gateway",
  Worker: "worker",
  Model: "model",
  Tenant: "tenant",
  Graph: "graph",
};

export function AttentionCard({ fleet, isLive }: { fleet: Fleet; isLive: boolean }) {
  const { items, total } = fleet.attention;
  if (total === 0) {
    const calm = isLive ? "Nothing needs attention" : "Nothing needed attention at that time";
    return (
      <div class="card all-clear">
        <Icon name="ok" tone={isLive && fleet.seesRequests ? "good" : "muted"} />
        <h2>{fleet.seesRequests ? calm : "No problem was found, but requests could not be checked"}</h2>
      </div>
    );
  }
  const qualified = spansNamespaces(fleet);
  const aside =
    total > items.length ? (
      <>
        the first {items.length} of {count(total)} ·{" "}
        <a href={href.matrix({ state: "attention" })}>all affected adapters</a>
      </>
    ) : (
      count(total)
    );
  return (
    <Card title="Needs attention" aside={aside}>
      <Paged items={items} first={4}>
        {(shown) => (
          <ul class="rows attention">
            {shown.map((item) => (
              <Item
                key={`${item.subject} ${keyOf(item)} ${item.command} ${item.summary.replace(/\d+/g, "")}`}
                item={item}
                fleet={fleet}
                qualified={qualified}
              />
            ))}
          </ul>
        )}
      </Paged>
    </Card>
  );
}

function Item({ item, fleet, qualified }: { item: Attention; fleet: Fleet; qualified: boolean }) {
  const target = {
    Model: href.model(item),
    Worker: href.matrix({ worker: item.name }),
    Base: href.matrix({ base: item.name }),
    Gateway: undefined,
    Operator: undefined,
    Tenant: undefined,
    Graph: undefined,
  }[item.subject];
  const model = item.subject === "Model" ? fleet.models.get(keyOf(item)) : undefined;
  const name = (qualified ? `${item.namespace}/` : "") + (model ? shownName(model) : item.name);
  return (
    <li>
      {item.severity === "Error" ? <Icon name="failed" tone="bad" /> : <Icon name="warning" tone="warn" />}
      <div>
        <p>
          <b>{target ? <a href={target}>{name}</a> : name}</b>{" "}
          <span class="tag">
            {SUBJECTS[item.subject]} {item.severity.toLowerCase()}
          </span>{" "}
          {item.summary}
        </p>
        {item.message && <p class="muted clamp">{item.message}</p>}
      </div>
      <Command text={item.command} />
    </li>
  );
}
