// `oaas calls retry --accept-code` and its dry run. Older pods ignore the parameter, so each answer
// must show that it was understood.
import { printable } from "#api/base/index.ts";
import type { CallDetail } from "#api/workload/oaas/calls/call-inspection.ts";
import { encodeDecisions } from "#api/workload/oaas/calls/decisions.ts";

import { Problem } from "../problem.ts";
import { callsText } from "./bulk/change.ts";
import type { GatewayClient } from "./gateway.ts";
import type { ObjectName } from "./object-name.ts";
import { callPath, unlessGone } from "./stored-calls.ts";

/** A preview takes a second of idle waiting in the runner, so several run together. */
const CONCURRENCY = 32;
const PREVIEWS_MAX = 320;
const UPGRADE = "upgrade the gateway and the data pods";

/** A call of a class, or of the object that the command names. */
interface NamedCall {
  readonly id: string;
  readonly object?: string | undefined;
}

/** Retries a call, and lets it go on with the code that serves. Throws Problem. */
export async function acceptCode(
  gateway: GatewayClient,
  name: ObjectName,
  call: NamedCall,
  decisions: readonly string[],
): Promise<void> {
  const path = `${pathOf(name, call)}/retry?${queryOf(decisions)}`;
  if ((await gateway.ask({ method: "POST", path, isRepeatable: false })) !== "") return;
  throw new Problem(`${call.id} was retried without accepting the code`, UPGRADE);
}

/**
 * Returns a line for each group of calls with the same method and first decision. Of many calls it
 * previews `examples` and an even spread.
 */
export async function previewAcceptance(
  gateway: GatewayClient,
  name: ObjectName,
  calls: readonly NamedCall[],
  decisions: readonly string[],
  examples: readonly NamedCall[] = [],
): Promise<readonly string[]> {
  const stride = Math.ceil(calls.length / PREVIEWS_MAX);
  const spread = [...examples, ...calls.filter((_, at) => at % stride === 0)];
  const paths = new Set(spread.map((call) => `${pathOf(name, call)}?${queryOf(decisions)}`));
  const counts = new Map<string, number>();
  const shared = paths.values();
  const work = async (): Promise<void> => {
    for (const path of shared) {
      const text = await unlessGone(gateway.ask({ method: "GET", path, isRepeatable: true }));
      const group =
        text === undefined ? "not found, or ended" : groupOf(JSON.parse(text) as CallDetail);
      counts.set(group, (counts.get(group) ?? 0) + 1);
    }
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, work));
  const lines = [...counts]
    .sort(([, a], [, b]) => b - a)
    .map(([group, count]) => printable(`${callsText(count)} ${group}`));
  return paths.size < calls.length ? [`in a sample of ${callsText(paths.size)}:`, ...lines] : lines;
}

function groupOf({ function: method, decision }: CallDetail): string {
  if (decision !== undefined) return `of ${method}: ${decision}`;
  throw new Problem("the pods of this class cannot accept code", UPGRADE);
}

/** Decisions come without `accept_code`, so that older pods do not make their own instead. */
function queryOf(decisions: readonly string[]): string {
  if (decisions.length === 0) return "accept_code=true";
  return `decisions=${encodeURIComponent(encodeDecisions(decisions))}`;
}

function pathOf(name: ObjectName, { object, id }: NamedCall): string {
  return callPath(object === undefined ? name : { ...name, id: object }, id);
}
