// The shapes of a model's health and of a copy's state.
import type { CopyState, Health, Model } from "../api";
import type { CopyStatus } from "../text/copies";
import { hasWarning, healthText, isReadyOrIdle } from "../text/state";
import { Icon, type IconName, type Tone } from "./icon";

interface Look {
  name: IconName;
  tone: Tone;
}

const HEALTH: Record<Health, Look> = {
  Failed: { name: "failed", tone: "bad" },
  Degraded: { name: "warning", tone: "warn" },
  Progressing: { name: "half", tone: "busy" },
  Suspended: { name: "paused", tone: "muted" },
  Idle: { name: "moon", tone: "muted" },
  Ready: { name: "ok", tone: "good" },
};

const COPY: Record<CopyState, Look> = {
  Waiting: { name: "waiting", tone: "muted" },
  Fetching: { name: "download", tone: "busy" },
  Verifying: { name: "search", tone: "busy" },
  Loading: { name: "half", tone: "busy" },
  Loaded: { name: "ok", tone: "good" },
  Unloading: { name: "unload", tone: "muted" },
  Failed: { name: "failed", tone: "bad" },
  Unavailable: { name: "unavailable", tone: "warn" },
};

function lookOf(model: Model): Look {
  return HEALTH[isReadyOrIdle(model) && hasWarning(model) ? "Degraded" : model.health];
}

export function HealthIcon({ model }: { model: Model }) {
  return <Icon {...lookOf(model)} />;
}

export function HealthBadge({ model }: { model: Model }) {
  return (
    <span class={`badge ${lookOf(model).tone}`}>
      <HealthIcon model={model} />
      {healthText(model)}
    </span>
  );
}

export function CopyIcon({ copy: { state, role } }: { copy: CopyStatus }) {
  if (state === "Loaded" && role === "Canary") return <Icon name="canary" tone="canary" />;
  return (
    <>
      {role === "Canary" && <Icon name="canaryOutline" tone="canary" />}
      <Icon {...COPY[state]} />
    </>
  );
}
