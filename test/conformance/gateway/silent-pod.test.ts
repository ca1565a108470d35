// Tests how a channel leaves a pod that has stopped, behind a proxy that imitates a Service.
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";

import { afterEach, beforeEach, expect, it } from "@jest/globals";

import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { waitUntil } from "#test/support/wait.ts";
import type { GrpcClient } from "#workloads/platform/index.ts";
import { createGrpcClient, GrpcFailure, silentLogger } from "#workloads/platform/index.ts";
import { serveFunctions, type FunctionServer } from "#workloads/sdk/index.ts";

let server: FunctionServer;
let service: Server;
let client: GrpcClient<typeof OprcFunction>;
let sockets: Socket[];
/** Whether the connection with this number reaches a stopped pod. */
let isStopped: (number: number) => boolean;

beforeEach(async () => {
  sockets = [];
  isStopped = () => false;
  const options = { host: "127.0.0.1", port: 0, log: silentLogger };
  server = await serveFunctions({ echo: () => Promise.resolve({}) }, options);
  service = createServer((socket) => {
    if (isStopped(sockets.length)) socket.cork();
    sockets.push(socket);
    const inner = connect(server.port, "127.0.0.1");
    socket.pipe(inner).pipe(socket);
    for (const each of [socket, inner]) each.on("error", () => inner.destroy());
  });
  await new Promise<void>((resolve) => service.listen(0, "127.0.0.1", resolve));
  const address = `127.0.0.1:${(service.address() as AddressInfo).port}`;
  client = createGrpcClient(OprcFunction, { address, silentMs: 300 });
  await call();
  sockets[0]?.cork();
});

afterEach(async () => {
  client.close();
  for (const socket of sockets) socket.destroy();
  await new Promise((resolve) => service.close(resolve));
  await server.close(0);
});

function call(): Promise<string> {
  return client.invokeFn({ fnId: "echo" }, { timeoutMs: 20_000 }).then(
    () => "answered",
    (cause: unknown) => (cause instanceof GrpcFailure ? cause.code : "a bug"),
  );
}

it("moves to another pod, also if the next connection reaches the stopped one", async () => {
  isStopped = (number) => number < 2;
  expect([await call(), await call()]).toEqual(["UNAVAILABLE", "answered"]);
}, 30_000);

it("fails no call of a sole pod that was only held up", async () => {
  isStopped = () => true;
  const answer = call();
  await waitUntil(() => sockets.length > 2, { what: "new connections", deadlineMs: 10_000 });
  isStopped = () => false;
  for (const socket of sockets) socket.uncork();
  expect(await answer).toBe("answered");
}, 30_000);
