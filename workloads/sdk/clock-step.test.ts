// The time that a call has left must not depend on the system clock, which can step.
import { afterEach, expect, it, jest } from "@jest/globals";

import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { createGrpcClient, silentLogger } from "#workloads/platform/index.ts";

import { timeLeftMs } from "./call-context.ts";
import { serveFunctions } from "./serve.ts";

const DAY_MS = 86_400_000;
const TIMEOUT_MS = 60_000;

afterEach(() => void jest.restoreAllMocks());

it.each([DAY_MS, -DAY_MS])(
  "a call keeps its deadline when the clock steps by %d ms",
  async (ms) => {
    const leftMs: (number | undefined)[] = [];
    const pay = ({ remainingMs }: { remainingMs: number }) => {
      jest.spyOn(Date, "now").mockReturnValue(Date.now() + ms);
      leftMs.push(remainingMs, timeLeftMs());
      return Promise.resolve({});
    };
    const server = await serveFunctions({ pay }, { host: "127.0.0.1", port: 0, log: silentLogger });
    const client = createGrpcClient(OprcFunction, { address: `127.0.0.1:${server.port}` });
    try {
      await client.invokeObj(
        { clsId: "p.C", objectId: "a", fnId: "pay" },
        { timeoutMs: TIMEOUT_MS },
      );
    } finally {
      client.close();
      await server.close(0);
    }
    expect(leftMs).toHaveLength(2);
    for (const one of leftMs) {
      expect(one).toBeGreaterThan(TIMEOUT_MS / 2);
      expect(one).toBeLessThanOrEqual(TIMEOUT_MS);
    }
  },
);
