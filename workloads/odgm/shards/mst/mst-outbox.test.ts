// When slots leave a replica, exactly their pending events go to the new partition.
import { expect, it } from "@jest/globals";

import type { StoredEvent } from "#workloads/core/grid/events/index.ts";
import { eventIdText, Outbox, readEvents } from "#workloads/core/grid/events/index.ts";
import { RecordLayer } from "#workloads/core/grid/invocations/index.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

import type { LocalEvents } from "../local-events.ts";
import { decodeMovedEvents, OutgoingEvents } from "./mst-outbox.ts";

const NOW = { index: 1, timeMs: 0 };

function event(order: number, object: string | undefined, replica?: string): StoredEvent {
  const target = { cls: "a.B", partition: 0, object: undefined, fn: "f", options: {} };
  const nothing = { key: undefined, fn: undefined, payload: new Uint8Array(500), context: {} };
  return {
    id: { partition: 0, order, n: 0, replica },
    event: { ...nothing, kind: "Updated", depth: 1, atMs: 0, object, target },
  };
}

it("events of slots that leave go to one replica that answers, in order and by name", () => {
  const records = new RecordLayer({ number: 0, get: () => undefined, scan: () => [] });
  const outbox = new Outbox();
  for (let order = 1; order <= 1_200; order += 1) {
    outbox.importEvent(event(order, order % 2 === 0 ? "leaves" : "stays"), records);
  }
  outbox.importEvent(event(7, "leaves", "earlier"), records);
  outbox.importEvent(event(1_201, undefined), records);
  const run: LocalEvents["run"] = (command, done) => {
    outbox.run(command, NOW, records, () => undefined);
    done(undefined);
  };
  const turns: (() => void)[] = [];
  const timers = { endOfTurn: (turn: () => void) => void turns.push(turn) };
  const slot = slotOf(xxh3, "leaves");
  const host = { node: "here", events: { reader: records, run }, timers };
  const leaving = new OutgoingEvents(host, (one) => one === slot);

  const came: StoredEvent[] = [];
  const asked: string[] = [];
  const move = {
    others: ["away", "there"],
    send: (to: string, message: Uint8Array, answered: (answer?: Uint8Array) => void): void => {
      asked.push(to);
      if (to === "there") came.push(...(decodeMovedEvents(message) ?? []));
      answered(to === "there" ? new Uint8Array(0) : undefined);
    },
  };
  leaving.look(move);
  expect([asked, leaving.isDone]).toEqual([["away"], false]);
  leaving.look(move);
  for (let turn = turns.shift(); turn !== undefined; turn = turns.shift()) turn();

  expect(leaving.isDone).toBe(true);
  expect(new Set(asked.slice(1))).toEqual(new Set(["there"]));
  const names = Array.from({ length: 600 }, (_, at) => `here-0-${2 * at + 2}-0`);
  names.splice(3, 0, "earlier-0-7-0");
  expect(came.map(({ id }) => eventIdText(id))).toEqual(names);
  const left = readEvents(records, undefined, 2_000).map(({ event: { object } }) => object);
  expect([left.length, new Set(left)]).toEqual([601, new Set(["stays", undefined])]);
});
