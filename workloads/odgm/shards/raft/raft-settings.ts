// Derives the settings of Raft shards from a generation, and opens their groups in the host.
import { assert, type Hasher } from "#api/base/index.ts";
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { historyAt } from "#api/workload/oaas/programs/grid.ts";
import { hasFunctions } from "#api/workload/oaas/programs/odgm-sites.ts";
import type { GroupId, MemberId } from "#workloads/core/grid/raft/index.ts";

import { leadersInOrder, replicasLackingFunctions, wantedGroupOf } from "../../meta/replicas.ts";
import { DEFAULT_GROUP_SETTINGS } from "../../raft/group.ts";
import type { GroupHost } from "../../raft/host.ts";
import { ChangeFeed } from "./change-feed.ts";
import { historyOf, RaftShard, type RaftShardSettings } from "./raft-shard.ts";

/** Options of a collection that its Raft shards know. */
export const RAFT_OPTIONS = {
  /**
   * With "true", reads rely on the leader's lease and clock. A change takes effect at a member's
   * next start.
   */
  leaseReads: "leaseReads",
  /** The number of entries at which the log is compacted. */
  logEntriesMax: "logEntriesMax",
  /** The size in bytes at which the log is compacted. */
  logBytesMax: "logBytesMax",
} as const;

/** The settings that a generation gives one partition. */
export interface RaftPartition extends RaftShardSettings {
  readonly founders: readonly MemberId[];
  readonly logEntriesMax: number;
  readonly logBytesMax: number;
}

/** Derives settings from a validated generation. `alone` is a standalone program's only member. */
export function raftSettings(
  spec: CollectionSpec,
  partition: number,
  alone: string | undefined,
): RaftPartition {
  const assigned = spec.partitions.find((entry) => entry.partition === partition);
  assert(assigned !== undefined, "a served generation has been checked");
  const incarnations = leadersInOrder(spec, partition).map(({ incarnation }) => incarnation);
  const members = alone === undefined ? incarnations : [alone];
  const founders = alone === undefined ? assigned.founders : [alone];
  const entries = Number(spec.options[RAFT_OPTIONS.logEntriesMax] ?? "");
  const bytes = Number(spec.options[RAFT_OPTIONS.logBytesMax] ?? "");
  // The incarnations are the member ids of the Raft group.
  const wanted = wantedGroupOf(spec, members as MemberId[]);
  const lacking = replicasLackingFunctions(spec, partition).map(({ incarnation }) => incarnation);
  return {
    wanted: lacking.length === 0 ? wanted : { ...wanted, lastResort: lacking as MemberId[] },
    founders: founders as MemberId[],
    leaseReads: spec.options[RAFT_OPTIONS.leaseReads] === "true",
    callFormat: spec.callFormat,
    hasFunctions: hasFunctions(spec),
    logEntriesMax: entries > 0 ? entries : DEFAULT_GROUP_SETTINGS.logEntriesMax,
    logBytesMax: bytes > 0 ? bytes : DEFAULT_GROUP_SETTINGS.logBytesMax,
  };
}

/** Opens the replica of a partition. */
export function openRaftShard(
  host: GroupHost,
  parts: {
    readonly name: string;
    readonly partition: number;
    readonly number: number;
    readonly gridPosition: number;
    readonly settings: RaftPartition;
    readonly feedBytes: number | undefined;
    readonly hasher: Hasher;
    readonly onChange: () => void;
  },
): RaftShard {
  const { name, partition, number, settings, hasher, onChange } = parts;
  const { founders, leaseReads, logEntriesMax, logBytesMax } = settings;
  const raft = { ...DEFAULT_GROUP_SETTINGS.raft, leaseReads };
  const origins = founders.map((founder) => historyAt(parts.gridPosition, founder));
  return new RaftShard({
    partition,
    number,
    settings,
    onChange,
    feed: parts.feedBytes === undefined ? undefined : new ChangeFeed(parts.feedBytes, hasher),
    self: host.self,
    history: historyOf(origins, hasher),
    ...(origins.length === 1 ? { basicHistory: origins[0] } : {}),
    timers: host.world.timers,
    // The number of a shard is both the prefix of its keys and the id of its group.
    open: (more) =>
      host.open({
        ...more,
        group: number as GroupId,
        name,
        founders,
        settings: { raft, logEntriesMax, logBytesMax },
      }),
  });
}
