// The heat map: one tile for each adapter, coloured by its requests. It is one tab stop, and the arrow
// keys move within it. Only the tile under the pointer or the keyboard is an element.
import { useContext, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Model } from "../api";
import { HealthIcon } from "../components/status";
import { keyOf, shownName } from "../data/fleet";
import { reveal } from "../matrix/geometry";
import { useViewport } from "../matrix/use_viewport";
import { href } from "../route";
import { ago, plural } from "../text/format";
import { loadedOn, reasonText, requestsOf, warningsOf } from "../text/state";
import { ThemeContext } from "../theme";
import { Legend } from "./legend";
import { paint, tileSize } from "./paint";
import { cornerOf, moveTile, tileAt, tilesOf, tilingFor } from "./tiles";

const ACTIVE_TILE_ID = "active-tile";
const TIP_WIDTH = 280;

/** The adapter that was opened last, for the way back from its page. */
let lastOpened: { address: string; model: string } | undefined;

interface Props {
  models: Model[];
  qualified: boolean;
  now: number;
  /** Of the filter. The map must be keyed by it. */
  address: string;
}

export function HeatMap({ models, qualified, now, address }: Props) {
  const area = useRef<HTMLDivElement>(null);
  const canvas = useRef<HTMLCanvasElement>(null);
  const theme = useContext(ThemeContext);
  const { top, width, height } = useViewport(area);
  const { tiles, requestsMax } = useMemo(() => tilesOf(models), [models]);
  const tiling = useMemo(() => tilingFor(models.length, width, height), [models.length, width, height]);
  useLayoutEffect(() => {
    if (canvas.current) paint(canvas.current, tiles, tiling, { top, width, height });
  }, [tiles, tiling, top, width, height, theme]);

  // The pointer stays at its place when tiles move, and the keyboard stays on its adapter.
  const [pointer, setPointer] = useState<{ x: number; y: number }>();
  const [chosen, setChosen] = useState(lastOpened?.address === address ? lastOpened.model : undefined);
  const [hasKeyboard, setHasKeyboard] = useState(false);
  const chosenIndex = useMemo(
    () =>
      Math.max(
        models.findIndex((each) => keyOf(each) === chosen),
        0,
      ),
    [models, chosen],
  );
  const pointAt = ({ clientX, clientY }: MouseEvent) => {
    const box = area.current?.getBoundingClientRect();
    return { x: clientX - (box?.left ?? 0), y: clientY - (box?.top ?? 0) };
  };
  const indexAt = ({ x, y }: { x: number; y: number }) => tileAt(tiling, models.length, x, y + top);
  const index = pointer ? indexAt(pointer) : hasKeyboard ? chosenIndex : undefined;
  const model = index === undefined ? undefined : models[index];

  const open = (target: Model | undefined) => {
    if (!target) return;
    lastOpened = { address, model: keyOf(target) };
    location.hash = href.model(target);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.altKey || event.metaKey) return;
    if (event.key === "Enter") open(model);
    const target = moveTile(tiling, models.length, index ?? chosenIndex, event.key) ?? -1;
    if (!models[target]) return;
    event.preventDefault();
    setPointer(undefined);
    setHasKeyboard(true);
    setChosen(keyOf(models[target]));
    const row = Math.floor(target / tiling.columns);
    area.current?.scrollTo(0, reveal({ offset: top, length: height, itemSize: tiling.pitch }, row));
  };

  const { x, y } = cornerOf(tiling, index ?? 0);
  const size = `${tileSize(tiling.pitch)}px`;
  const name = model && (qualified ? `${model.namespace}/` : "") + shownName(model);
  const tipPlace = {
    left: `${Math.max(Math.min(x, width - TIP_WIDTH), 0)}px`,
    width: `${TIP_WIDTH}px`,
    ...(y - top < height / 2
      ? { top: `${y - top + tiling.pitch + 4}px` }
      : { bottom: `${height - y + top + 6}px` }),
  };
  return (
    <div class="card matrix heat">
      <div class="frame">
        <div
          ref={area}
          class={model ? "tiles on-tile" : "tiles"}
          role="listbox"
          tabIndex={0}
          aria-label="Adapters by requests"
          aria-activedescendant={model && ACTIVE_TILE_ID}
          onKeyDown={onKeyDown}
          onFocus={({ currentTarget }) => {
            setHasKeyboard(currentTarget.matches(":focus-visible"));
          }}
          onBlur={() => {
            setHasKeyboard(false);
          }}
          onPointerMove={(event) => {
            setPointer(pointAt(event));
          }}
          onPointerLeave={() => {
            setPointer(undefined);
          }}
          onClick={(event) => {
            open(models[indexAt(pointAt(event)) ?? -1]);
          }}
        >
          <div style={{ height: `${Math.max(tiling.rows * tiling.pitch, height)}px` }}>
            <canvas ref={canvas} aria-hidden="true" style={{ width: `${width}px`, height: `${height}px` }} />
          </div>
          {model && index !== undefined && (
            <div
              id={ACTIVE_TILE_ID}
              role="option"
              aria-selected="true"
              aria-label={[name, ...factsOf(model, now)].join(". ")}
              aria-posinset={index + 1}
              aria-setsize={models.length}
              style={{ left: `${x}px`, top: `${y}px`, width: size, height: size }}
            />
          )}
        </div>
        {model && (
          <div class="tip" aria-hidden="true" style={tipPlace}>
            <p class="inline">
              <HealthIcon model={model} />
              <b class="clip">{name}</b>
            </p>
            {factsOf(model, now).map((fact) => (
              <p key={fact} class="muted clamp">
                {fact}
              </p>
            ))}
          </div>
        )}
      </div>
      <Legend tiles={tiles} requestsMax={requestsMax} isWatched={models.some((each) => each.watchedSince)} />
    </div>
  );
}

function factsOf(model: Model, now: number): string[] {
  const loaded = loadedOn(model);
  const requests = requestsOf(model);
  const line = (...parts: (string | false | undefined)[]) => parts.filter(Boolean).join(" · ");
  return [
    line(
      reasonText(model),
      model.lora && (loaded > 0 ? `loaded on ${plural(loaded, "worker")}` : "not loaded"),
    ),
    ...warningsOf(model),
    line(
      requests !== undefined && plural(requests, "request"),
      model.lastUsed !== undefined && `last used ${ago(model.lastUsed, now)}`,
    ),
    line(model.rank !== undefined && `Rank ${model.rank}`, model.source),
  ].filter(Boolean);
}
