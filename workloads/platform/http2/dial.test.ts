import dns from "node:dns";

import { expect, it, jest } from "@jest/globals";

import type { TlsFolder } from "../tls/index.ts";
import { dial } from "./dial.ts";

it.each(["function:99999", "function:-1", "function"])(
  "fails to connect to %j",
  async (address) => {
    const problem = new Promise<Error>((resolve) => dial({ address }).once("error", resolve));
    expect((await problem).message).toBe(`"${address}" has no port`);
  },
);

it("looks up a relay once for a burst of connections", () => {
  const way = { kind: "relayed", relay: "relay.test:8444", serverName: "p1.member", caBundle: "" };
  const folder = { trust: () => ({ wayTo: () => way }), current: () => ({}) };
  const tls = { folder: folder as unknown as TlsFolder, serverIdentity: "spiffe://far/member" };
  // The mocked lookup never answers, so no socket connects.
  const lookup = jest.spyOn(dns, "lookup").mockReturnValue(undefined);
  try {
    const sockets = ["a:1", "b:1", "c:1"].map((address) => dial({ address, tls }));
    for (const socket of sockets) socket.destroy();
    expect(lookup).toHaveBeenCalledTimes(1);
  } finally {
    lookup.mockRestore();
  }
});
