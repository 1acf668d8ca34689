// Draws tiles on a canvas, because an element for each of 10,000 would slow the page. Every mark has a
// shape of its own, so none depends on colour.
import { cornerOf, HEAT_MAX, type Mark, type Tile, type Tiling } from "./tiles";

const TONES: Record<Mark, string> = {
  failed: "bad",
  warning: "warn",
  progressing: "canary",
  suspended: "muted",
};

/** In a square of 16 by 16. */
const SHAPES: Record<Mark, string> = {
  failed: "M5 5l6 6m0-6l-6 6",
  warning: "M8 4v4.6m0 3v.1",
  progressing: "M6.5 4.5L10 8l-3.5 3.5",
  suspended: "M6 5v6m4-6v6",
};

interface Area {
  width: number;
  height: number;
  /** How far the tiles are scrolled. */
  top: number;
}

/** Takes the theme's colours from the canvas's style. */
export function paint(canvas: HTMLCanvasElement, tiles: Tile[], tiling: Tiling, area: Area): void {
  canvas.width = Math.round(area.width * devicePixelRatio);
  canvas.height = Math.round(area.height * devicePixelRatio);
  const context = canvas.getContext("2d");
  if (!context) return;
  const style = getComputedStyle(canvas);
  const names = ["line", "busy", "surface", "text", ...Object.values(TONES)];
  const colours = new Map(names.map((name) => [name, style.getPropertyValue(`--${name}`).trim()]));
  const colour = (name: string) => colours.get(name) ?? "";
  context.scale(devicePixelRatio, devicePixelRatio);

  const { pitch, columns } = tiling;
  const size = tileSize(pitch);
  const first = Math.floor(area.top / pitch) * columns;
  const end = Math.ceil((area.top + area.height) / pitch) * columns;
  tiles.slice(first, end).forEach(({ heat, loaded, mark }, offset) => {
    const corner = cornerOf(tiling, first + offset);
    const [x, y] = [corner.x, corner.y - area.top];
    context.fillStyle = colour(mark ? TONES[mark] : heat > 0 ? "busy" : "line");
    context.globalAlpha = mark || heat === 0 ? 1 : 0.12 + (0.88 * heat) / HEAT_MAX;
    fillSquare(context, x, y, size, size / 6);
    context.globalAlpha = 1;
    if (mark) {
      context.strokeStyle = colour("surface");
      strokeShape(context, SHAPES[mark], x, y, size);
    } else if (loaded) {
      const dot = Math.max(Math.round(size / 4), 2);
      context.fillStyle = colour(heat > HEAT_MAX / 2 ? "surface" : "text");
      fillSquare(context, x + (size - dot) / 2, y + (size - dot) / 2, dot, dot / 2);
    }
  });
}

/** Without the gap to the next tile. */
export function tileSize(pitch: number): number {
  return pitch - Math.max(Math.round(pitch / 9), 1);
}

function fillSquare(context: CanvasRenderingContext2D, x: number, y: number, size: number, radius: number) {
  // Small corners are invisible, and rounding them takes most of the time.
  if (radius < 2) {
    context.fillRect(x, y, size, size);
    return;
  }
  context.beginPath();
  context.roundRect(x, y, size, size, radius);
  context.fill();
}

function strokeShape(context: CanvasRenderingContext2D, shape: string, x: number, y: number, size: number) {
  context.save();
  context.translate(x, y);
  context.scale(size / 16, size / 16);
  context.lineWidth = 2;
  context.lineCap = context.lineJoin = "round";
  context.stroke(new Path2D(shape));
  context.restore();
}
