// Tests the connect timeout over a real socket.
import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import { setTimeout as delay } from "node:timers/promises";

import { expect, it } from "@jest/globals";

import { ClientConnection } from "./client-connection.ts";

const CONNECT_MS = 600;

it("is not used up by a stall of this process", async () => {
  const server = createServer((socket) => socket.resume()).listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  // Continue from an immediate, so that timers run before the socket is polled.
  await new Promise((resolve) => setImmediate(resolve));
  const connection = new ClientConnection({ address }, undefined, CONNECT_MS);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2 * CONNECT_MS);
  while (!connection.isConnected && !connection.isLate) await delay(10);
  const { isConnected, isLate } = connection;
  connection.destroy();
  server.close();
  expect({ isConnected, isLate }).toEqual({ isConnected: true, isLate: false });
});
