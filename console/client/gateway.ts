// Requests to the gateway, which the console's server forwards with the user's credential.
import { useQuery, type UseQueryResult } from "@tanstack/react-query";

import { CONSOLE_PATHS, TOKEN_HEADER, type ConsoleInfo } from "#cli/console/protocol.ts";

import type { ClassRef } from "../model/classes.ts";
import { encodePath, type Query } from "../model/routes.ts";
import { HttpError } from "./http.ts";
import { TOKEN } from "./token.ts";

/** Polling interval of a visible tab, for data that cannot be watched. */
export const POLL_MS = 2_000;

const REFUSED_POLL_MS = 30_000;
/**
 * Matches "." and ".." segments, which the browser would resolve, sending the request to another
 * route.
 */
const DOT_SEGMENT = /\/\.\.?([/?]|$)/;

/** The time until the next read. It is long after a refusal, which the gateway logs. */
export function delayAfter(failure: unknown): number {
  return failure instanceof HttpError && failure.status === 403 ? REFUSED_POLL_MS : POLL_MS;
}

/** The URL of a route in a namespace. */
export function namespaceUrl(namespace: string, path: readonly string[], query?: Query): string {
  return CONSOLE_PATHS.gateway + encodePath(["api", "namespaces", namespace, ...path], query);
}

/** The URL of a route of an object or, without one, of its class. */
export function gatewayUrl(
  cls: ClassRef,
  object: string | undefined,
  path: readonly string[],
  query?: Query,
): string {
  const partition = cls.partition === undefined ? [] : [cls.partition];
  const owner = object === undefined ? [] : ["objects", object];
  return namespaceUrl(cls.namespace, ["class", cls.id, ...partition, ...owner, ...path], query);
}

/** Throws {@link HttpError} unless the answer is 2xx. */
export async function request(url: string, init: RequestInit): Promise<Response> {
  if (DOT_SEGMENT.test(url)) throw new Error('The names "." and ".." cannot be part of a URL.');
  const headers = new Headers({ [TOKEN_HEADER]: TOKEN, accept: "application/json" });
  if (init.body) headers.set("content-type", "application/json");
  const response = await fetch(url, { ...init, headers, cache: "no-store" }).catch(
    (cause: unknown) => {
      throw new Error("The console's server does not answer. Check that it is running.", { cause });
    },
  );
  if (!response.ok) throw new HttpError(response.status, await response.text());
  return response;
}

/** Reads a JSON document. */
export async function getJson<T>(url: string, signal: AbortSignal): Promise<T> {
  return (await (await request(url, { signal })).json()) as T;
}

/** Reads a document, and again after a failure, every `pollMs`, and when `group` is invalidated. */
export function useJson<T>(
  url: string,
  { pollMs, group }: { readonly pollMs?: number; readonly group?: string } = {},
): UseQueryResult<T> {
  return useQuery({
    queryKey: [group, url],
    queryFn: ({ signal }) => getJson<T>(url, signal),
    refetchInterval: ({ state }) =>
      state.error === null ? (pollMs ?? false) : delayAfter(state.error),
  });
}

/** Describes the cluster or project that the console shows; undefined until the server answers. */
export function useInfo(): ConsoleInfo | undefined {
  return useJson<ConsoleInfo>(CONSOLE_PATHS.info).data;
}
