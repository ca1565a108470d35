// Lets only the newest connection of a client write. After a reconnect, the client resends its
// unacknowledged writes. The originals may still be in the old socket's buffer, and would otherwise
// be applied later, on top of newer writes.
import { OstError } from "../errors.ts";
import { Running } from "./running.ts";

/** The permission of one connection to modify a replica. */
export class WriteGrant {
  readonly #previousEnded: Promise<void> | undefined;
  readonly #running = new Running();
  #isRevoked = false;

  /** `previousEnded` resolves when the writes of the client's previous connection have finished. */
  constructor(previousEnded?: Promise<void>) {
    this.#previousEnded = previousEnded;
  }

  /** Runs a modifying request. Throws OST_DENIED if the grant has been revoked. */
  run<T>(change: () => T | Promise<T>): T | Promise<T> {
    if (!this.#isRevoked) return this.#running.run(change);
    throw new OstError("OST_DENIED", "the client has a newer connection");
  }

  /** Revokes the grant, and waits until the writes of this and all earlier grants have finished. */
  async end(): Promise<void> {
    this.#isRevoked = true;
    await this.#previousEnded;
    await this.#running.ended();
  }
}

/** Tracks the newest write grant of each client of a target. */
export class WriteGrants {
  readonly #newest = new Map<string, WriteGrant>();

  /**
   * Revokes the client's previous grant, waits for its writes to finish, and returns a new grant.
   */
  async begin(client: string): Promise<WriteGrant> {
    const previousEnded = this.#newest.get(client)?.end();
    const grant = new WriteGrant(previousEnded);
    this.#newest.set(client, grant);
    await previousEnded;
    return grant;
  }

  /** Revokes the grant of a connection that has closed. */
  async end(client: string, grant: WriteGrant): Promise<void> {
    await grant.end();
    if (this.#newest.get(client) === grant) this.#newest.delete(client);
  }
}
