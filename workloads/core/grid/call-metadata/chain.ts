// The chain that a call belongs to, from the first call that took the lock of an object to all that
// it makes: its name begins with the time of its beginning, so that of two chains one is the older.
import { TraceMember } from "./trace-member.ts";

const CHAIN = new TraceMember("oaas-chain", "[\\w-]{1,32}");
const TIME_DIGITS = 9;

/** Name of a new chain: names sort by age, the oldest first. */
export function newChain(nowMs: number, random: string): string {
  return `${Math.floor(nowMs).toString(36).padStart(TIME_DIGITS, "0")}-${random}`;
}

/** The chain that a call is a part of; undefined: it begins one. */
export function chainOf(headers: Readonly<Record<string, string>>): string | undefined {
  return CHAIN.read(headers);
}

/** The headers of a call of this chain. */
export function withChain(
  headers: Readonly<Record<string, string>>,
  chain: string,
): Readonly<Record<string, string>> {
  return CHAIN.write(headers, chain);
}
