import { Readable } from "node:stream";

import { expect, it, jest } from "@jest/globals";

import { assert } from "#api/base/index.ts";
import { silentLogger as log } from "#workloads/platform/log/index.ts";

import { startSite } from "../store/testing/site.ts";
import { DamageWriter, readDamage } from "./damage-list.ts";
import { Candidate } from "./election.ts";
import { contextOf } from "./options.ts";

jest.setTimeout(60_000);

it("counts every object of an outage, but stores a bounded number of keys", async () => {
  const { site, gateway } = await startSite();
  const [{ index }, { segments, placements }] = [site, gateway];
  const context = contextOf({ index, segments, placements, log, clock: site, scheduler: site });
  const term = await new Candidate(context).campaign();
  assert(term !== undefined, "there is no other sweeper");
  const writer = new DamageWriter(index, term, 0);
  const item = { key: "k".repeat(1024), cause: "Unavailable" };
  const objects = 6500;
  for (const [bucket, pages] of [200, 200, 200, 200, 200, 1].entries()) {
    await writer.write(String(bucket), Readable.from(Array.from({ length: objects }, () => item)));
    const report = await readDamage(index, String(bucket), 1);
    expect(report).toMatchObject({ objects, unavailable: objects, pages });
  }
  expect(index.entries("sweeper/damage/page/")).toHaveLength(1001);
});
