// Deliberate bugs in the purge of tombstones and tokens, and in the floors that replace them.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const STORE = "workloads/core/grid/store";
const SHARDS = "workloads/odgm/shards";
const inPurge = testsOf(`${SHARDS}/purge.test.ts`);
const VERSIONS = inPurge("a Basic partition repeats no version of a purged object");
const CREATED = "keeps an object that is created again before or after the purge is decided";
const METHODS = inPurge("a Raft leader commits the methods that run beside each step of a purge");
const SEEDS = testsOf("test/simulation/odgm/grid.test.ts")(
  "a grid that purges repeats no version and no token",
);

/** Mutants of purges on Basic and Raft shards. */
export const PURGE_MUTANTS: readonly Mutant[] = [
  {
    id: "new-object-ignores-the-floor",
    breaks: "an old ETag matches the next life of a purged object",
    file: `${STORE}/object.ts`,
    find: "stored?.version ?? reader.versionFloor()",
    replace: "stored?.version ?? 0",
    killers: [VERSIONS, SEEDS],
  },
  {
    id: "version-floor-falls",
    breaks: "purging a low version makes higher ones repeat",
    file: `${STORE}/floor.ts`,
    find: "if (floor <= readVersionFloor(writer)) return;",
    replace: "if (floor === 0) return;",
    killers: [VERSIONS],
  },
  {
    id: "purge-trusts-its-batch",
    breaks: "an object that was created again is deleted",
    file: `${STORE}/floor.ts`,
    find: "if (record?.tombstone !== true) continue;",
    replace: "if (record === undefined) continue;",
    killers: [inPurge(`a Raft partition ${CREATED}`)],
  },
  {
    id: "purge-ignores-pending-writes",
    breaks: "an object that was created again is deleted before its sync",
    file: `${SHARDS}/basic/basic-purge.ts`,
    find: "!host.isPending(id)",
    replace: "id !== ''",
    killers: [inPurge(`a Basic partition ${CREATED}`)],
  },
  {
    id: "purge-during-a-move",
    breaks: "a deleted object returns at the target of a repeated move",
    file: `${SHARDS}/raft/raft-machine.ts`,
    find: "if (isMoving(this.moves.ledger)) return;",
    replace: "",
    killers: [inPurge("a Raft partition keeps its tombstones during a move")],
  },
  {
    id: "version-floor-stays-behind",
    breaks: "versions repeat after a move",
    file: `${SHARDS}/raft/raft-records.ts`,
    find: "case RECORD_KIND.versionFloor:",
    replace: "",
    killers: [inPurge("a Raft partition gives its floor to the target of a move")],
  },
  {
    id: "purge-removes-a-new-token",
    breaks: "a token above the floor loses its record, and earlier ones count again",
    file: `${SHARDS}/raft/raft-machine.ts`,
    find: "storedToken(id, state).term <= this.tokenFloor",
    replace: "true",
    killers: [inPurge("a Raft leader keeps a token that is issued just before the purge")],
  },
  {
    id: "token-floor-lost-at-restart",
    breaks: "replicas issue different tokens after a restart or a snapshot",
    file: `${SHARDS}/raft/raft-machine.ts`,
    find: "this.tokenFloor = counters.tokenFloor;",
    replace: "",
    killers: [SEEDS],
  },
  {
    id: "purged-token-counts-again",
    breaks: "a superseded call commits once the newer token is purged",
    file: `${SHARDS}/raft/raft-machine.ts`,
    find: "return this.tokenFloor > 0 && token.term <= this.tokenFloor;",
    replace: "return false;",
    killers: [SEEDS],
  },
  {
    id: "lease-reads-a-token-being-purged",
    breaks: "a method fails because its token was purged",
    file: `${SHARDS}/raft/raft-leases.ts`,
    find: "this.#purge?.batch.tokens.includes(object) === true",
    replace: "this.#purge?.batch.tokens.includes('') === true",
    killers: [METHODS],
  },
  {
    id: "lease-predicts-across-a-purge",
    breaks: "a method runs on a version or token that its predecessor does not get",
    file: `${SHARDS}/raft/raft-leases.ts`,
    find: "if (this.#dependsOnPurge(writes)) proposed.isUncertain = true;",
    replace: "",
    killers: [METHODS],
  },
];
