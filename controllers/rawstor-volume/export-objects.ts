// Reads and watches the objects of NBD exports, which are in the operator's namespace.
import type { Pod } from "kubernetes-types/core/v1.js";

import { LABELS } from "#api/meta/index.ts";
import { present } from "#controllers/objects/index.ts";
import type { ChildKind, Reader, WatchedKind } from "#controllers/runtime/index.ts";
import { keyOf, KINDS, watch } from "#controllers/runtime/index.ts";

import { lookUp, VOLUMES_BY_ID } from "./indexes.ts";
import { exportNameOf } from "./plan/export.ts";
import type { Observed } from "./plan/plan.ts";
import { EXPORT_COMPONENT } from "./render.ts";

/** The kinds that an export consists of. */
export function exportChildren(namespace: string): readonly ChildKind[] {
  const kinds = [KINDS.ServiceAccount, KINDS.Service, KINDS.StatefulSet];
  return kinds.map((kind) => ({ kind, namespaces: [namespace] }));
}

/** The pod of an export wakes its volume. */
export function exportPodWatch(namespace: string): WatchedKind<never> {
  return watch<Pod>({
    kind: KINDS.Pod,
    namespaces: [namespace],
    labelSelector: `${LABELS.component}=${EXPORT_COMPONENT}`,
    wakes: ({ metadata }, reader) =>
      lookUp(reader, VOLUMES_BY_ID, metadata.labels?.[LABELS.volume] ?? "").map(keyOf),
  });
}

/** Adds the objects of the volume's export to `observed`. */
export function withExport(
  observed: Observed | undefined,
  reader: Reader,
  namespace: string,
): Observed | undefined {
  if (observed === undefined) return undefined;
  const name = exportNameOf(observed.volume);
  const found = present({
    namespace,
    pod: reader.get(KINDS.Pod, { namespace, name: `${name}-0` }),
    accountUid: reader.get(KINDS.ServiceAccount, { namespace, name })?.metadata.uid,
    hasWorkload: reader.get(KINDS.StatefulSet, { namespace, name }) !== undefined,
  });
  return { ...observed, export: found };
}
