// One model: its state, traffic, copies and past, and the commands that act on it.
import type { ClientUrl, Model } from "../api";
import { Icon } from "../components/icon";
import { Blank, Note } from "../components/layout";
import { HealthBadge } from "../components/status";
import { Warnings } from "../components/warnings";
import type { Client } from "../data/client";
import { type Fleet, keyOf, type Named, shownName } from "../data/fleet";
import { href } from "../route";
import { isReadyOrIdle } from "../text/state";
import { CanaryCard, CommandsCard, FactsCard } from "./facts";
import { EventsCard, HistoryCard } from "./past";
import { ConditionsCard, EndpointsCard } from "./state";
import { TrafficCard } from "./traffic";
import { useDetails } from "./use_details";
import { VersionsCard } from "./versions";
import { WeightsCard } from "./weights";

interface Props {
  fleet: Fleet;
  client: Client;
  urls: ClientUrl[];
}

export function ModelScreen({ fleet, client, urls, named }: Props & { named: Named }) {
  const model = fleet.models.get(keyOf(named));
  if (model) return <Page fleet={fleet} client={client} urls={urls} model={model} />;
  return (
    <Blank icon="search" title="No such model">
      <p>
        This page sees no model {named.name} in the namespace {named.namespace}. It may have been deleted.
      </p>
      <a href={href.matrix()}>See all adapters</a>
    </Blank>
  );
}

function Page({ fleet, client, urls, model }: Props & { model: Model }) {
  const { details, error } = useDetails(client, model);
  const now = fleet.time;
  const address = urls.find((each) => each.namespace === model.namespace && each.base === model.base);
  const hasGateway = fleet.gateways.some((gateway) => gateway.namespace === model.namespace);
  // While the model is ready, its conditions only repeat the badge, so they come last.
  const isReady = isReadyOrIdle(model) && model.canary?.ready !== false;
  return (
    <div class="screen">
      <div class="title">
        <div>
          <div class="inline">
            <h1>{shownName(model)}</h1>
            <HealthBadge model={model} />
          </div>
          {model.health === "Ready" && model.lora ? (
            <p class="muted">
              An adapter {model.rank !== undefined && `of rank ${model.rank} `}for {model.base}
            </p>
          ) : (
            <p>{model.summary}</p>
          )}
          {details?.message && <p class="muted">{details.message}</p>}
        </div>
        {model.lora && (
          <a class="button" href={href.playground(keyOf(model))}>
            <Icon name="play" />
            Try in the playground
          </a>
        )}
      </div>
      <Warnings model={model} />
      {error && (
        <div class="banner warn">
          <Icon name="warning" />
          <p>
            The details could not be {details ? "refreshed" : "read"}: {error}
          </p>
        </div>
      )}
      {!details && !error && <Note>Loading the details…</Note>}
      {details && (
        <div class="with-sidebar">
          <div class="stack">
            {model.weights && <WeightsCard model={model} weights={model.weights} />}
            {!isReady && <ConditionsCard details={details} now={now} />}
            {model.canary?.totals && <VersionsCard totals={model.canary.totals} now={now} />}
            {model.lora && <TrafficCard series={details.series} hasGateway={hasGateway} />}
            {!model.weights && <EndpointsCard model={model} details={details} />}
            <EventsCard details={details} now={now} />
            {model.lora && <HistoryCard details={details} now={now} />}
            {isReady && <ConditionsCard details={details} now={now} />}
          </div>
          <div class="stack">
            {model.canary && <CanaryCard canary={model.canary} warnings={model.warnings} />}
            <FactsCard model={model} details={details} address={address} now={now} />
            <CommandsCard model={model} details={details} scope={fleet.scope} />
          </div>
        </div>
      )}
    </div>
  );
}
