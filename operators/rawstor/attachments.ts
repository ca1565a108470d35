// Finds the nodes whose attachments need attention: lost nodes, and nodes with a failed mount. It
// works from the maps, so that retained volumes are included. Pods are not cached: those of such a
// node are listed on demand, and nothing is asked of the API server while all nodes are well.
import { errorMessage } from "#api/base/index.ts";
import { attachmentOf } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { MAP, VOLUME } from "#controllers/rawstor-volume/observe.ts";
import { PERSISTENT_VOLUMES } from "#controllers/rawstor-volume/persistent-volumes.ts";
import { lostFromMs, nodeStateOf } from "#controllers/rawstor-volume/plan/handover.ts";
import { KINDS, type Manager, type Reader } from "#controllers/runtime/index.ts";

import { NodeVisit, type VisitParts } from "./node-visit.ts";
import { addSweeper, type Sweep } from "./sweeper.ts";

/** How often the pods of a lost node are listed while a volume or a pod waits there. */
const REVISIT_MS = 5_000;

/** The state kept for a node that needs attention. */
interface Visited {
  /** The state of its maps and of the node at the last visit. */
  readonly state: string;
  readonly dueMs: number;
  /** Events that were recorded. */
  readonly told: Set<string>;
}

/** Revokes attachments, removes pods and reports failed mounts while this replica leads. */
export function keepAttachments(manager: Manager, parts: VisitParts): void {
  const view = manager.view([
    { kind: MAP },
    { kind: VOLUME },
    { kind: KINDS.Node },
    PERSISTENT_VOLUMES,
  ]);
  const { reader } = view;
  const begin = (): Sweep => {
    let visited = new Map<string, Visited>();
    return async (signal) => {
      const { states, nextLossMs } = survey(reader, parts.clock.nowMs());
      const next = new Map<string, Visited>();
      for (const [node, state] of states) {
        const last = visited.get(node);
        if (last?.state === state && last.dueMs > parts.clock.nowMs()) {
          next.set(node, last);
          continue;
        }
        const told = last?.told ?? new Set<string>();
        const visit = new NodeVisit({ manager, reader, node, told, signal }, parts);
        const startMs = parts.clock.nowMs();
        const isSettled = await visit.run().catch((cause: unknown) => {
          const fields = { node, error: errorMessage(cause) };
          if (!signal.aborted) parts.log.warn("checking the volumes of a node failed", fields);
          return false;
        });
        const revisitMs = Math.min(parts.clock.nowMs() + REVISIT_MS, visit.nextGraceEndMs(startMs));
        const dueMs = isSettled ? Infinity : revisitMs;
        next.set(node, { state, dueMs, told });
      }
      visited = next;
      return Math.min(nextLossMs, ...[...next.values()].map(({ dueMs }) => dueMs));
    };
  };
  addSweeper(manager, { name: "attachments", view, begin }, parts);
}

/** The nodes to visit, each with a text that changes when another visit is due at once. */
function survey(
  reader: Reader,
  nowMs: number,
): { readonly states: ReadonlyMap<string, string>; readonly nextLossMs: number } {
  const states = new Map<string, string>();
  let nextLossMs = Infinity;
  const consider = (node: string, facts: object, hasFailed: boolean): void => {
    const state = nodeStateOf(reader.get(KINDS.Node, { namespace: "", name: node }));
    const isLost = lostFromMs(state) <= nowMs;
    if (!isLost) nextLossMs = Math.min(nextLossMs, lostFromMs(state));
    if (!isLost && !hasFailed) return;
    states.set(node, (states.get(node) ?? `${state.kind} ${isLost}`) + JSON.stringify(facts));
  };
  for (const { metadata, spec } of reader.list(MAP)) {
    const id = metadata.name;
    const attachment = attachmentOf(spec);
    const { revocation } = spec;
    if (attachment !== undefined) {
      consider(attachment.node, { id, attachment }, attachment.failure !== undefined);
    }
    if (revocation !== undefined) consider(revocation.node, { id, revocation }, false);
  }
  return { states, nextLossMs };
}
