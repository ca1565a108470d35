// Controls a client in another process, so that it can be killed with requests in flight.
import { fork, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";

import { ID } from "#test/conformance/mds/volume-bed.ts";

import type { WriteBlock } from "./ledger.ts";

/** A request to the volume. It waits until the client has opened the volume. */
export type DriverCall =
  | { readonly kind: "write"; readonly block: number; readonly version: number }
  | { readonly kind: "read"; readonly block: number }
  | { readonly kind: "flush" };

/** The answer to the call with the same id. */
export interface DriverAnswer {
  readonly id: number;
  readonly bytes?: Uint8Array | undefined;
  readonly error?: string;
}

/** The process ended before it answered. */
export class DriverEndedError extends Error {
  override readonly name = "DriverEndedError";
}

/** Starts driver-main.ts. */
export class Driver {
  readonly #child: ChildProcess;
  readonly #ended: Promise<undefined>;
  readonly #waiting = new Map<number, (answer: DriverAnswer) => void>();
  #lastId = 0;

  /** Begins a new attachment, unless `resumed` is the number of one to continue. */
  constructor(mds: string, resumed?: number) {
    const main = join(import.meta.dirname, "driver-main.ts");
    this.#child = fork(main, [mds, ID, ...(resumed === undefined ? [] : [String(resumed)])], {
      serialization: "advanced",
    });
    this.#ended = once(this.#child, "close").then(() => undefined);
    this.#child.on("message", (answer: DriverAnswer) => {
      this.#waiting.get(answer.id)?.(answer);
      this.#waiting.delete(answer.id);
    });
  }

  readonly write: WriteBlock = async (block, version) => {
    await this.call({ kind: "write", block, version });
  };

  /** Resolves with the bytes of a read. Rejects with {@link DriverEndedError} after `kill`. */
  async call(call: DriverCall): Promise<Uint8Array> {
    const id = (this.#lastId += 1);
    const answered = new Promise<DriverAnswer>((resolve) => this.#waiting.set(id, resolve));
    // Sending fails only if the process has ended, which the race reports.
    this.#child.send([id, call], () => undefined);
    const answer = await Promise.race([answered, this.#ended]);
    if (answer === undefined) throw new DriverEndedError("the client's process has ended");
    if (answer.error !== undefined) throw new Error(answer.error);
    return answer.bytes ?? new Uint8Array();
  }

  async kill(): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#ended;
  }
}
