import { expect, it } from "@jest/globals";

import { needsRollout, ownedBy } from "#workloads/sdk/errors.ts";

import { OwnerSearch } from "./owner-search.ts";

it("gives up within a minute on a revision that is listed but cannot be reached", () => {
  const search = new OwnerSearch();
  let waitedMs = 0;
  while (waitedMs < 60_000 && search.begin("lost,new") !== undefined) {
    waitedMs += search.pauseAfter(ownedBy("lost"), "new") ?? Infinity;
    expect(search.avoids).toEqual(new Set(["new"]));
  }
  expect([waitedMs > 20_000, waitedMs < 60_000, search.avoids]).toEqual([true, true, undefined]);
  expect(search.pauseAfter(ownedBy("lost"), "new")).toBeUndefined();
});

it("lets any code take the call once the rollout has ended", () => {
  const search = new OwnerSearch();
  expect(search.begin("new,old")).toEqual(["new", "old"]);
  search.pauseAfter(ownedBy("old"), "new");
  expect([search.begin("new"), search.avoids]).toEqual([undefined, undefined]);
});

it("ends with any other answer, after which the method may have run", () => {
  const search = new OwnerSearch();
  search.begin("new,old");
  expect(search.pauseAfter(needsRollout("no queries yet"), "new")).toBeUndefined();
  expect(search.pauseAfter(new Uint8Array(0), "new")).toBeUndefined();
});
