// The address of the page as React state.
import { useSyncExternalStore } from "react";

import { hrefOf, parseRoute, type Query, type Route } from "../model/routes.ts";

function subscribe(listener: () => void): () => void {
  addEventListener("hashchange", listener);
  return () => removeEventListener("hashchange", listener);
}

/** The present address. */
export function useRoute(): Route {
  return parseRoute(useSyncExternalStore(subscribe, () => location.hash));
}

/** Changes parameters of the address without adding to the history. */
export function setQuery(changes: Query): void {
  const { path, query } = parseRoute(location.hash);
  history.replaceState(null, "", hrefOf(path, { ...query, ...changes }));
  dispatchEvent(new Event("hashchange"));
}
