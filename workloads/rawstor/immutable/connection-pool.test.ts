import { expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";

import { ConnectionPool } from "./connection-pool.ts";

it.each([1, 2, 3, 4, 5])(
  "every call ends within the limit of connections (seed %i)",
  async (seed) => {
    const rng = seededRng(seed);
    const pick = (count: number): number => Math.floor(rng.next() * count);
    const turns = async (): Promise<void> => {
      for (let left = pick(20); left > 0; left--) await Promise.resolve();
    };
    const pool = new ConnectionPool<{ isBroken: boolean; isClosed: boolean; close(): void }>(3);
    let [open, openMax, usedClosed] = [0, 0, 0];
    const connect = async () => {
      await turns();
      if (pick(10) === 0) throw new Error("refused");
      openMax = Math.max(openMax, ++open);
      const close = (): void => {
        open -= 1;
        connection.isClosed = true;
      };
      const connection = { isBroken: false, isClosed: false, close };
      return connection;
    };
    const call = (): Promise<void> =>
      pool.use(String(pick(8)), connect, async (connection) => {
        await turns();
        if (connection.isClosed) usedClosed += 1;
        if (pick(10) === 0) connection.isBroken = true;
        if (pick(10) === 0) throw new Error("failed");
      });
    const caller = async (): Promise<void> => {
      for (let left = 50; left > 0; left--) await Promise.allSettled([call()]);
    };
    await Promise.all(Array.from({ length: 10 }, caller));
    pool.retireUnusedSince(Infinity);
    expect({ open, openMax, usedClosed }).toEqual({ open: 0, openMax: 3, usedClosed: 0 });
  },
);
