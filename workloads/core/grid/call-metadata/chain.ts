// A call chain consists of the first call that took an object's lock and all calls that descend
// from it. The name of a chain begins with its start time, so any two chains can be ordered by age.
import { TraceMember } from "./trace-member.ts";

const CHAIN = new TraceMember("oaas-chain", "[\\w-]{1,32}");
const TIME_DIGITS = 9;

/** Name of a new chain: names sort by age, the oldest first. */
export function newChain(nowMs: number, random: string): string {
  return `${Math.floor(nowMs).toString(36).padStart(TIME_DIGITS, "0")}-${random}`;
}

/** Returns the chain that a call belongs to, or undefined if the call starts a new chain. */
export function chainOf(headers: Readonly<Record<string, string>>): string | undefined {
  return CHAIN.read(headers);
}

/** Returns the headers for a call that belongs to this chain. */
export function withChain(
  headers: Readonly<Record<string, string>>,
  chain: string,
): Readonly<Record<string, string>> {
  return CHAIN.write(headers, chain);
}
