// Tests the runner as a process, with a protected class.
import { join } from "node:path";

import { afterAll, beforeAll, beforeEach, expect, it } from "@jest/globals";
import { stop } from "esbuild";

import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { renderFunctionEnv } from "#api/workload/oaas/programs/function.ts";
import { classPrincipal, encodePrincipal } from "#api/workload/oaas/access/principal.ts";
import { RUNNER_ENV } from "#api/workload/oaas/programs/runner.ts";
import { waitUntil } from "#test/support/wait.ts";
import { createGrpcClient, type GrpcClient } from "#workloads/platform/grpc/index.ts";
import { checkSource } from "#workloads/runner/check.ts";

import { startProgram, type Program } from "../gateway/support/process.ts";
import { CLASS, startProtectedClass, user, type ProtectedClass } from "../sdk/protected-class.ts";

const SOURCE = `import { currentCaller, method, OaaSObject } from "oaas";

const everyone = Promise.withResolvers();
let arrived = 0;

export default class Cart extends OaaSObject {
  count = 0;

  @method({ readonly: true })
  async meet(expected: number) {
    if ((arrived += 1) === expected) everyone.resolve();
    await everyone.promise;
    return [this.caller?.id, currentCaller()?.claims.name, Object.isFrozen(this.caller?.claims)];
  }

  @method()
  async reach() {
    const other = this.object("shop.Mail/0/a");
    await other.get("x");
    await other.invoke("note");
    await other.send("note");
    setTimeout(() => other.get("x"), 0);
  }
}`;

let cart: ProtectedClass;
let runner: Program;
let client: GrpcClient<typeof OprcFunction>;
let credential: string;

beforeAll(async () => {
  cart = await startProtectedClass();
  credential = cart.credential("member", CLASS);
  await checkSource(SOURCE, "cart.ts", join(cart.folder, "class.mjs"));
  const env = { ...renderFunctionEnv(cart.config), [RUNNER_ENV.gateway]: cart.config.odgmService };
  runner = await startProgram("runner", ["serve", cart.folder], "functions are served", env);
  client = createGrpcClient(OprcFunction, {
    address: `127.0.0.1:${Number(runner.fields["port"])}`,
  });
}, 60_000);
beforeEach(() => void (cart.calls.length = 0));
afterAll(async () => {
  client.close();
  await Promise.all([runner.stop(), stop()]);
  await cart.close();
}, 60_000);

async function call(fnId: string, principal: string, options = {}): Promise<string> {
  const headers = { "x-oprc-caller": credential, "x-oprc-principal": principal };
  const request = { clsId: CLASS, fnId, objectId: "a", payload: Buffer.from("3"), options };
  const answer = await client.invokeObj(request, { headers, timeoutMs: 20_000 });
  return Buffer.from(answer.payload ?? []).toString();
}

it("shows each of three overlapping calls on one object its own caller", async () => {
  const answers = await Promise.all(
    [user("zoë"), "null", user("ben")].map((one) => call("meet", one)),
  );
  expect(answers).toEqual([
    '["login:zoë","zoë",true]',
    "[null,null,true]",
    '["login:ben","ben",true]',
  ]);
});

it("refuses a call without a credential before it reads the object", async () => {
  const request = { clsId: CLASS, fnId: "reach", objectId: "a" };
  const headers = { "x-oprc-principal": user("ben") };
  const refused = client.invokeObj(request, { headers, timeoutMs: 20_000 });
  await expect(refused).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
  expect(cart.calls).toEqual([]);
});

it("hands both headers on with reads, calls, probes, the commit and background work", async () => {
  expect(await call("reach", user("ben"))).toBe("null");
  await waitUntil(() => cart.calls.length >= 6, { what: "six calls", deadlineMs: 10_000 });
  expect(cart.calls).toEqual(Array(6).fill({ credential, principal: user("ben") }));
});

it("takes an alarm only from the class itself", async () => {
  const alarm = { "oaas-alarm": "id" };
  for (const other of [user("ben"), "null", encodePrincipal(classPrincipal("other", CLASS))]) {
    expect(await call("reach", other, alarm)).toBe("only the class sets the option oaas-alarm");
  }
  expect(cart.calls).toEqual([]);
  expect(await call("reach", encodePrincipal(classPrincipal("prod", CLASS)), alarm)).toBe("null");
});
