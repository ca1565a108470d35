// The class of the trials of indexes: its source, its generated objects, and its queries.
import type { GatewayClient } from "../gateway-client.ts";
import { objectIdOf, textJsonOf } from "../objects.ts";
import { entryOf, recordOfObject, type SeedRecord } from "../seed.ts";
import { OBJECTS_PATH } from "./bed.ts";

/** Neighbours in an index lie this many objects apart in the store. */
export const SHOPS = 100;
/** The fields of each index. */
export const INDEXES = { byShop: ["shop", "day"], byDay: ["day"] } as const;

/** The name of an index. */
export type IndexName = keyof typeof INDEXES;
/** The indexed fields of an object. */
export type Ticket = Readonly<Record<"shop" | "day", number>>;

/** One result of a query. */
export interface Found {
  readonly object_id: string;
  readonly fields: Partial<Ticket>;
}

/** The source of the class with these indexes. */
export function ticketSource(indexes: readonly IndexName[]): string {
  const declared = indexes.map((name) => `${name}: index(...${JSON.stringify(INDEXES[name])})`);
  return `import { index, method, OaaSObject } from "oaas";

export default class Cart extends OaaSObject {
  static indexes = { ${declared.join(", ")} };

  day = 0;
  shop = 0;
  text = "";

  @method()
  move({ shop, day }: { shop: number; day: number }) {
    this.shop = shop;
    this.day = day;
  }
}
`;
}

/** The fields with which an object is loaded. */
export function ticketOf(number: number): Ticket {
  return { shop: number % SHOPS, day: Math.floor(number / SHOPS) };
}

/** The records of this many objects. */
export function* ticketRecords(objects: number): Generator<SeedRecord> {
  for (let number = 0; number < objects; number += 1) {
    const { shop, day } = ticketOf(number);
    const indexed = [entryOf("day", String(day)), entryOf("shop", String(shop))];
    yield recordOfObject(objectIdOf(number), [...indexed, entryOf("text", textJsonOf(number))]);
  }
}

/** Returns the first `count` results of a query. It follows the cursors of short pages. */
export async function find(
  gateway: GatewayClient,
  { index, where }: { readonly index: IndexName; readonly where: object },
  count: number,
): Promise<readonly Found[]> {
  const found: Found[] = [];
  const limit = String(Math.min(count, 1_000));
  const parameters = new URLSearchParams({ index, where: JSON.stringify(where), limit });
  while (found.length < count) {
    const text = await gateway.request("GET", `${OBJECTS_PATH}?${parameters.toString()}`);
    const page = JSON.parse(text) as { objects: Found[]; next_cursor?: string };
    found.push(...page.objects);
    if (page.next_cursor === undefined) break;
    parameters.set("cursor", page.next_cursor);
  }
  return found.slice(0, count);
}

/** The first difference between a query's results and these objects; undefined if there is none. */
export function differenceOf(
  found: readonly Found[],
  index: IndexName,
  expected: readonly { readonly number: number; readonly ticket: Ticket }[],
): string | undefined {
  const textOf = (id: string, fields: Partial<Ticket>): string =>
    [id, ...INDEXES[index].map((field) => fields[field])].join(" ");
  for (const [at, { number, ticket }] of expected.entries()) {
    const one = found[at];
    const is = one === undefined ? "nothing" : textOf(one.object_id, one.fields);
    const wanted = textOf(objectIdOf(number), ticket);
    if (is !== wanted) return `${index} has ${is} in place of ${wanted}`;
  }
  if (found.length === expected.length) return undefined;
  return `${index} has ${found.length} results, not ${expected.length}`;
}
