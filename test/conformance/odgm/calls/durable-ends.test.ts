// Durable calls that outlive a day, their members, and their partitions.
import { afterAll, afterEach, describe, expect, it } from "@jest/globals";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";

import { InvocationState } from "#api/gen/oaas-invocation_pb.ts";
import { ResponseStatus } from "#api/gen/oprc-invoke_pb.ts";
import {
  encodePrincipal,
  PRINCIPAL_HEADER,
  principalOf,
} from "#api/workload/oaas/access/principal.ts";
import { parseAttemptTerms, TERMS_HEADER } from "#api/workload/oaas/calls/attempts.ts";
import { waitUntil } from "#test/support/wait.ts";
import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";
import { systemClock } from "#workloads/platform/clock/index.ts";
import { CallerCredentials } from "#workloads/platform/tls/index.ts";

import { failureOf } from "../support/data-client.ts";
import { ASYNC, DurableBed, JUMPING } from "../support/durable-bed.ts";
import { eventually, textOf } from "../support/durable-function.ts";
import { COLLECTION, MEMBER } from "../support/members.ts";
import { clearAll, scratch } from "../support/odgm-process.ts";

const ONE = { members: 1, partitions: 1 };

const beds: DurableBed[] = [];

async function started(...args: Parameters<typeof DurableBed.start>): Promise<DurableBed> {
  const bed = await DurableBed.start(...args);
  beds.push(bed);
  return bed;
}

afterEach(() => {
  for (const bed of beds.splice(0)) bed.close();
});

afterAll(clearAll);

describe.each([
  ["Basic", "Raft"],
  ["Raft", "Basic"],
] as const)("a durable call on %s", (shardType, otherType) => {
  it("becomes a dead letter when it still fails after a day", async () => {
    const shop = await started({ shardType, ...ONE }, JUMPING);
    const { odgm } = shop.bed.grid.pod(0);
    const paid = shop.call("cart", { key: "d-1", payload: "500" });
    (await shop.fn.attempt("cart", 1)).crash();
    const last = await shop.fn.attempt("cart", 2);
    await last.record(shop.address(), "charge", "receipt");
    await last.count(shop.address());
    expect(await shop.deadLetters()).toEqual([]);
    odgm.kill("SIGUSR2");
    await waitUntil(() => odgm.log().includes("a day later"), eventually("the clock's jump"));
    last.crash("still down");
    const { status, payload } = await paid;
    expect([status, textOf(payload)]).toEqual([ResponseStatus.SYSTEM_ERROR, "still down"]);
    expect(await shop.status("cart", "d-1")).toMatchObject({ state: InvocationState.FAILED });
    expect(await shop.object("cart")).toBeUndefined();
    const context = {
      invocation_id: "d-1",
      attempts: "2",
      steps: "charge",
      payload_base64: "NTAw",
    };
    expect(await shop.deadLetters()).toMatchObject([
      {
        why: "SYSTEM_ERROR: still down",
        target: { fnId: "pay", objectId: "cart" },
        event: { context },
      },
    ]);
    const metrics = await (await fetch(`http://${odgm.at("health")}/metrics`)).text();
    expect(metrics).toContain("odgm_dead_letters_total 1");
  }, 90_000);

  it(`is restored into ${otherType} with its steps, acceptance time and principal`, async () => {
    const resolvedClassJson = JSON.stringify({ allow: {} });
    const shop = await started({ shardType, ...ONE, resolvedClassJson });
    const own = new CallerCredentials(await shop.bed.grid.tls(MEMBER), systemClock).issue(
      COLLECTION,
    );
    const alice = encodePrincipal(principalOf("login", "alice"));
    const headers = { ...ASYNC, [CALLER_HEADER]: own, [PRINCIPAL_HEADER]: alice };
    await shop.call("cart", { key: "b-1", payload: "500", headers });
    const first = await shop.fn.attempt("cart", 1);
    await first.record(shop.address(), "charge", "receipt");
    const target = { kind: "folder", path: scratch() } as const;
    expect(await shop.bed.run(target, { keep: 1 })).toMatchObject({ kind: "done" });
    const names = await readdir(target.path, { recursive: true });
    const manifest = names.find((name) => name.endsWith("manifest.json")) ?? "";
    expect(JSON.parse(await readFile(join(target.path, manifest), "utf8"))).toMatchObject({
      format: 5,
      collections: [{ files: [{ pendingCalls: 1, durableCalls: 1 }] }],
    });

    const restored = await started({
      shardType: otherType,
      members: 1,
      partitions: 3,
      resolvedClassJson,
    });
    expect(await restored.bed.run(target, { restore: 1 })).toMatchObject({ kind: "done" });
    const second = await restored.fn.attempt("cart", 1);
    expect(second).toMatchObject({
      id: "b-1",
      payload: "500",
      durable: { ...first.durable, attempt: 2 },
    });
    const [seed, kept] = [first, second].map(
      (one) => parseAttemptTerms(one.header(TERMS_HEADER))?.seed,
    );
    expect([seed?.length, kept]).toEqual([22, seed]);
    expect(second.header(PRINCIPAL_HEADER)).toBe(alice);
    expect(await second.steps(restored.address())).toEqual({ charge: "receipt" });
    const format = await readFile(join(restored.bed.grid.pod(0).dataDir, "format.json"), "utf8");
    expect(JSON.parse(format)).toMatchObject({ formatVersion: 7 });
  }, 90_000);
});

it("a protected class stores no durable call that brings its own macro flow", async () => {
  const resolvedClassJson = JSON.stringify({ allow: {} });
  const shop = await started({ shardType: "Basic", ...ONE, resolvedClassJson });
  const credentials = new CallerCredentials(await shop.bed.grid.tls(MEMBER), systemClock);
  const headers = {
    [CALLER_HEADER]: credentials.issue(COLLECTION),
    [PRINCIPAL_HEADER]: encodePrincipal(principalOf("login", "alice")),
  };
  shop.fn.onAttempt = (attempt) => attempt.answer();
  const call = shop.call("cart", { headers, options: { "oaas-macro-run": "{}" } });
  expect((await failureOf(call)).message).toContain("is reserved");
}, 90_000);

it("Mst refuses a durable call without running it", async () => {
  const shop = await started({ shardType: "Mst", ...ONE });
  expect(await failureOf(shop.call("cart"))).toMatchObject({
    code: "UNSUPPORTED",
    message: expect.stringContaining('durable function "pay"'),
  });
  expect(shop.fn.attempts).toEqual([]);
}, 90_000);
