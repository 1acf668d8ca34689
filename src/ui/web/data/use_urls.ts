// Reads the URLs that clients call. They follow from pods and Services, which the stream does not carry.
import { useEffect, useState } from "preact/hooks";
import { type ClientUrl, routes } from "../api";
import { type Client, pause } from "./client";
import { type Fleet, keyOf } from "./fleet";
import { useVisible } from "./use_visible";

/** A frontend or a Service may change without any news in the stream. */
const REFRESH_MS = 30_000;
const RETRY_MS = 10_000;

/** After a failure, the result is the last one that was read. */
export function useUrls(client: Client, { bases, gateways }: Fleet, isLive: boolean): ClientUrl[] {
  const [urls, setUrls] = useState<ClientUrl[]>([]);
  const active = useVisible() && isLive;
  const readiness = [
    ...bases.map((base) => `${keyOf(base)} ${Math.sign(base.workers)} ${Math.sign(base.readyWorkers)}`),
    ...gateways.filter((gateway) => gateway.ready).map(keyOf),
  ].join();
  useEffect(() => {
    if (!active) return;
    const stop = new AbortController();
    const poll = async (signal: AbortSignal) => {
      while (!signal.aborted) {
        const found = await client.get<ClientUrl[]>(routes.urls, signal).catch(() => undefined);
        if (found) setUrls(found);
        await pause(found?.every((each) => each.url) ? REFRESH_MS : RETRY_MS, signal);
      }
    };
    void poll(stop.signal);
    return () => {
      stop.abort();
    };
  }, [client, active, readiness]);
  return urls;
}
