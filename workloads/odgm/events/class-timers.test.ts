import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import { EVENT_RECORD, type OutboxCommand } from "#workloads/core/grid/events/index.ts";
import { recordKeyOf } from "#workloads/core/grid/moves/index.ts";
import { ByteWriter } from "#workloads/core/grid/raft/index.ts";

import type { ShardEvents } from "../shards/shard-events.ts";
import { ClassTimers } from "./class-timers.ts";

const NOW_MS = 1_800_000_000_000;

it.each([
  { aheadMs: 5_000, want: [] },
  { aheadMs: 86_400_000, want: [{ kind: "no-timer", name: "tick" }] },
])("a timer whose last time is $aheadMs ms ahead causes $want", ({ aheadMs, want }) => {
  const last = new ByteWriter();
  last.varint(NOW_MS + aheadMs);
  const stored = { key: recordKeyOf(0, EVENT_RECORD.timer, "tick"), value: last.finish() };
  const commands: OutboxCommand[] = [];
  const events = {
    reader: { number: 0, scan: () => [stored] },
    run: (command: OutboxCommand) => commands.push(command),
  };
  const timers = [{ name: "tick", intervalSeconds: 60, target: { function: "f" } }] as never;
  const spec = create(CollectionSpecSchema);
  new ClassTimers(events as unknown as ShardEvents).poll(spec, { timers }, NOW_MS);
  expect(commands).toEqual(want);
});
