// The frame of the page, and which screen it shows.
import { useLayoutEffect, useRef } from "preact/hooks";
import type { ClientUrl } from "./api";
import { Blank } from "./components/layout";
import type { Client } from "./data/client";
import { type Fleet, keyOf } from "./data/fleet";
import { commonUrl } from "./data/urls";
import { useFleet } from "./data/use_fleet";
import { useUrls } from "./data/use_urls";
import { MatrixScreen } from "./matrix/screen";
import { ModelScreen } from "./model/screen";
import { OverviewScreen } from "./overview/screen";
import { PlaygroundScreen } from "./playground/screen";
import { href, type Route } from "./route";
import { Banners, ProblemScreen } from "./shell/notices";
import { problemOf } from "./shell/problem";
import { TopBar } from "./shell/top_bar";
import { ThemeContext, useTheme } from "./theme";
import { useAddress } from "./use_address";

const TITLES = {
  overview: "Overview",
  matrix: "Adapters",
  playground: "Playground",
  unknown: "No such page",
};

export function App() {
  const { route, client } = useAddress();
  const live = useFleet(client);
  const [theme, chooseTheme] = useTheme();
  const problem = problemOf(live, client.token !== "");
  const urls = useUrls(client, live.fleet, !problem);
  const title = route.screen === "model" ? route.model.name : TITLES[route.screen];

  const main = useRef<HTMLElement>(null);
  const shown = useRef(title);
  useLayoutEffect(() => {
    document.title = `${title} · dynamod`;
    if (shown.current === title) return;
    shown.current = title;
    // As after loading a page: the keyboard starts at the new content, unless that has taken the focus.
    main.current?.scrollTo(0, 0);
    if (!main.current?.contains(document.activeElement)) main.current?.focus();
  }, [title]);

  return (
    <ThemeContext.Provider value={theme}>
      <button class="skip" onClick={() => main.current?.focus()}>
        Skip to content
      </button>
      <TopBar
        screen={route.screen}
        scope={live.fleet.scope}
        url={problem?.blocking ? undefined : commonUrl(urls)}
        problem={problem}
        theme={theme}
        onTheme={chooseTheme}
      />
      <main ref={main} tabIndex={-1}>
        {problem?.blocking ? (
          <ProblemScreen problem={problem} />
        ) : (
          <>
            <Banners problem={problem} notices={live.fleet.notices} />
            <Screen route={route} fleet={live.fleet} client={client} urls={urls} isLive={!problem} />
          </>
        )}
      </main>
    </ThemeContext.Provider>
  );
}

function Screen({
  route,
  fleet,
  client,
  urls,
  isLive,
}: {
  route: Route;
  fleet: Fleet;
  client: Client;
  urls: ClientUrl[];
  isLive: boolean;
}) {
  switch (route.screen) {
    case "overview":
      return <OverviewScreen fleet={fleet} urls={urls} isLive={isLive} />;
    case "matrix":
      return <MatrixScreen fleet={fleet} filter={route.filter} />;
    case "model":
      return (
        <ModelScreen key={keyOf(route.model)} fleet={fleet} client={client} urls={urls} named={route.model} />
      );
    case "playground":
      return <PlaygroundScreen fleet={fleet} client={client} chosen={route.model} />;
    case "unknown":
      return (
        <Blank icon="search" title="No such page">
          <a href={href.overview}>Go to the overview</a>
        </Blank>
      );
  }
}
