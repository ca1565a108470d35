// The rules by which calls take turns on an object, including deadlock detection.
export { conflictOf, givingWayConflict, renderConflict } from "./conflict.ts";
export type { Conflict, Release } from "./conflict.ts";
export { findVictims, turnsAwaitedBy } from "./cycles.ts";
export type { Victim, Waiter } from "./cycles.ts";
export { Line } from "./line.ts";
export { isFromTrustedTurn, isNested, parentOf, withoutParent, withParent } from "./parent.ts";
export type { Parent } from "./parent.ts";
export { LostCallers } from "./lost-callers.ts";
