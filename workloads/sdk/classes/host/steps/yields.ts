// A call records what it has done when it gives way, so that any runner can check the rerun
// (nested/reruns.ts). The records are named "$~1", "$~2" and so on, and the last one counts.
import { countOf, fieldsOf, parseFields, textsOf } from "#api/workload/oaas/calls/json-fields.ts";

import type { EarlierRun } from "../nested/reruns.ts";
import type { Journal } from "./journal.ts";
import { RESERVED_PREFIX } from "./options.ts";

const TITLE = "giving way in a cycle";

/** Reads the recorded effects of the runs that have given way; undefined if there is no record. */
export function readYield(journal: Journal): EarlierRun | undefined {
  const fields = parseFields(journal.get(nameOf(countYields(journal)))?.json);
  if (fields === undefined) return undefined;
  const made = Object.entries(fieldsOf(fields["made"]) ?? {});
  return {
    begun: new Set(textsOf(fields["begun"])),
    made: new Map(made.map(([name, title]) => [name, String(title)])),
    durationMs: countOf(fields["durationMs"]) ?? 0,
  };
}

/** Records a run that gives way, unless the last record already has all its calls. */
export async function recordYield(journal: Journal, run: EarlierRun): Promise<void> {
  if (run.made.size === (readYield(journal)?.made.size ?? 0)) return;
  const json = JSON.stringify({
    made: Object.fromEntries(run.made),
    begun: [...run.begun],
    durationMs: Math.ceil(run.durationMs),
  });
  const name = nameOf(countYields(journal) + 1);
  await journal.add(name, TITLE, { kind: "yielded", note: "", json, step: TITLE });
}

function countYields(journal: Journal): number {
  let count = 0;
  while (journal.get(nameOf(count + 1)) !== undefined) count += 1;
  return count;
}

function nameOf(count: number): string {
  return `${RESERVED_PREFIX}~${count}`;
}
