// Asks for the turn of an object, taking into account the durable call that holds it.
import { holderOf } from "#workloads/core/grid/invocations/index.ts";

import { toFailure } from "../base/errors.ts";
import type { Holder, TurnPlace, TurnRequest } from "./turns/request.ts";
import type { Turn } from "./turns/turn.ts";
import type { Turns } from "./turns/turns.ts";

/**
 * The durable call that holds the object. Committed records suffice, because a turn that changes
 * the holder lasts until that change is committed.
 */
export function holderAt({ shard: { invocations }, object }: TurnPlace): Holder | undefined {
  if (invocations === undefined || object === undefined) return undefined;
  const holder = holderOf(invocations.reader, object);
  return holder && { id: holder.id, fn: holder.call.fn };
}

/**
 * Whether an ordinary call must give up its turn. A new leader can give out a turn before it has
 * applied the holder's record, so a call checks again when it has its token.
 */
export function isKeptOut(at: TurnPlace, { admittedBy }: Turn): boolean {
  const holder = holderAt(at);
  return holder !== undefined && holder.id !== admittedBy;
}

/** Queues a call for its turn; see `Turns.take`. An exception of `begin` goes to `refuse`. */
export function takeTurn(
  turns: Turns,
  call: TurnPlace & Pick<TurnRequest, "fn" | "headers" | "id">,
  {
    begin,
    refuse,
    isStored,
    waitMs,
  }: Pick<TurnRequest, "begin" | "refuse" | "isStored" | "waitMs">,
): () => void {
  const { fn, headers, id } = call;
  const holder = (): Holder | undefined => holderAt(call);
  return turns.take(call, {
    fn,
    headers,
    id,
    isStored,
    waitMs,
    holder,
    refuse,
    begin: guarded(begin, refuse),
  });
}

/** Wraps a callback of a run, so that a damaged record ends the run and frees its object. */
export function guarded<Args extends unknown[]>(
  run: (...args: Args) => void,
  fail: TurnRequest["refuse"],
): (...args: Args) => void {
  return (...args) => {
    try {
      run(...args);
    } catch (cause: unknown) {
      fail(toFailure(cause));
    }
  };
}
