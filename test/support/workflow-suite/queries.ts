// Indexes and queries through a gateway, in `oaas dev` and on a cluster.
import { expect, it } from "@jest/globals";

import { connect } from "#workloads/sdk/client/index.ts";

import { waitUntil } from "../wait.ts";
import { bookingSource, type WorkflowBed } from "./sources.ts";

interface Page {
  readonly objects: readonly { readonly object_id: string; readonly fields: object }[];
  readonly next_cursor?: string;
  readonly error?: { readonly code: string; readonly message: string };
}

interface Dated {
  setDay(day: number): void;
  daysFrom(day: number): readonly string[];
}

const PATIENCE_MS = 120_000;
const DAYS = Array.from({ length: 40 }, (_, at) => 1_000 + ((at * 7) % 40));
const IDS = DAYS.toSorted((a, b) => a - b).map((day) => `day-${2_000 - day}`);
const DATED = JSON.stringify({ state: "new", day: { gte: 1_000 } });

function queriesOf(bed: WorkflowBed) {
  const pageOf = async (parameters: Readonly<Record<string, string>>): Promise<Page> => {
    const query = new URLSearchParams(parameters).toString();
    const response = await fetch(`${bed.url()}/api/class/hotel.Booking/objects?${query}`);
    return (await response.json()) as Page;
  };
  const idsOf = async (parameters: Readonly<Record<string, string>>): Promise<string[]> => {
    const { objects = [], next_cursor: cursor } = await pageOf({ ...parameters, limit: "7" });
    const rest = cursor === undefined ? [] : await idsOf({ ...parameters, cursor });
    return [...objects.map(({ object_id: id }) => id), ...rest];
  };
  const whenReady = async (parameters: Readonly<Record<string, string>>): Promise<string[]> => {
    const isReady = async (): Promise<boolean> => (await pageOf(parameters)).error === undefined;
    await waitUntil(isReady, { deadlineMs: PATIENCE_MS, what: "the new index" });
    return await idsOf(parameters);
  };
  return { pageOf, idsOf, whenReady };
}

/** Declares the tests, which build on each other. */
export function describeQueries(bed: WorkflowBed): void {
  const booking = (id: string) => connect({ url: bed.url() }).object<Dated>("hotel.Booking", id);
  const { pageOf, idsOf, whenReady } = queriesOf(bed);

  it(
    "sees every answered write, in order and page by page, in code and over REST",
    async () => {
      await Promise.all(DAYS.map((day) => booking(`day-${2_000 - day}`).setDay(day)));
      expect(await booking("any").daysFrom(1_000)).toEqual(IDS);
      const query = { index: "byDay", where: DATED };
      expect(await idsOf(query)).toEqual(IDS);
      expect(await idsOf({ ...query, reverse: "true" })).toEqual(IDS.toReversed());
      const { objects } = await pageOf({ ...query, select: "day,approved", limit: "1" });
      expect(objects).toMatchObject([{ fields: { day: 1_000, approved: false } }]);
    },
    PATIENCE_MS,
  );

  it.each([
    [{ index: "byName" }, "there is no index byName: the class has byDay"],
    [{ index: "byDay", where: '{"day":1}' }, "must also name state"],
    [{ index: "byDay", where: "day=1" }, "where must be JSON"],
    [{ where: "{}" }, "index must name an index"],
    [{ index: "byDay", cursor: "AW8AYQ" }, "the cursor is not from this listing"],
  ])("refuses %j", async (parameters, message) => {
    expect((await pageOf(parameters)).error?.message).toContain(message);
  });

  it(
    "covers the stored objects with an index that a deploy adds",
    async () => {
      await bed.deploy(
        bookingSource().replace("indexes = {", 'indexes = { onlyDay: index("day"),'),
      );
      expect(await whenReady({ index: "onlyDay", where: '{"day":{"gte":1000}}' })).toEqual(IDS);
    },
    3 * PATIENCE_MS,
  );

  it(
    "has the stored objects migrated for an index that names the migration",
    async () => {
      const migration = "static migrations = [({ day, ...rest }) => ({ ...rest, night: -day })];";
      const indexes = 'night = 0; static indexes = { byNight: index("night", { migrations: 1 }),';
      await bed.deploy(bookingSource().replace("static indexes = {", `${migration} ${indexes}`));
      const query = { index: "byNight", where: '{"night":{"lte":-1000}}', reverse: "true" };
      expect(await whenReady(query)).toEqual(IDS);
      const put = async (id: string) => {
        const url = `${bed.url()}/api/class/hotel.Booking/objects/${id}/entries/day`;
        return await fetch(url, { method: "PUT", body: "1" });
      };
      expect(await (await put("new")).text()).toContain("only a method can create it");
      expect([(await put("day-1000")).ok, await idsOf(query)]).toEqual([true, IDS]);
    },
    3 * PATIENCE_MS,
  );
}
