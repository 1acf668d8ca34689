// Chooses an adapter among any number: a search narrows the list.
import { useMemo, useState } from "preact/hooks";
import type { Model } from "../api";
import { keyOf, shownName } from "../data/fleet";
import { searchModels } from "../matrix/filter";
import { count } from "../text/format";

const OPTIONS_MAX = 50;

interface Props {
  adapters: Model[];
  chosen: Model | undefined;
  qualified: boolean;
  onChoose: (key: string) => void;
}

export function Picker({ adapters, chosen, qualified, onChoose }: Props) {
  const [query, setQuery] = useState("");
  const matches = useMemo(() => searchModels(adapters, query), [adapters, query]);
  const options = matches.slice(0, OPTIONS_MAX);
  if (chosen && !options.includes(chosen)) options.unshift(chosen);
  const search = (text: string) => {
    setQuery(text);
    const found = searchModels(adapters, text);
    if (found[0] && !(chosen && found.includes(chosen))) onChoose(keyOf(found[0]));
  };
  return (
    <>
      {adapters.length > OPTIONS_MAX && (
        <label>
          {query ? `Search: ${count(matches.length)} found` : "Search"}
          <input
            type="search"
            placeholder={`${count(adapters.length)} adapters`}
            value={query}
            onInput={(event) => {
              search(event.currentTarget.value);
            }}
          />
        </label>
      )}
      <label class="wide">
        Adapter
        <select
          value={chosen ? keyOf(chosen) : ""}
          onInput={(event) => {
            onChoose(event.currentTarget.value);
          }}
        >
          {!chosen && <option value="">Choose an adapter</option>}
          {options.map((model) => (
            <option key={keyOf(model)} value={keyOf(model)}>
              {`${qualified ? `${model.namespace}/` : ""}${shownName(model)}${model.canary ? " (with a canary)" : ""}`}
            </option>
          ))}
          {matches.length > OPTIONS_MAX && <option disabled>Search to find the others</option>}
        </select>
      </label>
    </>
  );
}
