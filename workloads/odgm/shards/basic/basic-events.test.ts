import { expect, it } from "@jest/globals";

import {
  eventRanges,
  isWaitingEvent,
  readEvents,
  rulesText,
} from "#workloads/core/grid/events/index.ts";

import { countedStore } from "../testing/row-beds.ts";
import { BasicShard } from "./basic-shard.ts";

it("a Basic shard reports the writing and the deletion of an event to a move", async () => {
  const { store, committer } = await countedStore();
  const shard = new BasicShard({ partition: 0, number: 0, incarnation: "i", store, committer });
  const source = { key: "v", events: ["Created" as const] };
  const triggers = [{ name: "all", source, target: { function: "hear" } }];
  shard.events.setRules(rulesText("things", { triggers }));
  const reports: unknown[] = [];
  shard.slots.watch({
    objectWritten: () => undefined,
    recordWritten: (key, value, before) => {
      const wasThere = before.get(key) !== undefined;
      if (isWaitingEvent(key)) reports.push({ wasThere, isThere: value !== undefined });
    },
  });
  const sets = [{ key: "v", value: Uint8Array.of(1) }];
  const write = { kind: "mutate" as const, id: "a", sets, deletes: [], create: true };
  await new Promise((done) => shard.write(write, { mayGrow: true, view: false }, done));
  const ids = readEvents(shard.events.reader, undefined, 2).map(({ id }) => id);
  const settle = { kind: "settle" as const, acknowledged: eventRanges(ids), dead: [], evicted: [] };
  await new Promise((done) => shard.events.run(settle, done));
  expect(reports).toEqual([
    { wasThere: false, isThere: true },
    { wasThere: true, isThere: false },
  ]);
});
