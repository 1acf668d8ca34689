// A model's health, its name as a link to its page, and its canary's share.
import type { Model } from "../api";
import { shownName } from "../data/fleet";
import { href } from "../route";
import { HealthIcon } from "./status";

interface Props {
  model: Model;
  qualified: boolean;
  tabIndex?: number;
}

export function AdapterName({ model, qualified, tabIndex }: Props) {
  return (
    <>
      <HealthIcon model={model} />
      <a class="adapter-name clip keeps-end" href={href.model(model)} tabIndex={tabIndex}>
        <bdi>
          {qualified && <span class="muted">{model.namespace}/</span>}
          {shownName(model)}
        </bdi>
      </a>
      {model.canary && <span class="tag canary">canary {model.canary.weight}%</span>}
    </>
  );
}
