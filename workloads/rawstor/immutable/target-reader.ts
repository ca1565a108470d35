// Reads one copy of a volume without a lease. A target serves only requests of its installed epoch
// and names that epoch when it refuses one, so the reader adopts it and asks again. The epoch says
// nothing about the bytes: the caller checks them against the chunk's hash.
import { setTimeout as delay } from "node:timers/promises";

import { encodeBody, type VolumeResponse } from "#workloads/core/rawstor/ost/index.ts";

import { RawstorError } from "../errors.ts";
import type { VolumeCall } from "../volume-connection.ts";
import { openSession, type VolumeTargetOptions } from "../volume-target.ts";

/** A target refuses every epoch while it makes a new one durable. The reader waits this long. */
const INSTALL_WAIT_MS = 2_000;
const INSTALL_POLL_MS = 10;

/** One connection to one copy. Calls reject as those of a `VolumeTarget` do. */
export interface TargetReader {
  /** Whether every further call fails. */
  readonly isBroken: boolean;
  read(offset: number, lengthBytes: number): Promise<Uint8Array>;
  close(): void;
}

/** `options.epoch` is only the first guess. */
export async function connectTargetReader(options: VolumeTargetOptions): Promise<TargetReader> {
  const { connection } = await openSession(options);
  let epoch = options.epoch ?? 0;
  const ask = async (call: VolumeCall): Promise<VolumeResponse> => {
    const untilMs = performance.now() + INSTALL_WAIT_MS;
    for (;;) {
      const sent = epoch;
      try {
        return await connection.call({ ...call, epoch: sent });
      } catch (cause: unknown) {
        const named = cause instanceof RawstorError ? cause.epoch : undefined;
        if (named === undefined || performance.now() >= untilMs) throw cause;
        epoch = named;
        if (named === sent) await delay(INSTALL_POLL_MS);
      }
    }
  };
  try {
    const opened = await ask({ command: "open", payload: encodeBody({ id: options.volume }) });
    return {
      get isBroken() {
        return connection.broken;
      },
      read: async (offset, lengthBytes) =>
        (await ask({ command: "read", object: opened.result, offset, lengthBytes })).payload,
      close: () => connection.close(),
    };
  } catch (cause: unknown) {
    connection.close();
    throw cause;
  }
}
