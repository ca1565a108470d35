import { setTimeout as delay } from "node:timers/promises";

import { create, fromBinary } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { RunnerCheckSchema, RunnerVerdictSchema } from "#api/gen/oaas-runner_pb.ts";
import { encodeStepRecord } from "#api/workload/oaas/calls/step-records.ts";

import { checkHandlerOf } from "../../../check.ts";
import type { HostWorld } from "../../api/world.ts";
import { method, OaaSObject, type Step } from "../../index.ts";
import { classHandlers } from "../host.ts";

const ran: string[] = [];

class Order extends OaaSObject {
  declare step: Step;

  async place(): Promise<void> {
    for (const name of ["charge", "ship"]) await this.step(name, () => ran.push(name));
  }

  async look(): Promise<void> {
    await this.object("shop.Stock/0/one").invoke("left");
    await this.place();
  }

  async pause(): Promise<void> {
    await Promise.all([this.step("other", () => 1), delay(1_500).then(() => this.place())]);
  }

  async rename(): Promise<void> {
    await this.step("pay", () => 1);
  }

  fail(): void {
    throw new TypeError("secret");
  }
}

for (const name of ["place", "look", "pause", "rename", "fail"]) {
  const described = Object.getOwnPropertyDescriptor(Order.prototype, name);
  method({ workflow: true })(Order.prototype, name, described);
}

/** Checks a call that has charged, in a world whose gateway is down. */
async function mismatchOf(name: string, revision = "new"): Promise<string> {
  const world = { isReadonly: () => Promise.reject(new Error("down")) } as unknown as HostWorld;
  const result = encodeStepRecord({
    kind: "value",
    note: "",
    json: "1",
    number: 1,
    revision: "old",
  });
  const check = create(RunnerCheckSchema, { steps: [{ name: "charge", result }] });
  const handler = checkHandlerOf(classHandlers(Order, world), check);
  const { payload = "" } = await handler({
    class: "shop.Order",
    function: name,
    partition: 0,
    object: "anna",
    id: "first",
    revision,
    durable: { acceptedAtMs: 1, attempt: 2 },
    terms: { holds: true, hasScopedKeys: true, workflow: { secret: "none" } },
    options: {},
    payload: new Uint8Array(0),
    signal: new AbortController().signal,
    remainingMs: 10_000,
  });
  return fromBinary(RunnerVerdictSchema, Buffer.from(payload)).mismatch;
}

it("does not run the step that an attempt would run next", async () => {
  expect([await mismatchOf("place"), ran]).toEqual(["", []]);
});

it("reports a method that is gone", async () => {
  expect(await mismatchOf("toString")).toContain('no workflow "toString"');
});

it("does not take a pause in unchanged code for an edit", async () => {
  expect(await mismatchOf("pause", "old")).toBe("");
});

it.each([
  ["rename", /"pay" before its earlier steps "charge".* a second time$/],
  ["fail", /^fail has thrown an error at (?!.*(secret|accept-code)).*correct or revert/],
])("explains the mismatch of %s", async (name, text) => {
  expect(await mismatchOf(name)).toMatch(text);
});

it("gives no verdict while a new call cannot be judged", async () => {
  await expect(mismatchOf("look")).rejects.toThrow("whether a new call is readonly: down");
});
