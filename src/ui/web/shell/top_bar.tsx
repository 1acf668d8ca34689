// Navigation, the clients' URL, the namespace that is shown, whether the data is live, and the theme.
import { Command } from "../components/command";
import { Icon } from "../components/icon";
import type { Fleet } from "../data/fleet";
import { href, type Route } from "../route";
import type { Theme } from "../theme";
import type { Problem } from "./problem";

interface Props {
  screen: Route["screen"];
  scope: Fleet["scope"];
  /** Absent unless all base models share one. */
  url: string | undefined;
  problem: Problem | undefined;
  theme: Theme;
  onTheme: (theme: Theme) => void;
}

export function TopBar({ screen, scope, url, problem, theme, onTheme }: Props) {
  const other = theme === "dark" ? "light" : "dark";
  const current = (...screens: Route["screen"][]) => (screens.includes(screen) ? "page" : undefined);
  const { icon, tone, label } = problem ?? ({ icon: "ok", tone: "good", label: "Live" } as const);
  return (
    <header class="top-bar">
      <span class="brand" title={scope.version}>
        <img src="/icon.svg" alt="" width={20} height={20} />
        dynamod
      </span>
      <nav aria-label="Screens">
        <a href={href.overview} aria-current={current("overview")}>
          Overview
        </a>
        <a href={href.matrix()} aria-current={current("matrix", "model")}>
          Adapters
        </a>
        <a href={href.playground()} aria-current={current("playground")}>
          Playground
        </a>
      </nav>
      <div class="client-url">
        {url && (
          <>
            <span class="muted">Clients call</span>
            <Command text={url} />
          </>
        )}
      </div>
      <span class="scope clip" title={scope.server && `The API server is ${scope.server}`}>
        {scope.server && (scope.namespace || "all namespaces")}
      </span>
      <span class={`badge ${tone}`} role="status">
        <Icon name={icon} />
        {label}
      </span>
      <button
        class="plain"
        aria-label={`Use the ${other} theme`}
        title={`Use the ${other} theme`}
        onClick={() => {
          onTheme(other);
        }}
      >
        <Icon name={theme === "dark" ? "sun" : "moon"} />
      </button>
    </header>
  );
}
