// Tests which of two replicas calls a function: only the primary, or else the surviving replica.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { status } from "@grpc/grpc-js";

import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { createGrpcClient } from "#workloads/platform/index.ts";

import { failureOf } from "../support/data-client.ts";
import { HeldFunction } from "../support/held-function.ts";
import { COLLECTION, Grid, options } from "../support/members.ts";
import { clearAll } from "../support/odgm-process.ts";

let grid: Grid;
let held: HeldFunction;

beforeAll(async () => {
  held = await HeldFunction.start();
  grid = await Grid.make();
  await Promise.all([0, 1].map((ordinal) => grid.start(ordinal)));
  grid.pods.sort((one, two) => one.ordinal - two.ordinal);
  const incarnations = await grid.format();
  const { url } = held;
  const members = grid
    .spec(1)
    .members.map((member) => ({ ...member, incarnation: incarnations[member.ordinal] ?? "" }));
  const content = {
    members,
    shardType: "Mst",
    partitions: [{ partition: 0, members: [1n, 2n], founded: 1n }],
    options: { invoke_only_primary: "true" },
    functions: [
      { name: "main", url },
      { name: "spare", url, standby: true, activeGroup: [1n] },
      { name: "last", url, standby: true, activeGroup: [2n] },
    ],
  };
  await grid.rollOut(0n, grid.spec(1, content));
});

afterAll(async () => {
  grid.close();
  held.close();
  await clearAll();
});

/**
 * Calls a function at one of the members, and returns the outcome. "spare" is called without an
 * object.
 */
async function call(fnId: string, ordinal = 1): Promise<string> {
  const client = createGrpcClient(OprcFunction, { address: grid.pod(ordinal).odgm.at("grpc") });
  const request = { clsId: COLLECTION, fnId, objectId: "a", payload: Buffer.from("p") };
  const seen = held.begun.length;
  const answer =
    fnId === "spare" ? client.invokeFn(request, options) : client.invokeObj(request, options);
  const ended = answer.then(
    () => "answered",
    async () => (await failureOf(answer)).code,
  );
  const begun = await Promise.race([held.whenBegun(seen + 1), ended]);
  if (typeof begun !== "string") begun.answer();
  const end = await ended;
  client.close();
  return end;
}

/** How often a member has called a function since it was started. */
async function callsOf(ordinal: number, fn: string): Promise<number> {
  const page = await fetch(`http://${grid.pod(ordinal).odgm.at("health")}/metrics`);
  const counts = (await page.text())
    .split("\n")
    .filter((line) => line.startsWith("odgm_invocation_seconds_count") && line.includes(`"${fn}"`));
  return counts.reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
}

describe("a function that stands by", () => {
  it("is called by the first of its active group that is there, whoever is asked", async () => {
    for (const ordinal of [0, 1]) {
      expect(await call("spare", ordinal)).toBe("answered");
      expect(await call("last", ordinal)).toBe("answered");
    }
    expect([await callsOf(0, "spare"), await callsOf(1, "spare")]).toEqual([2, 0]);
    expect([await callsOf(0, "last"), await callsOf(1, "last")]).toEqual([0, 2]);
    expect(await call("main")).toBe("answered");
  });

  it("is called by another replica when they are gone, also if they died before", async () => {
    await grid.kill(0);
    expect(await call("spare")).toBe("answered");
    // Upstream only learns of changes, so a member that starts after the last change would never
    // serve.
    await grid.kill(1);
    await grid.start(1);
    expect(await call("spare")).toBe("answered");
  });
});

it("with invoke_only_primary nobody takes the place of the primary", async () => {
  const client = createGrpcClient(OprcFunction, { address: grid.pod(1).odgm.at("grpc") });
  const request = { clsId: COLLECTION, fnId: "main", objectId: "a", payload: Buffer.from("p") };
  const failure = await failureOf(client.invokeObj(request, { timeoutMs: 2_000 }));
  expect([status.UNAVAILABLE, status.DEADLINE_EXCEEDED]).toContain(failure.status);
  client.close();
});
