// The playground: one prompt to a base model, an adapter and its canary, side by side.
import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import { limits, type Model } from "../api";
import { Icon } from "../components/icon";
import { Note } from "../components/layout";
import { NoModels } from "../components/no_models";
import { Warnings } from "../components/warnings";
import type { Client } from "../data/client";
import { type Fleet, keyOf, spansNamespaces } from "../data/fleet";
import { sortModels } from "../matrix/filter";
import { href } from "../route";
import { isReadyOrIdle } from "../text/state";
import { replaceAddress } from "../use_address";
import { isRunning } from "./answer";
import { Pane } from "./pane";
import { Picker } from "./picker";
import { type Target, useAnswers } from "./use_answers";

export function PlaygroundScreen({
  fleet,
  client,
  chosen,
}: {
  fleet: Fleet;
  client: Client;
  chosen: string;
}) {
  const adapters = useMemo(
    () => sortModels(fleet.models.values()).filter((model) => model.lora),
    [fleet.models],
  );
  const model = adapters.find((each) => keyOf(each) === chosen);
  const { answers, ask, stop } = useAnswers(client, chosen);
  const running = Object.values(answers).some(isRunning);
  const form = useRef<HTMLFormElement>(null);

  const choose = (key: string) => {
    replaceAddress(href.playground(key));
  };
  useLayoutEffect(() => {
    const suggested = chosen ? undefined : suggest(adapters);
    if (suggested) choose(keyOf(suggested));
  }, [chosen, adapters]);

  const submit = (event: Event) => {
    event.preventDefault();
    if (!model || !form.current) return;
    const fields = new FormData(form.current);
    const targets: Target[] = model.canary ? ["base", "stable", "canary"] : ["base", "stable"];
    const settings = {
      maxTokens: Number(fields.get("maxTokens")),
      temperature: Number(fields.get("temperature")),
    };
    ask(
      { namespace: model.namespace, name: model.name, prompt: fields.get("prompt") as string, ...settings },
      targets,
    );
  };
  const sendOnControlEnter = (event: KeyboardEvent) => {
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) form.current?.requestSubmit();
  };

  return (
    <div class="screen">
      <h1 class="hidden">Playground</h1>
      {adapters.length === 0 ? (
        <NoModels fleet={fleet} />
      ) : (
        <form ref={form} class="card question" onSubmit={submit}>
          <div class="fields">
            <Picker adapters={adapters} chosen={model} qualified={spansNamespaces(fleet)} onChoose={choose} />
            <label>
              Max tokens
              <input
                name="maxTokens"
                type="number"
                required
                min={1}
                max={limits.maxTokens}
                defaultValue="256"
              />
            </label>
            <label>
              Temperature
              <input name="temperature" type="number" required min={0} max={2} step={0.1} defaultValue="0" />
            </label>
          </div>
          <label>
            Prompt
            <textarea
              name="prompt"
              rows={3}
              required
              placeholder="What is the capital of France?"
              onKeyDown={sendOnControlEnter}
            />
          </label>
          <div class="inline">
            <button type="submit" class="button primary" disabled={!model}>
              <Icon name="play" />
              Send
            </button>
            <button type="button" class="button" aria-disabled={!running} onClick={stop}>
              <Icon name="stop" />
              Stop
            </button>
            <span class="muted">Ctrl+Enter sends. These are real requests to your workers.</span>
          </div>
        </form>
      )}
      {chosen && !model && adapters.length > 0 && <Note>There is no adapter {chosen}. Choose another.</Note>}
      {model && <Warnings model={model} />}
      {model?.health === "Idle" && <Note>{model.summary} An answer begins once they have started.</Note>}
      {model && (
        <div class="panes">
          <Pane title="Base model" subtitle={model.base} answer={answers.base} />
          <Pane title="Adapter" subtitle={model.modelName} answer={answers.stable} />
          {(model.canary ?? answers.canary) && (
            <Pane title="Canary" subtitle={model.canary?.source ?? ""} answer={answers.canary} />
          )}
        </div>
      )}
    </div>
  );
}

function suggest(adapters: Model[]): Model | undefined {
  return adapters.find((each) => each.canary?.ready) ?? adapters.find(isReadyOrIdle) ?? adapters[0];
}
