// The kinds that the console watches, and the parts of their objects that it sends to the page.
import type { Node } from "kubernetes-types/core/v1.js";

import type { KindId } from "#api/meta/index.ts";
import * as oaas from "#api/oaas/v1alpha1/index.ts";
import * as rawstor from "#api/rawstor/v1alpha1/index.ts";
import { KINDS } from "#controllers/runtime/kinds/builtin.ts";
import type { Live } from "#controllers/runtime/kinds/kind.ts";

/** Every kind of oaas.io and rawstor.io, and Node. */
export const CONSOLE_KINDS: readonly KindId[] = [
  oaas.OPACKAGE,
  oaas.CLASS_RUNTIME,
  oaas.ODGM_COLLECTION,
  oaas.ODGM_GROUP,
  oaas.ODGM_BACKUP,
  oaas.ODGM_RESTORE,
  oaas.ENVIRONMENT,
  oaas.ISSUER,
  rawstor.OST_TARGET,
  rawstor.RAWSTOR_VOLUME,
  rawstor.RAWSTOR_MAP,
  rawstor.S3_STORE,
  rawstor.S3_BUCKET,
  rawstor.S3_KEY,
  KINDS.Node,
];

/** This annotation repeats the whole manifest, including the source code. */
const LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration";

/** An object without managed fields and source code; of a Node, only its health. */
export function trimmed(
  object: Live,
): Live<{ readonly spec?: unknown; readonly status?: unknown }> {
  const { managedFields: _managed, annotations: all = {}, ...rest } = object.metadata;
  if (object.kind === KINDS.Node.kind) {
    const { spec, status } = object as Live<Node>;
    return {
      ...object,
      metadata: rest,
      spec: { unschedulable: spec?.unschedulable },
      status: { conditions: status?.conditions },
    };
  }
  const { [LAST_APPLIED]: _applied, ...annotations } = all;
  const metadata = Object.keys(annotations).length === 0 ? rest : { ...rest, annotations };
  const hasCode = object.kind === oaas.OPACKAGE.kind || object.kind === oaas.CLASS_RUNTIME.kind;
  return { ...(hasCode ? (withoutSource(object, "") as Live) : object), metadata };
}

/** A copy without any `code.source`. `field` is the name under which the value was found. */
function withoutSource(value: unknown, field: string): unknown {
  if (Array.isArray(value)) return value.map((item) => withoutSource(item, ""));
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([name]) => field !== "code" || name !== "source")
      .map(([name, child]) => [name, withoutSource(child, name)]),
  );
}
