// The addresses of pages. They are in the URL's fragment, so the server needs no routes for them.
import { unescapeId } from "#api/workload/oaas/classes/object-ids.ts";

import type { ClassRef } from "./classes.ts";
import type { Item } from "./cluster.ts";

/** Parameters of a query; empty ones are left out. */
export type Query = Readonly<Record<string, string | undefined>>;

/** A decoded address. */
export interface Route {
  readonly path: readonly string[];
  readonly query: Query;
}

/** Percent-encodes each segment and parameter. */
export function encodePath(path: readonly string[], query: Query = {}): string {
  const given = Object.entries(query).flatMap(([name, value]) => (value ? [[name, value]] : []));
  const search = given.length === 0 ? "" : `?${new URLSearchParams(given)}`;
  return `/${path.map((part) => encodeURIComponent(part.toWellFormed())).join("/")}${search}`;
}

/** The link to a page. */
export function hrefOf(path: readonly string[], query?: Query): string {
  return `#${encodePath(path, query)}`;
}

/**
 * Parses a link that {@link hrefOf} has built. A segment that is not valid percent-encoding stays
 * as it is.
 */
export function parseRoute(hash: string): Route {
  const [path = "", ...search] = hash.replace(/^#\/?/, "").split("?");
  return {
    path: path.split("/").map((part) => unescapeId(part) ?? part),
    query: Object.fromEntries(new URLSearchParams(search.join("?"))),
  };
}

/** The placeholder for the namespace in the address of a cluster-scoped object. */
export const NO_NAMESPACE = "-";

/** The link to a kube object. */
export function itemHref({ kind, metadata }: Pick<Item, "kind" | "metadata">): string {
  return hrefOf(["resources", kind, metadata.namespace ?? NO_NAMESPACE, metadata.name ?? ""]);
}

/** The link to a class. */
export function classHref({ namespace, id }: ClassRef): string {
  return hrefOf(["classes", namespace, id]);
}

/** The link to an OaaS object. */
export function objectHref({ namespace, id, partition }: ClassRef, object: string): string {
  return hrefOf(["objects", namespace, id, object], { partition });
}

/** The titles of the pages that list one kind. The path of each is its title in lower case. */
export const KIND_PAGES: ReadonlyMap<string, string> = new Map([
  ["OPackage", "Packages"],
  ["Node", "Nodes"],
  ["OstTarget", "Disks"],
  ["RawstorVolume", "Volumes"],
  ["S3Bucket", "Buckets"],
]);
