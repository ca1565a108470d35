// The connections that data pods report as failing. A function without ready pods refuses them too,
// so those to functions are only listed here, and the ClassRuntime judges them.
import { ConnectionTarget, type FailingConnection as Reported } from "#api/gen/oaas-admin_pb.ts";
import type { ConditionDraft } from "#api/meta/index.ts";
import type { FailingConnection } from "#api/oaas/v1alpha1/index.ts";
import { checkedAddressOf } from "#api/workload/oaas/programs/connection-checks.ts";
import { memberAddresses } from "#api/workload/oaas/programs/odgm-names.ts";
import { connectionsFailing } from "#controllers/objects/index.ts";

import type { Observed } from "../plan/observed.ts";

const LISTED_MAX = 32;

type Seen = Pick<Observed, "collection" | "members" | "pods">;

/** One entry per address: lasting failures first, and among them that of the lowest ordinal. */
export function failingConnections(observed: Seen): readonly FailingConnection[] {
  const isOwn = ownTargets(observed);
  const reports = [...observed.members]
    .flatMap(([ordinal, view]) =>
      view.kind === "known" ? view.status.failingConnections.map((one) => ({ ordinal, one })) : [],
    )
    .filter(({ one }) => isOwn(one))
    .sort((a, b) => Number(b.one.lasting) - Number(a.one.lasting) || a.ordinal - b.ordinal);
  const byAddress = new Map<string, FailingConnection>();
  for (const { ordinal, one } of reports) {
    if (!byAddress.has(one.address)) byAddress.set(one.address, entryOf(ordinal, one));
  }
  return [...byAddress.values()].slice(0, LISTED_MAX);
}

/** ConnectionsFailing, while the gateway or a ready data pod cannot be reached. */
export function connectionConditions(observed: Seen): readonly ConditionDraft[] {
  const lasting = failingConnections(observed).filter(({ target }) => target !== "Function");
  return connectionsFailing(lasting.map(({ message }) => message));
}

/**
 * Selects the reports about this collection: members of a grid report the functions of all its
 * classes. A peer that is not ready is left out, because other conditions already report it.
 */
function ownTargets({ collection, pods }: Seen): (one: Reported) => boolean {
  const { metadata, spec } = collection;
  const functions = new Set(spec.routes?.map(({ url = "" }) => checkedAddressOf(url)));
  const peers = new Set(
    pods
      .filter(({ ready, deleting }) => ready && !deleting)
      .map((pod) => memberAddresses(metadata.namespace, spec.grid ?? metadata.name, pod.ordinal))
      .map(({ link }) => link),
  );
  return ({ target, address, lasting }) => {
    if (target === ConnectionTarget.FUNCTION) return functions.has(address);
    return lasting && (target === ConnectionTarget.GATEWAY || peers.has(address));
  };
}

function entryOf(
  ordinal: number,
  { target, address, error, lasting }: Reported,
): FailingConnection {
  const kind = kindOf(target);
  const name = NAMES[kind];
  const message =
    error === ""
      ? `data pod ${ordinal} has not connected to ${name} at ${address} yet`
      : `data pod ${ordinal} cannot connect to ${name} at ${address} (${error})`;
  return { target: kind, address, lasting, message };
}

function kindOf(target: ConnectionTarget): FailingConnection["target"] {
  if (target === ConnectionTarget.FUNCTION) return "Function";
  return target === ConnectionTarget.GATEWAY ? "Gateway" : "DataPod";
}

const NAMES = { DataPod: "a data pod", Gateway: "the gateway", Function: "the function" } as const;
