// CORS per package: the `origins` of a package extend the gateway's list on its classes' paths.
import { corsClassOf, widenCors } from "#workloads/core/net/rest/index.ts";

import type { Routes } from "../routing/table.ts";
import type { Exchange } from "./exchange.ts";
import type { RestOptions } from "./rest.ts";

/** The options with the CORS policy that applies to this request. */
export function withPackageOrigins(
  options: RestOptions,
  { path, headers }: Exchange,
  routes: Routes | undefined,
): RestOptions {
  if (headers["origin"] === undefined) return options;
  const scope = corsClassOf(path, headers);
  const route = scope && routes?.find(scope.cls, scope.namespace);
  if (route === undefined) return options;
  return { ...options, cors: widenCors(options.cors, route.origins, headers) };
}
