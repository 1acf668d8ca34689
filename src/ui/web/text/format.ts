// Numbers, sizes and times as people read them.

export const NO_VALUE = "–";

const whole = new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 });

export function count(value: number): string {
  return whole.format(value);
}

export function plural(value: number, noun: string): string {
  return `${count(value)} ${noun}${value === 1 ? "" : "s"}`;
}

/** About three significant digits. A value above zero is never shown as 0. */
export function decimal(value: number): string {
  if (value >= 100) return count(value);
  if (value > 0 && value < 0.01) return "<0.01";
  return String(Number(value.toFixed(value >= 1 ? 1 : 2)));
}

/** Rounds down, so that 100% means all. */
export function percent(fraction: number | undefined): string {
  return fraction === undefined ? NO_VALUE : `${Math.floor(fraction * 100 + 1e-9)}%`;
}

export function seconds(value: number | undefined): string {
  if (value === undefined) return NO_VALUE;
  return value < 1 ? `${decimal(value * 1000)} ms` : `${decimal(value)} s`;
}

export function bytes(value: number): string {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  const power = Math.min(Math.floor(Math.log2(Math.max(value, 1)) / 10), units.length - 1);
  return `${decimal(value / 1024 ** power)} ${units[power] ?? ""}`;
}

export function ago(time: number, now: number): string {
  const elapsed = Math.floor((now - time) / 1000);
  if (elapsed < 5) return "just now";
  if (elapsed < 60) return `${elapsed} s ago`;
  if (elapsed < 3600) return `${Math.floor(elapsed / 60)} min ago`;
  if (elapsed < 2 * 86400) return `${Math.floor(elapsed / 3600)} h ago`;
  return `${Math.floor(elapsed / 86400)} days ago`;
}

export function clock(time: number): string {
  return new Date(time).toLocaleTimeString("en-GB");
}

const REPEATED_LENGTH_MIN = 24;

/** Replaces a long cause that the page already shows. `shown` may start with "pod: ". */
export function withoutCause(text: string, shown: string | undefined): string {
  const cause = shown?.replace(/^[a-z0-9.-]+: /, "") ?? "";
  return cause.length < REPEATED_LENGTH_MIN ? text : text.replaceAll(cause, "(see above)");
}

export function shortDigest(digest: string): string {
  return digest.replace(/^(sha256:[0-9a-f]{12})[0-9a-f]+$/, "$1");
}
