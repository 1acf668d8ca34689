// Below the heat map: what its colours and marks mean, and how many adapters have each.
import { useContext, useLayoutEffect, useRef } from "preact/hooks";
import { count, plural } from "../text/format";
import { ThemeContext } from "../theme";
import { paint } from "./paint";
import { HEAT_MAX, type Mark, MARKS, type Tile } from "./tiles";

const SWATCH_PITCH = 16;
const PLAIN: Tile = { heat: 0, loaded: false, mark: undefined };

interface Props {
  tiles: Tile[];
  requestsMax: number;
  /** Whether a tile without heat is known to have had no request. */
  isWatched: boolean;
}

/** It names only what the map has. */
export function Legend({ tiles, requestsMax, isWatched }: Props) {
  const entry = (label: string, example: Partial<Tile>, matches: (tile: Tile) => boolean) => {
    const number = tiles.filter(matches).length;
    return (
      number > 0 && (
        <li key={label} class="inline">
          <Swatch tiles={[{ ...PLAIN, ...example }]} />
          {label} <b>{count(number)}</b>
        </li>
      )
    );
  };
  const heats = Array.from({ length: HEAT_MAX }, (_, index) => ({ ...PLAIN, heat: index + 1 }));
  return (
    <ul class="matrix-footer legend" aria-label="Legend">
      {requestsMax > 1 ? (
        <li class="inline">
          1 <Swatch tiles={heats} /> {plural(requestsMax, "request")}
        </li>
      ) : (
        entry("Used", { heat: 1 }, (tile) => tile.heat > 0)
      )}
      {entry(isWatched ? "No requests" : "Use not measured", {}, (tile) => tile.heat === 0 && !tile.mark)}
      {entry("Loaded", { loaded: true }, (tile) => tile.loaded)}
      {(Object.keys(MARKS) as Mark[]).map((mark) =>
        entry(MARKS[mark], { mark }, (tile) => tile.mark === mark),
      )}
    </ul>
  );
}

function Swatch({ tiles }: { tiles: Tile[] }) {
  const canvas = useRef<HTMLCanvasElement>(null);
  const theme = useContext(ThemeContext);
  const [width, height] = [tiles.length * SWATCH_PITCH, SWATCH_PITCH];
  useLayoutEffect(() => {
    const tiling = { pitch: SWATCH_PITCH, columns: tiles.length, rows: 1 };
    if (canvas.current) paint(canvas.current, tiles, tiling, { width, height, top: 0 });
  }, [tiles, width, height, theme]);
  return <canvas ref={canvas} aria-hidden="true" style={{ width: `${width}px`, height: `${height}px` }} />;
}
