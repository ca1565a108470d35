// Bugs of members whose generation has sites. The simulation of sites detects them.
import type { Killer, Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const inSimulation = (test: string): Killer =>
  testsOf("test/simulation/odgm/sites/sites.test.ts")(`a grid over several sites ${test}`);
const PROBATION = inSimulation("returns leadership after 30 healthy seconds");
const HISTORY = inSimulation("takes in no store of another history");

/** Mutants of leadership, histories and restarts across sites. */
export const SITE_MUTANTS: readonly Mutant[] = [
  {
    id: "probation-not-restarted",
    breaks: "a link that fails again does not delay the return of leadership",
    file: "workloads/odgm/raft/failure-detector.ts",
    find: "    if (wasDown) peer.backAtMs = nowMs;\n",
    replace: "    if (wasDown && peer.backAtMs < 0) peer.backAtMs = nowMs;\n",
    killers: [PROBATION],
  },
  {
    id: "probation-never-ends",
    breaks: "the leader stops looking, so leadership never returns to the preferred site",
    file: "workloads/odgm/raft/leadership.ts",
    find: "        if (!this.isConfigKnown) this.confirmConfig();\n        return true;\n",
    replace: "        if (!this.isConfigKnown) this.confirmConfig();\n        return false;\n",
    killers: [PROBATION],
  },
  {
    id: "other-history-applied",
    breaks: "a store serves its own records under the generation of another history",
    file: "workloads/core/grid/meta/sites.ts",
    find: "  if (own === other) return undefined;\n",
    replace: '  if (own === other || other !== "") return undefined;\n',
    killers: [HISTORY],
  },
  {
    id: "other-history-linked",
    breaks: "Raft groups of two histories exchange messages",
    file: "workloads/odgm/member/peers.ts",
    find: 'theirs !== undefined && founder !== "" && theirs !== founder',
    replace: 'theirs !== undefined && founder === "" && theirs !== founder',
    killers: [HISTORY],
  },
  {
    id: "restarted-site-waits-for-the-others",
    breaks: "an Mst site that restarts while it is cut off serves nothing",
    file: "workloads/odgm/shards/mst/mst-shard.ts",
    find: "    if (isWhole) return {",
    replace: "    if (isWhole && this.#replica.unheard.length === 0) return {",
    killers: [inSimulation("serves Mst data in a site that restarts while it is cut off")],
  },
];
