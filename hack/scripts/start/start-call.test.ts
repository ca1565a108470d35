import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";

import { afterEach, beforeEach, expect, it } from "@jest/globals";

import { postWhenRouted } from "./start-call.ts";

const NO_CLASS = [404, '{"error":{"code":"NO_CLASS"}}'] as const;
const OK = [200, "hello"] as const;

let server: Server;
let url: string;
/** Status 0 breaks the connection. */
let answers: (readonly [number, string])[];

beforeEach(async () => {
  server = createServer((request, response) => {
    const [status, text] = answers.shift() ?? NO_CLASS;
    if (status === 0) request.socket.destroy();
    else response.writeHead(status, { connection: "close" }).end(text);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/echo`;
});

afterEach(async () => {
  await once(server.close(), "close");
});

it("waits until the gateway knows the class", async () => {
  answers = [NO_CLASS, NO_CLASS, OK];
  expect(await postWhenRouted(url, "")).toBe("200 hello");
});

it("gives up at the deadline", async () => {
  answers = [];
  await expect(postWhenRouted(url, "", { deadlineMs: 0 })).rejects.toThrow(
    /know the class.*NO_CLASS/,
  );
});

it.each([
  [404, /POST \/echo: 404 NO_OBJECT/],
  [0, /fetch failed/],
])("does not repeat a call that may have run (%d)", async (status, message) => {
  answers = [[status, "NO_OBJECT"], OK];
  await expect(postWhenRouted(url, "")).rejects.toThrow(message);
});
