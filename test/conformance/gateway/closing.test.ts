// Tests links to a server that shuts down, as a pod does when its image changes. Every call is
// either answered or certainly not executed, so the caller can retry it elsewhere.
import { expect, it } from "@jest/globals";

import { Method } from "#api/gen/oaas-stream_pb.ts";
import { GrpcFailure, silentLogger, startGrpcServer } from "#workloads/platform/index.ts";
import { addExchange, StreamClient } from "#workloads/platform/stream/index.ts";

const ROUNDS = 20;
/** The error codes which guarantee that the call was not executed. */
const NOT_DONE = new Set(["LINK_DOWN", "SHUTTING_DOWN"]);

/** Makes consecutive calls while the server closes, and returns how often each outcome occurred. */
async function round(): Promise<Readonly<Record<string, number>>> {
  const server = await startGrpcServer({ listen: { host: "127.0.0.1", port: 0 } }, (services) => {
    addExchange(services, "DataStream", (_call, respond) => {
      setImmediate(() => respond.ok([new Uint8Array(0)]));
      return undefined;
    });
  });
  const target = { address: `127.0.0.1:${server.port}` };
  const link = new StreamClient({ target, service: "DataStream", log: silentLogger });
  const call = { method: Method.SET, request: Buffer.from("x"), timeoutMs: 10_000 };
  const ends: Record<string, number> = { answered: 0 };
  let closed: Promise<void> | undefined;
  const send = async (): Promise<void> => {
    for (;;) {
      try {
        await link.request(call);
        ends["answered"] = (ends["answered"] ?? 0) + 1;
        if (ends["answered"] === 200) closed = server.close(5_000);
      } catch (cause: unknown) {
        const code = cause instanceof GrpcFailure ? cause.code : String(cause);
        ends[code] = (ends[code] ?? 0) + 1;
        return;
      }
    }
  };
  await Promise.all(Array.from({ length: 50 }, send));
  link.close();
  await closed;
  return ends;
}

it("is told of each call whether it was carried out", async () => {
  for (let count = 0; count < ROUNDS; count += 1) {
    const ends = await round();
    expect(ends["answered"]).toBeGreaterThanOrEqual(200);
    const unclear = Object.keys(ends).filter((end) => end !== "answered" && !NOT_DONE.has(end));
    expect(unclear).toEqual([]);
  }
});
