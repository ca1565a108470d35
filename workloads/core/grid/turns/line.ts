/**
 * A call that has given way to resolve a deadlock, and stays at the front of the object's queue.
 */
export interface GivingWay<Call> {
  readonly call: Call;
  /**
   * The durable call that held the object when this call gave way. Admitted calls bypass its hold.
   */
  readonly holder: string | undefined;
  /** Whether a nested call belongs to the cycle. */
  readonly admits: (call: Call) => boolean;
  /** False while the call pauses before its restart. */
  readonly isReady: () => boolean;
}

/**
 * The order in which calls get their turn at one object:
 *
 * 1. After a call has given way: the calls of its cycle, and then that call again.
 * 2. While a durable call holds the object: only that call.
 * 3. Nested calls, because other objects wait for them; then all others. Both in order of arrival,
 *    except that the newest of the others goes first while callers give up (lost-callers.ts).
 */
export class Line<Call extends { readonly id?: string | undefined }> {
  readonly #nested = new Set<Call>();
  #plain = new Set<Call>();
  readonly #byId = new Map<string, Call>();
  /** An admitted call can give way too, so this is a stack. Its last entry decides. */
  #givingWay: readonly GivingWay<Call>[] = [];

  /**
   * Adds a call at the end of its queue. A waiting call that is added again as nested moves to the
   * queue of nested calls.
   */
  add(call: Call, isNested: boolean): void {
    if (isNested) this.#plain.delete(call);
    (isNested ? this.#nested : this.#plain).add(call);
    if (call.id !== undefined) this.#byId.set(call.id, call);
  }

  /** Adds a call that is not nested, and has arrived before the others. */
  addOldest(call: Call): void {
    this.#plain = new Set([call, ...this.#plain]);
    this.add(call, false);
  }

  /** Adds a call whose run has given way. */
  addFirst(givingWay: GivingWay<Call>): void {
    this.add(givingWay.call, true);
    this.#givingWay = [...this.#givingWay, givingWay];
  }

  /** The waiting call with this id. */
  find(id: string): Call | undefined {
    return this.#byId.get(id);
  }

  /** Removes a call if it waits here. */
  remove(call: Call): void {
    if (!this.#plain.delete(call) && !this.#nested.delete(call)) return;
    if (call.id !== undefined && this.#byId.get(call.id) === call) this.#byId.delete(call.id);
    this.#givingWay = this.#givingWay.filter((one) => one.call !== call);
  }

  /**
   * Returns the next call that may begin while `holder` holds the object. The call stays queued
   * until it is removed.
   */
  next(holder: string | undefined, mayOvertake?: (call: Call) => boolean): Call | undefined {
    const front = this.#givingWay.at(-1);
    if (holder !== undefined && holder !== front?.holder) return this.#byId.get(holder);
    if (front === undefined) {
      return this.#nested.values().next().value ?? this.#nextPlain(mayOvertake);
    }
    for (const call of this.#nested) if (call !== front.call && front.admits(call)) return call;
    return front.isReady() ? front.call : undefined;
  }

  /** With `mayOvertake`, the newest such call goes first, unless another kind is the oldest. */
  #nextPlain(mayOvertake: ((call: Call) => boolean) | undefined): Call | undefined {
    const oldest = this.#plain.values().next().value;
    if (oldest === undefined || mayOvertake?.(oldest) !== true) return oldest;
    return [...this.#plain].findLast(mayOvertake);
  }
}
