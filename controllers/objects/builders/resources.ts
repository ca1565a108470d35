// Requests and limits of the containers that run our own programs. A user writes only the values
// that differ from the defaults, such as the CPU limit that a ResourceQuota demands.
import type { Quantity, ResourceRequirements } from "#api/meta/index.ts";
import { canonicalQuantity, parseQuantity } from "#api/meta/index.ts";

import { compareText } from "../present.ts";
import { invalid, type Problem } from "../problems.ts";

type Amounts = Readonly<Record<string, string>>;

/** Requests and limits as canonical quantities, sorted by the name of the resource. */
export interface CanonicalResources {
  readonly limits: Amounts;
  readonly requests: Amounts;
}

/**
 * The largest request and limit of each resource in `given`, and the default where none is given.
 * No request exceeds its limit: a default request is lowered to a given limit, and a limit is
 * raised to a given request.
 */
export function mergeResources(
  given: readonly ResourceRequirements[],
  defaults: ResourceRequirements,
): CanonicalResources {
  const givenRequests = largestAmounts(given.map((one) => one.requests));
  const wantedLimits = { ...defaults.limits, ...largestAmounts(given.map((one) => one.limits)) };
  const limits = mapAmounts(wantedLimits, (limit, name) => larger(limit, givenRequests[name]));
  const requests = mapAmounts({ ...defaults.requests, ...givenRequests }, (request, name) => {
    const limit = limits[name] ?? request;
    return exceeds(request, limit) ? limit : request;
  });
  return { limits, requests };
}

/** The requests of the field at `path` that exceed their limits, which Kubernetes would refuse. */
export function resourceProblems(
  resources: ResourceRequirements | undefined,
  path: string,
): readonly Problem[] {
  return Object.entries(resources?.requests ?? {}).flatMap(([name, request]) => {
    const limit = resources?.limits?.[name];
    if (limit === undefined || !exceeds(request, limit)) return [];
    const message = `${request} is more than the limit of ${limit}; lower it, or raise the limit`;
    return [invalid(`${path}.requests.${name}`, message)];
  });
}

function largestAmounts(
  lists: readonly ResourceRequirements["limits"][],
): Readonly<Record<string, Quantity>> {
  const largest = new Map<string, Quantity>();
  for (const [name, amount] of lists.flatMap((list) => Object.entries(list ?? {}))) {
    largest.set(name, larger(amount, largest.get(name)));
  }
  return Object.fromEntries(largest);
}

function mapAmounts(
  amounts: Readonly<Record<string, Quantity>>,
  change: (amount: Quantity, name: string) => Quantity,
): Amounts {
  return Object.fromEntries(
    Object.entries(amounts)
      .toSorted(([a], [b]) => compareText(a, b))
      .map(([name, amount]) => [name, canonicalQuantity(change(amount, name))]),
  );
}

function larger(amount: Quantity, other: Quantity | undefined): Quantity {
  return other !== undefined && exceeds(other, amount) ? other : amount;
}

function exceeds(amount: Quantity, other: Quantity): boolean {
  return (parseQuantity(amount)?.nano ?? 0n) > (parseQuantity(other)?.nano ?? 0n);
}
