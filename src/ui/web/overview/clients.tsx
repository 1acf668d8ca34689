// The URLs that clients call.
import type { ClientUrl } from "../api";
import { Command } from "../components/command";
import { Card, Paged } from "../components/layout";
import { type Fleet, spansNamespaces } from "../data/fleet";
import { commonUrl } from "../data/urls";
import { count } from "../text/format";

export function ClientsCard({ fleet, urls }: { fleet: Fleet; urls: ClientUrl[] }) {
  if (urls.length === 0) return null;
  const served = fleet.bases.filter((base) => base.workers > 0).length;
  const qualified = spansNamespaces(fleet);
  const common = commonUrl(urls);
  const rows: (Partial<ClientUrl> & { label: string })[] =
    common && urls.length > 1 && !urls.some((each) => each.adapterPrefix)
      ? [{ label: `${count(urls.length)} base models`, url: common }]
      : urls.map((each) => ({ ...each, label: qualified ? `${each.namespace}/${each.base}` : each.base }));
  const part = served > urls.length ? `, for the first ${urls.length} of ${count(served)} base models` : "";
  return (
    <Card title="URL for clients" aside={`the base URL of an OpenAI client${part}`}>
      <Paged items={rows} first={3}>
        {(shown) => (
          <ul class="rows clients">
            {shown.map(({ label, url, adapterPrefix, problem }) => (
              <li key={label}>
                {url ? <Command text={url} /> : <p>{problem}</p>}
                <p class="muted">
                  for the adapters of {label}
                  {adapterPrefix && (
                    <>
                      , each by the name <code>{adapterPrefix}NAME</code>
                    </>
                  )}
                </p>
              </li>
            ))}
          </ul>
        )}
      </Paged>
    </Card>
  );
}
