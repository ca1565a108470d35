// The rows of the overview. Owners repeat the faults of their children, so one fault can affect a
// package, its runtime and two collections. Each fault is listed once, under the topmost owner.
import { REASONS } from "#api/meta/index.ts";

import { findItem, isKind, keyOf, reportingItems, type Cluster, type Item } from "./cluster.ts";
import { troublesOf, type Health } from "./health.ts";

/** One fault. */
export interface Cause {
  /** The object that the user has written: `source` or its topmost owner. */
  readonly item: Item;
  /** The object deepest in the ownership chain that reports the fault. */
  readonly source: Item;
  readonly health: Health;
}

/** Reasons that only point to the trouble of another object. */
const POINTERS: ReadonlySet<string> = new Set([
  REASONS.ChildStalled,
  REASONS.WaitingForChildren,
  REASONS.WaitingForData,
]);

/** Reasons with one cause for a whole namespace, although each message names another pod. */
const OF_NAMESPACE: ReadonlySet<string> = new Set([
  REASONS.QuotaExceeded,
  REASONS.PodSecurityViolation,
]);

/** Faults that a runtime adds to the failing calls that it quotes from its collection. */
const OF_CODE: ReadonlySet<string> = new Set([REASONS.FailureRate, REASONS.Crashing]);

/** Owners shorten the messages that they quote, so only the start is compared. */
const QUOTE_LENGTH = 80;

/** Lists the faults that need attention, once per cause. */
export function causesOf(cluster: Cluster): readonly Cause[] {
  const troubled = reportingItems(cluster).flatMap((source) =>
    troublesOf(cluster, source).map((health) => ({ source, health })),
  );
  const below = new Map<Item, Health[]>();
  for (const { source, health } of troubled) {
    for (const one of ownersOf(cluster, source)) {
      const known = below.get(one) ?? [];
      known.push(health);
      below.set(one, known);
    }
  }
  const causes = new Map<string, Cause>();
  for (const { source, health } of troubled) {
    const provider = providerOf(cluster, source);
    const ofProvider = provider === undefined ? [] : troublesOf(cluster, provider);
    if (health.reason === REASONS.WaitingForDependency && ofProvider.some(isDown)) continue;
    if ([...(below.get(source) ?? []), ...ofProvider].some((one) => repeats(health, one))) continue;
    const item = ownersOf(cluster, source).at(-1) ?? source;
    const detail = OF_NAMESPACE.has(health.reason) ? "" : health.message;
    const key = [item.kind, keyOf(item), health.reason, detail].join("\n");
    if (!causes.has(key)) causes.set(key, { item, source, health });
  }
  return [...causes.values()];
}

function repeats(own: Health, other: Health): boolean {
  if (OF_CODE.has(own.reason) && own.reason !== other.reason) return false;
  if (other.message !== "" && own.message.includes(other.message.slice(0, QUOTE_LENGTH))) {
    return true;
  }
  return POINTERS.has(own.reason) && isDown(other);
}

/**
 * Whether the object has stopped serving. A degraded object still serves, so it blocks no other.
 */
function isDown({ state }: Health): boolean {
  return state !== "Degraded";
}

/** The known owners, the nearest first. */
function ownersOf(cluster: Cluster, item: Item): readonly Item[] {
  const chain = [item];
  for (const { metadata } of chain) {
    const { kind = "", name = "" } = metadata.ownerReferences?.find((one) => one.controller) ?? {};
    const owner =
      findItem(cluster, kind, name, metadata.namespace) ?? findItem(cluster, kind, name);
    if (owner !== undefined && !chain.includes(owner)) chain.push(owner);
  }
  return chain.slice(1);
}

/** The object that serves this one without being its child: its grid or its S3 store. */
function providerOf(cluster: Cluster, item: Item): Item | undefined {
  if (isKind(item, "OdgmCollection")) {
    return findItem(cluster, "OdgmCollection", item.spec.grid ?? "", item.metadata.namespace);
  }
  const isOfStore = isKind(item, "S3Bucket") || isKind(item, "S3Key");
  return isOfStore ? findItem(cluster, "S3Store", item.spec.store) : undefined;
}
