// Tests links to a peer that comes back at another address. When its node returns, a pod keeps only
// its name.
import dns from "node:dns";

import { afterEach, expect, it, jest } from "@jest/globals";

import { Method } from "#api/gen/oaas-stream_pb.ts";
import { waitUntil } from "#test/support/wait.ts";
import type { GrpcServer } from "#workloads/platform/index.ts";
import {
  addExchange,
  silentLogger,
  startGrpcServer,
  StreamClient,
} from "#workloads/platform/index.ts";

const NAME = "member-0.example";
/** Members must reconnect well within this time, because writes wait for them. */
const FOUND_MS = 5_000;

afterEach(() => {
  jest.restoreAllMocks();
});

function serveAt(host: string, port: number): Promise<GrpcServer> {
  return startGrpcServer({ listen: { host, port } }, (grpc) => {
    addExchange(grpc, "DataStream", (_call, respond) => {
      respond.ok([Buffer.from(host)]);
      return undefined;
    });
  });
}

it("finds a peer whose name has got another address since it was lost", async () => {
  let address = "127.0.0.1";
  type OnLookup = (error: null, found: readonly { address: string; family: number }[]) => void;
  const lookup = jest.spyOn(dns, "lookup") as unknown as jest.Mock;
  lookup.mockImplementation((_host, _options, done) => {
    (done as OnLookup)(null, [{ address, family: 4 }]);
  });
  let server = await serveAt(address, 0);
  const { port } = server;
  const target = { address: `${NAME}:${port}` };
  const link = new StreamClient({ target, service: "DataStream", log: silentLogger });
  const ask = async (): Promise<string> => {
    const call = { method: Method.GET, request: Buffer.from("where"), timeoutMs: 500 };
    return String((await link.request(call))[0]);
  };
  try {
    expect(await ask()).toBe("127.0.0.1");
    await server.close(0);
    // At the first lookup, the name still resolves to the old address.
    await expect(ask()).rejects.toMatchObject({ code: "LINK_DOWN" });
    address = "127.0.0.2";
    server = await serveAt(address, port);
    const what = { what: "an answer from the new address", deadlineMs: FOUND_MS, intervalMs: 50 };
    expect(await waitUntil(ask, what)).toBe("127.0.0.2");
  } finally {
    link.close();
    await server.close(0);
  }
});
