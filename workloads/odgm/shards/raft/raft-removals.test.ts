// Removing a large object from a Raft replica: no turn reads much, and the resulting state is that
// of a replica which removes record by record.
import { expect, it } from "@jest/globals";

import type { Rope } from "#api/base/index.ts";
import { readEvents, rulesText } from "#workloads/core/grid/events/index.ts";
import type { MoveCommand } from "#workloads/core/grid/moves/index.ts";
import { afterShard, firstObject, type ObjectWrite } from "#workloads/core/grid/store/index.ts";

import { raftBed, writeCommand, type RaftBed } from "../testing/row-beds.ts";
import { encodeCommand } from "./raft-commands.ts";
import { wrapOutboxCommand } from "./raft-events.ts";

const ROWS = 6_000;
/** A batch of `clean` reads 1,000 records twice: for the prediction, and when it is applied. */
const TURN_RECORDS_MAX = 2_100;
const TTL_MS = 1_000;
const DELETE = { kind: "delete", id: "big" } as const;
const spans = [{ first: 0, last: 4095 }];

function mutation(keys: readonly string[], deletes: readonly string[] = []): ObjectWrite {
  const sets = keys.map((key) => ({ key, value: new Uint8Array(200) }));
  return { kind: "mutate", id: "big", sets, deletes, create: true, terms: { ttlMs: TTL_MS } };
}

function rows(count: number): readonly string[] {
  return Array.from({ length: count }, (_, at) => `log/${at}`);
}

function move(command: MoveCommand): Rope {
  return encodeCommand({ kind: "move", command });
}

async function filled(predicts: boolean): Promise<RaftBed> {
  const bed = await raftBed({ predicts });
  await bed.write(mutation(rows(ROWS)));
  return bed;
}

function contentOf({ state }: RaftBed) {
  const records = [...state.scan({ start: firstObject(0, ""), end: afterShard(0) })].length;
  const events = readEvents(state, undefined, 10).map(({ event }) => event.context);
  return { digest: state.digest, bytes: state.bytes, records, events };
}

const source = { key: "log/*", events: ["Deleted"] as const };
const RULES = rulesText("c", { triggers: [{ name: "all", source, target: { function: "f" } }] });
const head = { id: 1, from: 1, spans, chain: 1, part: 1 };

it.each<readonly [string, readonly Rope[], number, object]>([
  ["a deletion", [writeCommand(DELETE)], 1, { records: 1 }],
  [
    "a deletion between writes of the same entry",
    [
      mutation(["log/0", "a"], ["log/1"]),
      DELETE,
      mutation(rows(20)),
      DELETE,
      mutation(rows(15)),
    ].map(writeCommand),
    1,
    { records: 16 },
  ],
  [
    "a deletion that fails",
    [writeCommand({ ...DELETE, expectedVersion: 9 })],
    1,
    { records: ROWS + 1 },
  ],
  [
    "a deletion that fires a trigger",
    [
      wrapOutboxCommand({ kind: "rules", text: RULES }),
      ...[mutation(["log/"]), DELETE].map(writeCommand),
    ],
    1,
    {
      records: 1,
      events: [{ keys: String(ROWS + 1), sample: expect.stringMatching(/^log\/,log\/0,/) }],
    },
  ],
  ["expiry", [encodeCommand({ kind: "expire", limit: 1 })], 1 + TTL_MS, { records: 1 }],
  [
    "a part of a move",
    [move({ kind: "take", ...head, changes: [{ kind: "wipe", id: "big" }] })],
    1,
    { records: 0 },
  ],
])(
  "%s reads the rows in small steps",
  async (_what, commands, timeMs, want) => {
    const [prepared, plain] = [await filled(true), await filled(false)];
    expect(await prepared.apply(commands, timeMs)).toBeLessThan(TURN_RECORDS_MAX);
    await plain.apply(commands, timeMs);
    expect(contentOf(prepared)).toMatchObject({ ...want });
    expect(contentOf(prepared)).toEqual(contentOf(plain));
  },
  60_000,
);

it("the source of a move removes its copy in small steps", async () => {
  const bed = await filled(true);
  await bed.apply([
    move({ kind: "begin", id: 1, to: 1, spans }),
    move({ kind: "cut-over", id: 1, chain: 1 }),
    move({ kind: "activated", id: 1 }),
  ]);
  expect(await bed.apply([move({ kind: "clean", id: 1 })])).toBeLessThan(TURN_RECORDS_MAX);
  expect(contentOf(bed).records).toBe(0);
}, 60_000);
