// The write rate of a class with two indexes, beside the same class without any. Every write moves
// its object to a random position in both indexes.
import { randomInt, randomUUID } from "node:crypto";

import { storeKeyOf } from "#workloads/core/grid/backup/index.ts";
import { decodeRecord, parseKey, RECORD_KIND } from "#workloads/core/grid/store/index.ts";

import { jsonOf } from "../audit.ts";
import type { GatewayRequest } from "../gateway-client.ts";
import type { Faults } from "../ledger.ts";
import { numberOf, objectIdOf } from "../objects.ts";
import type { Session } from "../session.ts";
import { OBJECTS_PATH, type Bed, type Findings } from "./bed.ts";
import { alternate, CALLERS, comparisonOf, rateOf, type Side } from "./rounds.ts";
import type { IndexName, Ticket } from "./tickets.ts";
import { differenceOf, find, INDEXES, SHOPS } from "./tickets.ts";
import { ticketOf, ticketRecords, ticketSource } from "./tickets.ts";

const RATIO_MIN = 0.7;
const BOTH: readonly IndexName[] = ["byShop", "byDay"];

/** A loaded class, and the acknowledged fields of each of its objects. */
interface Written {
  readonly session: Session;
  readonly tickets: Ticket[];
}

type Write = (id: string, ticket: Ticket) => GatewayRequest;

/** Compares the rates of keyed calls of a method, and of direct writes, which need no runner. */
export async function indexWrites(bed: Bed, faults: Faults): Promise<Findings> {
  const objects = Math.floor(bed.options.objects / 10);
  const loaded = async (indexes: readonly IndexName[]): Promise<Written> => {
    const session = await bed.open(ticketSource(indexes), objects);
    await bed.load(session, ticketRecords(objects));
    return { session, tickets: Array.from({ length: objects }, (_, number) => ticketOf(number)) };
  };
  const [indexed, plain] = [await loaded(BOTH), await loaded([])];
  const compare = async (write: Write) =>
    comparisonOf(await alternate([sideOf(indexed, write), sideOf(plain, write)], bed.options, 2));
  const callsPerSecond = await compare(methodCall);
  const directWritesPerSecond = await compare(directWrite);
  for (const one of [indexed, plain]) await checkObjects(one, faults);
  for (const index of BOTH) await checkIndex(indexed, index, faults);
  return {
    figures: { objects, callers: CALLERS, callsPerSecond, directWritesPerSecond },
    aims: {
      "call rate": callsPerSecond.ratio >= RATIO_MIN,
      "direct write rate": directWritesPerSecond.ratio >= RATIO_MIN,
    },
  };
}

function methodCall(id: string, json: Ticket): GatewayRequest {
  return { method: "POST", path: `${OBJECTS_PATH}/${id}/invokes/move`, key: randomUUID(), json };
}

function directWrite(id: string, { shop, day }: Ticket): GatewayRequest {
  const valueOf = (field: number) => ({ data: btoa(String(field)), type: 0 });
  const values = { shop: valueOf(shop), day: valueOf(day) };
  return { method: "POST", path: `${OBJECTS_PATH}/${id}/batch-set`, json: { values } };
}

/** Each caller has objects of its own, so the last write of every object is known. */
function sideOf({ session, tickets }: Written, write: Write): Side {
  const days = Math.max(SHOPS, Math.floor(tickets.length / SHOPS));
  return rateOf(async (caller) => {
    const number = caller + CALLERS * randomInt(Math.floor(tickets.length / CALLERS));
    const day = ((tickets[number]?.day ?? 0) + randomInt(1, days)) % days;
    const ticket = { shop: randomInt(SHOPS), day };
    await session.cluster.gateway.send(write(objectIdOf(number), ticket));
    tickets[number] = ticket;
  });
}

async function checkObjects({ session, tickets }: Written, faults: Faults): Promise<void> {
  const missing = new Set(tickets.keys());
  await session.readRecords(({ key, value }) => {
    const { id, kind } = parseKey(storeKeyOf(key));
    if (id === "" || kind !== RECORD_KIND.object) return;
    const [number = -1, record] = [numberOf(id), decodeRecord(value)];
    const stored = `${jsonOf(record, "shop")} ${jsonOf(record, "day")}`;
    const wanted = `${tickets[number]?.shop} ${tickets[number]?.day}`;
    if (!missing.delete(number)) faults.add(`${id} exists twice, or should not exist`);
    else if (stored !== wanted) faults.add(`${id} has ${stored}, not ${wanted}`);
  });
  for (const number of missing) faults.add(`${objectIdOf(number)} is missing`);
}

async function checkIndex({ session, tickets }: Written, index: IndexName, faults: Faults) {
  const order = (one: Ticket, two: Ticket): number =>
    INDEXES[index].map((field) => one[field] - two[field]).find((by) => by !== 0) ?? 0;
  // The sort is stable, so equal values stay in the order of their ids.
  const expected = tickets
    .map((ticket, number) => ({ number, ticket }))
    .sort((one, two) => order(one.ticket, two.ticket));
  const found = await find(session.cluster.gateway, { index, where: {} }, tickets.length + 1);
  const difference = differenceOf(found, index, expected);
  if (difference !== undefined) faults.add(difference);
}
