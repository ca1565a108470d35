import { readFileSync } from "node:fs";

/** The ids of the processes that the main thread of this process has started. Linux only. */
export function childrenOf(pid: number): readonly number[] {
  const text = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8");
  return (text.match(/\d+/g) ?? []).map(Number);
}
