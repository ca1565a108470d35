// The public exports of the sweeper, which frees the space of deleted objects.
export { countDamagedObjects, readDamage } from "./damage-list.ts";
export type { SweeperOptions, SweeperSettings } from "./options.ts";
export { readBackups, readSweepReport, recordBackups } from "./records.ts";
export type { SweepReport } from "./records.ts";
export { startSweeper } from "./sweeper.ts";
export type { Sweeper, SweeperStats } from "./sweeper.ts";
