// Public face: a slow, failing disk under a real target process.
export type { DiskCounts, DiskSpeed } from "./messages.ts";
export { DISK_NODE_ARGS, SimulatedDisk } from "./simulated-disk.ts";
