// Moves a copy as the operator does, while faults strike: the new copy is added first, and the old
// one retires only once all others are current.
import type { FaultWorld } from "./faults.ts";

const LOOK_MS = 500;

/** Begins to move the first copy to the free target. Returns false if no move is possible now. */
export function beginMove({ maps, targets, time }: FaultWorld): boolean {
  const { copies } = maps.spec;
  const to = targets.find(({ name }) => !copies.some(({ target }) => target === name));
  const from = copies[0]?.target;
  if (to === undefined || from === undefined) return false;
  const copy = { target: to.name, address: to.name };
  if (maps.change({ kind: "add", copy, move: { from, reason: "Request" } }).kind !== "changed") {
    return false;
  }
  to.disk.wipe();
  const retire = (): void => {
    const others = maps.spec.copies.filter(({ target }) => target !== from);
    const current = others.filter(
      ({ state, retiring }) => state === "Current" && retiring !== true,
    );
    if (current.length >= maps.spec.policy.copies) maps.change({ kind: "retire", target: from });
    else time.after(LOOK_MS, retire);
  };
  retire();
  return true;
}
