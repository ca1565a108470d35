// What `oaas invoke` sends: one key for all attempts of a call, and no second attempt of what would
// happen twice.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

import { afterEach, expect, it } from "@jest/globals";

import { GatewayClient } from "#cli/calls/gateway.ts";

const ANNA = { cls: "shop.Cart", id: "anna" };

let close = (): void => undefined;
afterEach(() => close());

/** A gateway that gives these answers, one after the other, and notes the keys that it gets. */
async function gateway(...answers: readonly (readonly [status: number, text: string])[]) {
  const keys: unknown[] = [];
  const server = createServer((request, response) => {
    const [status, text] = answers[keys.length] ?? [500, "too many requests"];
    keys.push(request.headers["idempotency-key"]);
    response.writeHead(status).end(text);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  close = () => void server.close();
  const { port } = server.address() as AddressInfo;
  return { keys, client: new GatewayClient(`http://127.0.0.1:${port}`, undefined) };
}

it("a call comes again under its key while the class is not there", async () => {
  const { keys, client } = await gateway([503, ""], [502, ""], [200, "3"]);
  expect(await client.invoke(ANNA, "add", "{}")).toBe("3");
  expect(keys).toHaveLength(3);
  expect(new Set(keys).size).toBe(1);
  expect(keys[0]).toMatch(/^[0-9a-f-]{36}$/);
});

it("a call that has timed out is not sent again", async () => {
  const { keys, client } = await gateway([504, "too late"], [200, "3"]);
  await expect(client.invoke(ANNA, "add", "{}")).rejects.toThrow("too late");
  expect(keys).toHaveLength(1);
});

it("a class that remembers no calls gets one without a key, once", async () => {
  const { keys, client } = await gateway([501, ""], [503, "busy"], [200, "3"]);
  await expect(client.invoke(ANNA, "add", "{}")).rejects.toThrow("busy");
  expect(keys).toEqual([expect.any(String), undefined]);
});

it("a call under a key of its user is never sent without it", async () => {
  const { keys, client } = await gateway([501, "no memory"]);
  await expect(client.invoke(ANNA, "add", "{}", "order-7")).rejects.toThrow("no memory");
  expect(keys).toEqual(["order-7"]);
});

it("an error of the method is its message, and is not tried again", async () => {
  const { keys, client } = await gateway([422, "only 3 are there"]);
  await expect(client.invoke(ANNA, "add", "{}")).rejects.toThrow("only 3 are there");
  expect(keys).toHaveLength(1);
});
