// A connection to a target serves one volume, and a target takes a limited number of them. A reader
// of thousands of volumes therefore keeps only those connections that it used last.

/** The parts of a connection that the pool uses. */
export interface PooledConnection {
  readonly isBroken: boolean;
  close(): void;
}

interface Entry<T> {
  readonly connecting: Promise<T>;
  /** The connection, which is set when `connecting` has resolved. */
  connection?: T;
  /** Calls that run on the connection or wait for it. */
  users: number;
  usedAtMs: number;
}

/**
 * At most `connectionsMax` connections are open or being opened. One more retires the least
 * recently used one, and waits until the calls on some retired connection have ended.
 */
export class ConnectionPool<T extends PooledConnection> {
  readonly #connectionsMax: number;
  /** The connections that take new calls, least recently used first. All others are retired. */
  readonly #entries = new Map<string, Entry<T>>();
  /** Entries that wait for a slot, oldest first. There are none while a slot is free. */
  readonly #waiting: (() => void)[] = [];
  #freeSlots: number;

  constructor(connectionsMax: number) {
    this.#connectionsMax = connectionsMax;
    this.#freeSlots = connectionsMax;
  }

  /** Runs `call` on the connection named `key`. A call that rejects retires its connection. */
  async use<R>(
    key: string,
    connect: () => Promise<T>,
    call: (connection: T) => Promise<R>,
  ): Promise<R> {
    const entry = this.#take(key, connect);
    try {
      return await call(await entry.connecting);
    } catch (cause: unknown) {
      if (this.#entries.get(key) === entry) this.#retire(key);
      throw cause;
    } finally {
      entry.users -= 1;
      if (entry.users === 0 && this.#entries.get(key) !== entry) this.#close(entry);
    }
  }

  /** Whether a call on this connection would retire another one. */
  wouldEvict(key: string): boolean {
    return this.#entries.size >= this.#connectionsMax && !this.#entries.has(key);
  }

  /** Retires the connections on which no call has started since this `performance.now()`. */
  retireUnusedSince(sinceMs: number): void {
    for (const [key, { usedAtMs }] of this.#entries) if (usedAtMs < sinceMs) this.#retire(key);
  }

  #take(key: string, connect: () => Promise<T>): Entry<T> {
    if (this.#entries.get(key)?.connection?.isBroken === true) this.#retire(key);
    const entry = this.#entries.get(key) ?? this.#open(connect);
    entry.users += 1;
    entry.usedAtMs = performance.now();
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    const [oldest = key] = this.#entries.keys();
    if (this.#entries.size > this.#connectionsMax) this.#retire(oldest);
    return entry;
  }

  #open(connect: () => Promise<T>): Entry<T> {
    const slot = new Promise<void>((resolve) => {
      if (this.#freeSlots === 0) return void this.#waiting.push(resolve);
      this.#freeSlots -= 1;
      resolve();
    });
    const connecting = slot.then(async () => (entry.connection = await connect()));
    const entry: Entry<T> = { connecting, users: 0, usedAtMs: 0 };
    return entry;
  }

  #retire(key: string): void {
    const entry = this.#entries.get(key);
    this.#entries.delete(key);
    if (entry?.users === 0) this.#close(entry);
  }

  /** An entry without users has had its slot, because every user waits for `connecting`. */
  #close({ connection }: Entry<T>): void {
    connection?.close();
    const next = this.#waiting.shift();
    if (next === undefined) this.#freeSlots += 1;
    else next();
  }
}
