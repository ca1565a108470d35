// The resource requests and capacity of data pods, for the controllers that plan their number.

/** Maximum number of replicas of one partition. */
export const DATA_REPLICAS_MAX = 9;

/** The requests of a data pod whose collection sets none. */
export const ODGM_REQUESTS = { cpu: "50m", memory: "128Mi" } as const;

/** The requests and limits of a data pod, or of a backup's pod, whose spec sets none. */
export const ODGM_RESOURCES = { requests: ODGM_REQUESTS, limits: { memory: "512Mi" } } as const;

/**
 * Calls per second that one partition is planned to serve: just below the rates that were measured
 * for one partition under read-modify-write load, on two cores that also ran the callers.
 *
 * - 4,417 operations with three Raft replicas (docs/benchmarks/odgm.md, YCSB F, 100 bytes).
 * - 4,017 operations with three Mst replicas (the same table, 1,024 bytes).
 */
export const PARTITION_RPS = 4_000;

/**
 * Calls of methods per second that one partition is planned to serve: just below the 1,418 keyed
 * writes that `npm run bench -- classes` measured with three Raft members and 64 callers
 * (docs/benchmarks/classes.md, "Figures of method calls"). It plans only new data, so a new value
 * splits no existing partition.
 */
export const PARTITION_METHOD_RPS = 1_300;
