// Locks of objects, for calls that have their object to themselves: each object has one queue, in
// the order in which the calls came. A call that comes back to the object from the call that holds
// its lock, by whatever way, shares the lock.
import {
  chainOf,
  EXCLUSIVE_HEADER,
  lockNames,
  withLockName,
} from "#workloads/core/grid/demand/index.ts";

import { randomText } from "../base/random-text.ts";

/** Calls that wait for one object; beyond, further ones are refused. */
export const WAITING_MAX = 256;
/** Calls that share a lock at the same time: one that calls itself without end stops here. */
export const TOGETHER_MAX = 32;

const NAME_BYTES = 12;

/** Ends a call under the lock; the last one frees it for the next call. May be called again. */
export type ReleaseLock = () => void;

type Headers = Readonly<Record<string, string>>;

/** What the call that has taken the lock begins with. */
interface Beginning {
  readonly headers: Headers;
  /** As the header has it. */
  readonly token: string;
  readonly fn: { readonly concurrency: string };
}

/** The lock of an object while one call holds it, with those that come back to it. */
export class ObjectLock {
  /** Unguessable; known only to the functions that the call passes it to. */
  readonly #name = randomText(NAME_BYTES);
  readonly #over: () => void;
  /** Of the call that holds it; the smaller, the older. */
  readonly chain: string;
  #running = 0;
  #token: string | undefined;

  constructor(over: () => void, chain = "") {
    this.#over = over;
    this.chain = chain;
  }

  /** The function that holds the lock begins; answers the headers that it is called with. */
  begin({ headers, token, fn }: Beginning): Headers {
    if (fn.concurrency === "Reentrant") this.#token = token;
    return withLockName({ ...headers, [EXCLUSIVE_HEADER]: token }, this.#name);
  }

  /** Whether a call with these headers was made under this lock. */
  isOf(headers: Headers): boolean {
    return lockNames(headers).includes(this.#name);
  }

  /** What the function was given, for calls that come back; undefined: none may. */
  get token(): string | undefined {
    return this.#token;
  }

  /** Whether {@link TOGETHER_MAX} calls run. */
  get isFull(): boolean {
    return this.#running >= TOGETHER_MAX;
  }

  /** Begins a call under this lock. */
  enter(): ReleaseLock {
    this.#running += 1;
    let isOver = false;
    return () => {
      if (isOver) return;
      isOver = true;
      this.#running -= 1;
      if (this.#running === 0) this.#over();
    };
  }
}

interface Line {
  readonly lock: ObjectLock;
  readonly waiting: Waiting[];
}

interface Waiting {
  begin(end: ReleaseLock, lock: ObjectLock): void;
  readonly refuse: () => void;
  readonly chain: string;
  /** It holds another lock. */
  readonly isNested: boolean;
}

/** The call that takes a lock. */
export interface LockTaker {
  readonly headers: Headers;
  /** It would wait for an older call while it holds another lock: it does not get this one. */
  readonly refuse: () => void;
}

function waitingOf(begin: Waiting["begin"], by: LockTaker | undefined): Waiting {
  if (by === undefined) return { begin, refuse: () => undefined, chain: "", isNested: false };
  const { headers, refuse } = by;
  const isNested = lockNames(headers).length > 0;
  return { begin, refuse, chain: chainOf(headers) ?? "", isNested };
}

/** Whether a call may not wait for this lock: the older of two chains is not held up. */
function conflicts({ isNested, chain }: Waiting, lock: ObjectLock): boolean {
  return isNested && chain > lock.chain;
}

/** An object, as {@link ObjectLocks} call it. */
export function lockNameOf(at: {
  readonly collection: { readonly name: string };
  readonly shard: { readonly partition: number };
  readonly object: string | undefined;
}): string {
  return `${at.collection.name}/${at.shard.partition}/${at.object ?? ""}`;
}

/** The locks of all objects here, with the calls that wait for them. */
export class ObjectLocks {
  readonly #waitingMax: number;
  /** By object; one without an entry is free. */
  readonly #lines = new Map<string, Line>();

  constructor(waitingMax = WAITING_MAX) {
    this.#waitingMax = waitingMax;
  }

  /** The lock of the object; undefined: it is free. */
  current(object: string): ObjectLock | undefined {
    return this.#lines.get(object)?.lock;
  }

  /**
   * Calls `begin` when this call has the lock, at once if the object is free. Returns what gives
   * the place up while it waits, and does nothing after that; undefined if too many wait.
   */
  take(object: string, begin: Waiting["begin"], by?: LockTaker): (() => void) | undefined {
    const line = this.#lines.get(object);
    const place = waitingOf(begin, by);
    if (line === undefined) {
      this.#begin(object, place, []);
      return () => undefined;
    }
    const { waiting, lock } = line;
    if (conflicts(place, lock)) {
      place.refuse();
      return () => undefined;
    }
    if (waiting.length >= this.#waitingMax) return undefined;
    // Others wait for what a call holds that waits here.
    const behind = place.isNested ? waiting.findIndex((other) => !other.isNested) : -1;
    waiting.splice(behind === -1 ? waiting.length : behind, 0, place);
    return () => {
      const at = waiting.indexOf(place);
      if (at >= 0) waiting.splice(at, 1);
    };
  }

  #begin(object: string, { begin, chain }: Waiting, waiting: Waiting[]): void {
    const release = (): void => {
      const next = waiting.shift();
      if (next === undefined) this.#lines.delete(object);
      else this.#begin(object, next, waiting);
    };
    const lock = new ObjectLock(release, chain);
    const refused = waiting.filter((place) => conflicts(place, lock));
    for (const place of refused) waiting.splice(waiting.indexOf(place), 1);
    this.#lines.set(object, { lock, waiting });
    begin(lock.enter(), lock);
    for (const place of refused) place.refuse();
  }
}
