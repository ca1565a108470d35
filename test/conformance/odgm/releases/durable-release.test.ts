// A release that lacks the format of a pending durable call leaves it untouched, and one that has
// the format continues it. Either way, this release then continues it.
import { join } from "node:path";

import { afterEach, describe, expect, it } from "@jest/globals";

import { StoreState } from "#api/gen/oaas-admin_pb.ts";
import { StoredCalls } from "#api/gen/oaas-calls_pb.ts";
import { CALL_FORMAT, SECOND_CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { sourcesAt } from "#test/support/release-at.ts";
import { RELEASES } from "#test/support/releases.ts";
import { waitUntil } from "#test/support/wait.ts";
import { createGrpcClient } from "#workloads/platform/index.ts";

import { ASYNC, DurableBed } from "../support/durable-bed.ts";
import { eventually } from "../support/durable-function.ts";
import { COLLECTION, options } from "../support/members.ts";
import { clearAll, ODGM_MAIN } from "../support/odgm-process.ts";

/**
 * The messages that the releases report for a Raft group whose feature level they do not support.
 */
const UNKNOWN_LEVEL = /a newer release has written|what this release does not know/;
const ONE = { members: 1, partitions: 1 };

afterEach(clearAll);

describe.each(["Basic", "Raft"] as const)("a %s partition with a durable call", (shardType) => {
  it.each([
    [RELEASES[0], 0],
    [RELEASES[1], 0],
    ["28b0dd5a", SECOND_CALL_FORMAT],
    ["7ae96462", CALL_FORMAT],
  ] as const)(
    "is refused by %s (callFormat %d)",
    async (commit, callFormat) => {
      const former = join(await sourcesAt(commit), "workloads", "odgm", "main.ts");
      const program = { main: ODGM_MAIN };
      const shop = await DurableBed.start({ shardType, ...ONE, callFormat }, program);
      const restart = (main: string): Promise<void> => {
        program.main = main;
        return shop.strike(0);
      };
      const isRefused = async (): Promise<boolean> => {
        const { storeState, shards } = await shop.bed.grid.pod(0).admin.getStatus({}, options);
        if (shardType === "Basic" || callFormat > 0) return storeState === StoreState.REFUSED;
        return shards.some(({ message, leader }) => !leader && UNKNOWN_LEVEL.test(message));
      };
      try {
        await shop.call("cart", { key: "r-1", headers: ASYNC });
        await (await shop.fn.attempt("cart", 1)).record(shop.address(), "charge", "receipt");
        await restart(former);
        await waitUntil(isRefused, eventually("the refusal"));
        await restart(ODGM_MAIN);
        const second = await shop.fn.attempt("cart", 2);
        expect(second.durable?.attempt).toBe(2);
        expect(await second.steps(shop.address())).toEqual({ charge: "receipt" });
      } finally {
        shop.close();
      }
    },
    120_000,
  );

  it.each([
    ["7ae96462", SECOND_CALL_FORMAT],
    ["e8df070d", CALL_FORMAT],
  ])(
    "is continued by %s (callFormat %d), and then by this release",
    async (commit, callFormat) => {
      const former = join(await sourcesAt(commit), "workloads", "odgm", "main.ts");
      const program = { main: ODGM_MAIN };
      const shop = await DurableBed.start({ shardType, ...ONE, callFormat }, program);
      try {
        await shop.call("cart", { key: "r-1", headers: ASYNC });
        await (await shop.fn.attempt("cart", 1)).record(shop.address(), "charge", "receipt");
        program.main = former;
        await shop.strike(0);
        const second = await shop.fn.attempt("cart", 2);
        expect(await second.steps(shop.address())).toEqual({ charge: "receipt" });
        await second.record(shop.address(), "ship", "parcel");
        program.main = ODGM_MAIN;
        await shop.strike(0);
        const third = await shop.fn.attempt("cart", 3);
        expect(await third.steps(shop.address())).toEqual({ charge: "receipt", ship: "parcel" });
      } finally {
        shop.close();
      }
    },
    120_000,
  );
});

it.each(RELEASES)(
  "a dead letter does not keep %s from serving a Raft partition",
  async (commit) => {
    const program = { main: ODGM_MAIN };
    const shop = await DurableBed.start({ shardType: "Raft", ...ONE, callFormat: 0 }, program);
    try {
      await shop.call("cart", { fn: "plain", key: "q-1", headers: ASYNC });
      (await shop.fn.attempt("cart", 1)).crash();
      await shop.ended("cart", "q-1");
      for (const main of [
        join(await sourcesAt(commit), "workloads", "odgm", "main.ts"),
        ODGM_MAIN,
      ]) {
        program.main = main;
        await shop.strike(0);
        await shop.leader();
        await shop.ended("cart", "q-1");
      }
      const client = createGrpcClient(StoredCalls, { address: shop.address() });
      const listed = client.listCalls({ clsId: COLLECTION }, options).finally(() => client.close());
      expect((await listed).calls).toMatchObject([{ kind: "queued", state: "dead" }]);
    } finally {
      shop.close();
    }
  },
  120_000,
);
