// One connection at a time may change the copy of a client. A client whose connection broke repeats
// its writes on the next one; what the kernel still has of the old one would land on top of later
// writes.
import { OstError } from "../errors.ts";
import { Running } from "./running.ts";

/** The right of one connection to make changes. */
export class WriteGrant {
  readonly #before: Promise<void> | undefined;
  readonly #running = new Running();
  #isOver = false;

  /** `before`: the end of the grant before. */
  constructor(before?: Promise<void>) {
    this.#before = before;
  }

  /** Makes a change. Throws OST_DENIED once the grant is over. */
  run<T>(change: () => T | Promise<T>): T | Promise<T> {
    if (!this.#isOver) return this.#running.run(change);
    throw new OstError("OST_DENIED", "the client has a newer connection");
  }

  /** No change of this grant or one before it is under way when it resolves, or will ever be. */
  async end(): Promise<void> {
    this.#isOver = true;
    await this.#before;
    await this.#running.ended();
  }
}

/** The grants of all clients of a target. */
export class WriteGrants {
  readonly #newest = new Map<string, WriteGrant>();

  /** Begins a grant once the one before of the same client has ended. */
  async begin(client: string): Promise<WriteGrant> {
    const before = this.#newest.get(client)?.end();
    const grant = new WriteGrant(before);
    this.#newest.set(client, grant);
    await before;
    return grant;
  }

  /** The connection is closed. */
  async end(client: string, grant: WriteGrant): Promise<void> {
    await grant.end();
    if (this.#newest.get(client) === grant) this.#newest.delete(client);
  }
}
