import { describe, expect, it } from "@jest/globals";

import { PREFIX } from "#workloads/core/s3/layout/entries.ts";

import type { IndexBatch } from "../index/port.ts";
import { codeOf, get, put, startSite } from "./testing/site.ts";

const setsObject = ({ set }: IndexBatch): boolean =>
  set.some(({ key }) => key.startsWith(PREFIX.object));

describe("a commit whose answer is lost", () => {
  it.each(["applied", "lost", "late"] as const)("takes effect once if it was %s", async (fault) => {
    const { site, gateway, bucket } = await startSite();
    site.index.failCommit(fault, setsObject);
    expect(codeOf(await put(gateway, bucket, "a", "mine", { ifNoneMatch: "*" }))).toBe("ok");
    expect(await get(gateway, bucket, "a")).toBe("mine");
    await site.start().objects.delete(bucket, "a");
    site.index.landLate();
    expect(await get(gateway, bucket, "a")).toBeUndefined();
  });

  it("is not repeated if another gateway has overwritten it meanwhile", async () => {
    const { site, gateway, bucket } = await startSite();
    const other = site.start();
    site.index.intercept = async (call) => {
      if (call.kind !== "commit" || !setsObject(call.batch)) return undefined;
      site.index.intercept = () => undefined;
      site.index.commitNow(call.batch);
      await put(other, bucket, "a", "theirs");
      return "lost";
    };
    expect(codeOf(await put(gateway, bucket, "a", "mine"))).toBe("ok");
    expect(await get(gateway, bucket, "a")).toBe("theirs");
  });

  it("stays unknown while the index is down, and cannot undo the next write", async () => {
    const { site, gateway, bucket } = await startSite();
    site.index.intercept = (call) => {
      if (call.kind !== "commit" || !setsObject(call.batch)) return undefined;
      site.index.intercept = () => "unavailable";
      return "late";
    };
    const outcome = Promise.allSettled([put(gateway, bucket, "a", "first")]);
    await site.pass(9000);
    expect(await outcome).toMatchObject([{ reason: { code: "OUTCOME_UNKNOWN" } }]);
    site.index.intercept = () => undefined;
    await put(gateway, bucket, "a", "second");
    expect(site.index.landLate()).toMatchObject([{ committed: false }]);
  });

  it("stays unknown if its receipt has been removed", async () => {
    const { site, gateway, bucket } = await startSite();
    site.index.intercept = (call) => {
      if (call.kind !== "commit" || !setsObject(call.batch)) return undefined;
      const remove = site.index.entries(PREFIX.receipt).map(({ key }) => key);
      site.index.commitNow({ conditions: [], set: [], remove });
      return "lost";
    };
    await expect(put(gateway, bucket, "a", "")).rejects.toMatchObject({ code: "OUTCOME_UNKNOWN" });
  });
});

describe("concurrent writes", () => {
  it("share commits, in which a failed condition fails only its own write", async () => {
    const { site, gateway, bucket } = await startSite({ lanes: 1 });
    const other = site.start();
    let commits = 0;
    site.index.intercept = async (call) => {
      if (call.kind !== "commit" || !setsObject(call.batch)) return undefined;
      if ((commits += 1) === 1) await put(other, bucket, "7", "");
      return undefined;
    };
    const keys = Array.from({ length: 50 }, (_, n) => `${n}`);
    const puts = keys.map((key) => put(gateway, bucket, key, "", { ifNoneMatch: "*" }));
    const codes = (await Promise.all(puts)).map(codeOf);
    expect(codes).toEqual(keys.map((key) => (key === "7" ? "PreconditionFailed" : "ok")));
    expect(site.index.entries(PREFIX.object)).toHaveLength(50);
    expect(commits).toBeLessThan(6);
  });
});
