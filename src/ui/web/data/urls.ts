// What the page makes of the URLs that clients call.
import type { ClientUrl } from "../api";

/** Returns the URL if all base models have the same one. */
export function commonUrl(urls: ClientUrl[]): string | undefined {
  return urls.every((each) => each.url === urls[0]?.url) ? urls[0]?.url : undefined;
}
