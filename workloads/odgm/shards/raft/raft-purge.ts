// The purge of a Raft partition. The leader finds the records, and logs their ids.
//
// A token goes in two passes. The first raises the token floor to its term, so that newer tokens
// get a higher term. The second removes the record if it is still at or below the floor. Without a
// record, the floor makes the token stale.
import type { RecordReader } from "#workloads/core/grid/moves/index.ts";

import type { Group } from "../../raft/group.ts";
import type { PurgeBatch } from "../purge.ts";
import { EMPTY_BATCH, Purge, PURGE_STEP_RECORDS, tombstoneBatches } from "../purge.ts";
import { encodeCommand, PURGE_LEVEL } from "./raft-commands.ts";
import type { RaftInvocations } from "./raft-invocations.ts";
import type { RaftMachine } from "./raft-machine.ts";
import { tokensAfter } from "./raft-records.ts";

/** The parts of a shard that its purge needs. */
export interface RaftPurgeHost {
  readonly group: Pick<Group, "appliedIndex" | "isLeading" | "propose">;
  readonly machine: Pick<RaftMachine, "moves" | "storedKeys" | "tokenFloor">;
  readonly invocations: Pick<RaftInvocations, "format" | "leases" | "reader">;
}

/** The group's feature level rises only when there is a record to purge. */
export function raftPurge(host: RaftPurgeHost): Purge {
  const { group, machine, invocations } = host;
  const { format, reader, leases } = invocations;
  return new Purge({
    isAllowed: () => group.isLeading && format.has("purge"),
    ledger: () => machine.moves.ledger,
    appliedIndex: () => group.appliedIndex,
    *pass() {
      yield* tombstoneBatches(reader);
      yield* tokenBatches(reader, machine.tokenFloor, (id) => leases.isInUse(id));
      yield* machine.storedKeys?.batches(reader) ?? [];
    },
    run: (batch, done) => {
      if (!format.reaches(PURGE_LEVEL)) {
        done();
        return;
      }
      const endPurge = leases.beginPurge(batch);
      group.propose(encodeCommand({ kind: "purge", batch }), () => {
        endPurge();
        done();
      });
    },
  });
}

/** Yields the unused tokens up to the floor, and then a new floor that covers all other tokens. */
function* tokenBatches(
  reader: RecordReader,
  floor: number,
  isInUse: (id: string) => boolean,
): Generator<PurgeBatch> {
  let highestTerm = floor;
  let after: string | undefined;
  do {
    const found = tokensAfter(reader, after, PURGE_STEP_RECORDS);
    const tokens: string[] = [];
    for (const { id, term } of found) {
      highestTerm = Math.max(highestTerm, term);
      if (term <= floor && !isInUse(id)) tokens.push(id);
    }
    after = found.at(PURGE_STEP_RECORDS - 1)?.id;
    yield { ...EMPTY_BATCH, tokens };
  } while (after !== undefined);
  if (highestTerm > floor) yield { ...EMPTY_BATCH, tokenFloor: highestTerm };
}
