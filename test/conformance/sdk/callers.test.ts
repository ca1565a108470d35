// The sample counter as a program, in a protected and in an open class.
import { copyFile, rm } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, beforeAll, beforeEach, expect, it } from "@jest/globals";

import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { renderFunctionEnv, type FunctionConfig } from "#api/workload/oaas/programs/function.ts";
import { waitUntil } from "#test/support/wait.ts";
import { createGrpcClient, GrpcFailure } from "#workloads/platform/grpc/index.ts";
import { ObjectClient } from "#workloads/sdk/index.ts";

import { startProgram } from "../gateway/support/process.ts";
import type { ProtectedClass, Signer } from "./protected-class.ts";
import { CLASS, startProtectedClass, user } from "./protected-class.ts";

const MAIN = join(import.meta.dirname, "../../../workloads/sdk/samples/counter/main.ts");
const COUNTED = '{"count":1}';
const ALICE = user("alice");

/** Returns the answer, or the reason of the refusal. */
type Increment = (credential: string | undefined, principal: string | undefined) => Promise<string>;

let cart: ProtectedClass;
let increment: Increment;
const stops: (() => unknown)[] = [];

async function startCounter(config: FunctionConfig): Promise<Increment> {
  const env = renderFunctionEnv(config);
  const program = await startProgram("counter", [], "functions are served", env, MAIN);
  const address = `127.0.0.1:${Number(program.fields["port"])}`;
  const client = createGrpcClient(OprcFunction, { address });
  stops.push(
    () => client.close(),
    () => program.stop(),
  );
  return async (credential, principal) => {
    const headers = {
      ...(credential === undefined ? {} : { "x-oprc-caller": credential }),
      ...(principal === undefined ? {} : { "x-oprc-principal": principal }),
    };
    const request = { clsId: CLASS, fnId: "increment", objectId: "a" };
    try {
      const answer = await client.invokeObj(request, { headers, timeoutMs: 20_000 });
      return Buffer.from(answer.payload ?? []).toString();
    } catch (cause: unknown) {
      if (cause instanceof GrpcFailure) return cause.code;
      throw cause;
    }
  };
}

beforeAll(async () => {
  cart = await startProtectedClass();
  increment = await startCounter(cart.config);
}, 60_000);
beforeEach(() => void (cart.calls.length = 0));
afterAll(async () => {
  for (const stop of stops) await stop();
  await cart.close();
}, 60_000);

it.each<[Signer, string, string]>([
  ["member", CLASS, ALICE],
  ["member", CLASS, "null"],
  ["gateway", `prod/${CLASS}`, ALICE],
])("runs a call that a %s signed for %s, and hands both headers on", async (by, cls, principal) => {
  const credential = cart.credential(by, cls);
  expect(await increment(credential, principal)).toBe(COUNTED);
  expect(cart.calls).toEqual([
    { credential, principal },
    { credential, principal },
  ]);
});

it.each<[Signer, string]>([
  ["gateway", CLASS],
  ["gateway", `other/${CLASS}`],
  ["gateway", "prod/shop.Other"],
  ["member", "shop.Other"],
  ["stranger", CLASS],
  ["stranger", `prod/${CLASS}`],
  ["foreign", `prod/${CLASS}`],
])("refuses a credential that a %s signed for %s", async (by, cls) => {
  expect(await increment(cart.credential(by, cls), ALICE)).toBe("UNAUTHENTICATED");
  expect(cart.calls).toEqual([]);
});

it("refuses a missing or expired credential, and a missing or malformed principal", async () => {
  const valid = cart.credential("member", CLASS);
  expect(await increment(undefined, ALICE)).toBe("UNAUTHENTICATED");
  expect(await increment(cart.credential("member", CLASS, 3_700_000), ALICE)).toBe(
    "UNAUTHENTICATED",
  );
  expect(await increment(valid, undefined)).toBe("RULES_PENDING");
  expect(await increment(valid, "{}")).toBe("UNAUTHENTICATED");
  expect(cart.calls).toEqual([]);
});

it("follows the file of the authorities, and refuses while it is unreadable", async () => {
  const caFile = join(cart.folder, "rotating.crt");
  const call = await startCounter({ ...cart.config, trust: { ...cart.config.trust, caFile } });
  const reaches = (by: Signer, want: string) =>
    waitUntil(async () => (await call(cart.credential(by, `prod/${CLASS}`), ALICE)) === want, {
      what: `${want} for ${by}`,
      deadlineMs: 20_000,
    });
  const cached = cart.credential("member", CLASS);
  expect(await call(cached, ALICE)).toBe("FUNCTION_UNAVAILABLE");
  await copyFile(join(cart.folder, "gateway", "ca.crt"), caFile);
  await reaches("gateway", COUNTED);
  expect(await call(cached, ALICE)).toBe(COUNTED);
  await copyFile(join(cart.folder, "foreign", "ca.crt"), caFile);
  await reaches("foreign", COUNTED);
  expect(await call(cached, ALICE)).toBe("UNAUTHENTICATED");
  await rm(caFile);
  await reaches("foreign", "FUNCTION_UNAVAILABLE");
}, 90_000);

it("ignores the principal in an open class", async () => {
  const { trust: _trust, ...open } = cart.config;
  expect(await (await startCounter(open))("any", ALICE)).toBe(COUNTED);
  expect(cart.calls.map(({ principal }) => principal)).toEqual([undefined, undefined]);
}, 60_000);

it("says why a data call outside any call is refused", async () => {
  const objects = new ObjectClient({ address: cart.config.odgmService });
  stops.push(() => objects.close());
  const read = objects.get({ class: CLASS, partition: 0, object: "a" });
  await expect(read).rejects.toThrow("a credential only while it handles a call");
});
