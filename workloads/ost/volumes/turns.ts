// One connection at a time may change the copy of a client. A client whose connection broke repeats
// its writes on the next one; what the kernel still has of the old one would land on top of later
// writes.
import { OstError } from "../errors.ts";
import { Running } from "./running.ts";

/** The right of one connection to make changes. */
export class Turn {
  readonly #before: Promise<void> | undefined;
  readonly #running = new Running();
  #isOver = false;

  /** `before`: the end of the turn before. */
  constructor(before?: Promise<void>) {
    this.#before = before;
  }

  /** Makes a change. Throws OST_DENIED once the turn is over. */
  run<T>(change: () => T | Promise<T>): T | Promise<T> {
    if (!this.#isOver) return this.#running.run(change);
    throw new OstError("OST_DENIED", "the client has a newer connection");
  }

  /** No change of this turn or one before it is under way when it resolves, or will ever be. */
  async end(): Promise<void> {
    this.#isOver = true;
    await this.#before;
    await this.#running.ended();
  }
}

/** The turns of all clients of a target. */
export class Turns {
  readonly #newest = new Map<string, Turn>();

  /** Begins a turn once the one before of the same client has ended. */
  async begin(client: string): Promise<Turn> {
    const before = this.#newest.get(client)?.end();
    const turn = new Turn(before);
    this.#newest.set(client, turn);
    await before;
    return turn;
  }

  /** The connection is closed. */
  async end(client: string, turn: Turn): Promise<void> {
    await turn.end();
    if (this.#newest.get(client) === turn) this.#newest.delete(client);
  }
}
