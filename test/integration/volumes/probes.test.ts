// How the operator and an S3 gateway tell a target that hangs from one that they cannot reach.
import { once } from "node:events";
import { createServer, type AddressInfo, type Server, type Socket } from "node:net";

import { afterEach, beforeEach, expect, it } from "@jest/globals";

import type { OstTarget } from "#api/rawstor/v1alpha1/index.ts";
import { askTarget } from "#operators/rawstor/target-http.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";
import { TargetReach } from "#workloads/s3/segments/target-reach.ts";

const sockets: Socket[] = [];
/** Accepts connections and never answers. */
let server: Server;
let address: string;

beforeEach(async () => {
  server = createServer((socket) => sockets.push(socket.resume()));
  await once(server.listen(0, "127.0.0.1"), "listening");
  address = `127.0.0.1:${String((server.address() as AddressInfo).port)}`;
});

afterEach(() => {
  server.close();
  for (const socket of sockets.splice(0)) socket.destroy();
});

it("the operator calls a target hanging only if it accepts the connection", async () => {
  const url = `http://${address}/status`;
  expect(await askTarget(url)).toMatchObject({ kind: "unreachable", isHanging: true });
  server.close();
  expect(await askTarget(url)).toEqual({ kind: "unreachable", message: expect.any(String) });
});

it("a gateway counts the probes in a row that reach no target", async () => {
  const targets: OstTarget[] = [];
  const reach = new TargetReach(() => Promise.resolve(targets), silentLogger);
  reach.close();
  const probe = (): Promise<number | undefined> => reach.probe().then(() => reach.failures);
  expect(await probe()).toBeUndefined();
  targets.push({ status: { address } } as OstTarget);
  expect(await probe()).toBe(0);
  server.close();
  expect([await probe(), await probe()]).toEqual([1, 2]);
});
