// The entry point of a simulated slow or failing disk under a real target process.
export type { DiskCounts, DiskSpeed } from "./messages.ts";
export { DISK_NODE_ARGS, SimulatedDisk } from "./simulated-disk.ts";
