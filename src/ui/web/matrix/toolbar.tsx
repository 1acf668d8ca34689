// The search, the filters and the choice of a view. They live in the address.
import { useLayoutEffect, useRef } from "preact/hooks";
import { Icon } from "../components/icon";
import { href } from "../route";
import { replaceAddress } from "../use_address";
import { type Filter, ORDERS, STATES, type View, VIEWS } from "./filter";

interface Props {
  filter: Filter;
  /** The one that is shown, whether or not the filter names it. */
  view: View;
  bases: string[];
  summary: string;
}

export function Toolbar({ filter, view, bases, summary }: Props) {
  const search = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      if (event.key !== "/" || event.ctrlKey || event.metaKey || event.target instanceof HTMLInputElement)
        return;
      event.preventDefault();
      search.current?.select();
      search.current?.focus();
    };
    addEventListener("keydown", onKeyDown);
    return () => {
      removeEventListener("keydown", onKeyDown);
    };
  }, []);
  const bind = (name: keyof Filter) => ({
    value: filter[name],
    onInput: (event: { currentTarget: { value: string } }) => {
      replaceAddress(href.matrix({ ...filter, [name]: event.currentTarget.value }));
    },
  });
  return (
    <div class="toolbar" role="search">
      <label class="search">
        <Icon name="search" tone="muted" />
        <input
          ref={search}
          type="search"
          aria-label="Search adapters"
          placeholder="Search adapters"
          spellcheck={false}
          {...bind("q")}
        />
        {!filter.q && <kbd>/</kbd>}
      </label>
      <input
        type="search"
        aria-label="Worker or node"
        placeholder="Worker or node"
        spellcheck={false}
        {...bind("worker")}
      />
      <select aria-label="State" {...bind("state")}>
        {Object.entries(STATES).map(([value, { label }]) => (
          <option key={value} value={value}>
            {label}
          </option>
        ))}
      </select>
      <select aria-label="Base model" {...bind("base")}>
        {[...new Set(["", ...bases, filter.base])].map((base) => (
          <option key={base} value={base}>
            {base || "Any base model"}
          </option>
        ))}
      </select>
      <select aria-label="Order" {...bind("order")}>
        {Object.entries(ORDERS).map(([value, label]) => (
          <option key={value} value={value}>
            {label}
          </option>
        ))}
      </select>
      <span class="summary muted" aria-live="polite">
        {summary}
      </span>
      <div class="segments" role="radiogroup" aria-label="View">
        {Object.entries(VIEWS).map(([value, label]) => (
          <label key={value}>
            <input type="radio" name="view" {...bind("view")} value={value} checked={value === view} />
            {label}
          </label>
        ))}
      </div>
    </div>
  );
}
