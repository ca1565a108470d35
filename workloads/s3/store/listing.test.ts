import { expect, it } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";

import type { ListRequest } from "./object-store.ts";
import { accepted, put, startSite } from "./testing/site.ts";

const ALL: ListRequest = { prefix: "", delimiter: "", after: "", limit: 1000 };
/** UTF-16 and UTF-8 order the last three differently. */
const LETTERS = ["/", "/", "a", "b", "\u0001", "\uffff", "😀", "\u{10FFFF}"];

const byBytes = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b));

/** The expected content of all pages together. */
function wanted(keys: readonly string[], { prefix, delimiter, after }: ListRequest): string[] {
  const names = keys
    .filter((key) => key.startsWith(prefix))
    .map((key) => {
      const at = delimiter === "" ? -1 : key.indexOf(delimiter, prefix.length);
      return at < 0 ? key : key.slice(0, at + delimiter.length);
    });
  return [...new Set(names)].filter((name) => byBytes(name, after) > 0).sort(byBytes);
}

it.each([1, 2, 3, 4, 5])("lists what a sorted list does, page by page (seed %i)", async (seed) => {
  const rng = seededRng(seed);
  const below = (limit: number): number => Math.floor(rng.next() * limit);
  const word = (length: number): string =>
    Array.from({ length }, () => LETTERS[below(LETTERS.length)]).join("");
  const { site, gateway, bucket } = await startSite();
  const keys = Array.from({ length: 150 }, () => word(1 + below(4)));
  for (const key of keys) await put(gateway, bucket, key, "");
  for (let round = 0; round < 40; round += 1) {
    site.index.pageEntries = 1 + below(20);
    const [prefix, delimiter, limit] = [word(below(2)), word(below(3)), 1 + below(12)];
    const request = { prefix, delimiter, after: word(below(3)), limit };
    const want = wanted(keys, request);
    for (let after: string | undefined = request.after; after !== undefined;) {
      const page = await gateway.objects.list(bucket, { ...request, after });
      const names = [...page.items.map(({ key }) => key), ...page.prefixes];
      expect(names.sort(byBytes)).toEqual(want.splice(0, limit));
      after = page.next?.after;
      expect(after !== undefined).toBe(want.length > 0);
    }
  }
});

it("holds every lasting key once while others come and go", async () => {
  const { site, gateway, bucket } = await startSite();
  const lasting = Array.from({ length: 30 }, (_, n) => `${100 + n}`);
  for (const key of lasting) await put(gateway, bucket, key, "");
  site.index.pageEntries = 2;
  let scans = 0;
  site.index.intercept = async (call) => {
    if (call.kind !== "scan") return undefined;
    await gateway.objects.delete(bucket, `${100 + ((scans * 7) % 30)}x`);
    await put(gateway, bucket, `${100 + (((scans += 1) * 11) % 30)}x`, "");
    return undefined;
  };
  const keys = (await gateway.objects.list(bucket, ALL)).items.map(({ key }) => key);
  expect(keys.filter((key) => !key.endsWith("x"))).toEqual(lasting);
});

it("skips the keys under a common prefix, and caps a page", async () => {
  const { site, gateway, bucket } = await startSite();
  const keys = Array.from({ length: 3000 }, (_, n) => `${n % 3}/${n}`);
  await Promise.all(keys.map((key) => put(gateway, bucket, key, "")));
  expect((await gateway.objects.list(bucket, { ...ALL, limit: 5000 })).items).toHaveLength(1000);
  let read = 0;
  site.index.intercept = (call) => {
    if (call.kind === "scan") read += site.index.scanNow(call.scan).entries.length;
    return undefined;
  };
  const page = await gateway.objects.list(bucket, { ...ALL, delimiter: "/" });
  expect(page).toEqual({ items: [], prefixes: ["0/", "1/", "2/"] });
  expect(read).toBeLessThan(200);
});

it("takes a prefix and a marker that are longer than any key", async () => {
  const { gateway, bucket } = await startSite();
  for (const key of ["a".repeat(1024), "b"]) await put(gateway, bucket, key, "");
  const long = "a".repeat(5000);
  expect((await gateway.objects.list(bucket, { ...ALL, prefix: long })).items).toEqual([]);
  const page = await gateway.objects.list(bucket, { ...ALL, after: long });
  expect(page.items).toMatchObject([{ key: "b" }]);
});

it("lists uploads by key and age, and continues within a key", async () => {
  const { site, gateway, bucket } = await startSite();
  const { objects } = gateway;
  const start = async (key: string): Promise<unknown> => {
    await site.pass(1);
    return accepted(await objects.createUpload(bucket, key, { headers: [] }));
  };
  const [nested, first, longer] = [await start("a/b"), await start("a"), await start("a\u0001")];
  const second = await start("a");
  expect((await objects.listUploads(bucket, ALL)).items).toEqual([first, second, longer, nested]);
  const { items, next } = await objects.listUploads(bucket, { ...ALL, limit: 1 });
  expect(items).toEqual([first]);
  const rest = { ...ALL, delimiter: "/", after: next?.after ?? "" };
  expect(await objects.listUploads(bucket, rest, next?.uploadId)).toEqual({
    items: [second, longer],
    prefixes: ["a/"],
  });
  expect((await objects.listUploads(bucket, rest)).items).toEqual([longer]);
});
