// The time of a query in a large class, beside one with a tenth of the objects.
import { randomInt } from "node:crypto";

import { median } from "../../odgm/report.ts";
import type { Faults } from "../ledger.ts";
import type { Session } from "../session.ts";
import type { Bed, Findings } from "./bed.ts";
import { alternate, comparisonOf, type Side } from "./rounds.ts";
import { differenceOf, find, SHOPS, ticketOf, ticketRecords, ticketSource } from "./tickets.ts";

const PAGE = 50;
/** A rise of a quarter is noise, as in `compare`. */
const RATIO_MAX = 1.25;

/** Compares the median time of a query for one page. */
export async function query(bed: Bed, faults: Faults): Promise<Findings> {
  const { objects } = bed.options;
  const fewer = Math.floor(objects / 10);
  const loaded = async (size: number): Promise<Side> => {
    const session = await bed.open(ticketSource(["byShop"]), size);
    await bed.load(session, ticketRecords(size));
    return (ms) => medianTime(session, faults, ms);
  };
  const sides = [await loaded(objects), await loaded(fewer)] as const;
  const queryMs = comparisonOf(await alternate(sides, bed.options, 2));
  return {
    figures: { objects, referenceObjects: fewer, page: PAGE, queryMs },
    aims: { "query time": queryMs.ratio <= RATIO_MAX },
  };
}

/** Asks for the objects of a random shop from a random day on, one query at a time. */
async function medianTime({ cluster, state }: Session, faults: Faults, ms: number) {
  const { objects } = state.population;
  const times: number[] = [];
  for (const endMs = performance.now() + ms; performance.now() < endMs;) {
    const first = randomInt(Math.max(SHOPS, objects - PAGE * SHOPS));
    const { shop, day } = ticketOf(first);
    const where = { shop, day: { gte: day } };
    const startedMs = performance.now();
    const found = await find(cluster.gateway, { index: "byShop", where }, PAGE);
    times.push(performance.now() - startedMs);
    const expected = Array.from({ length: PAGE }, (_, at) => first + at * SHOPS)
      .filter((number) => number < objects)
      .map((number) => ({ number, ticket: ticketOf(number) }));
    const difference = differenceOf(found, "byShop", expected);
    if (difference !== undefined) faults.add(difference);
  }
  return median(times);
}
