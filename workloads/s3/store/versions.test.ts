import { expect, it } from "@jest/globals";

import {
  GATEWAY,
  gatewayKey,
  PREFIX,
  STORE_KEY,
  type Versioning,
} from "#workloads/core/s3/layout/entries.ts";

import type { Bucket, ListRequest, Store } from "./index.ts";
import {
  accepted,
  bodyOf,
  codeOf,
  collect,
  get,
  put,
  type Site,
  startSite,
} from "./testing/site.ts";

async function configure({ admin, objects }: Store, versioning?: Versioning): Promise<Bucket> {
  await admin.putBucket("pictures", { owner: "shop", cors: [], ...(versioning && { versioning }) });
  return accepted(await objects.getBucket("pictures"));
}

/** All pages, as `KEY=TEXT`, `KEY=` for a marker, or a prefix. A star marks a null version. */
async function versions({ objects }: Store, bucket: Bucket, more: Partial<ListRequest> = {}) {
  const lines: string[] = [];
  let next: { after: string; versionId?: string | undefined } | undefined = { after: "" };
  while (next !== undefined) {
    const request = { prefix: "", delimiter: "", limit: 1000, ...more, after: next.after };
    const page = await objects.listVersions(bucket, request, next.versionId);
    for (const { key, versionId } of page.items) {
      const object = await objects.open(bucket, key, versionId);
      const text = object ? await collect(object.read(0, object.info.sizeBytes)) : "";
      lines.push(`${key}=${text}${versionId === "null" ? "*" : ""}`);
    }
    lines.push(...page.prefixes);
    ({ next } = page);
  }
  return lines;
}

async function callsOf(site: Site, work: () => Promise<unknown>): Promise<string[]> {
  const calls: string[] = [];
  site.index.intercept = (call) => {
    calls.push(
      call.kind === "scan" ? `scan ${site.index.scanNow(call.scan).entries.length}` : call.kind,
    );
    return undefined;
  };
  await work();
  delete site.index.intercept;
  return calls;
}

it("replaces only the null version while versioning is suspended", async () => {
  const { gateway, bucket: plain } = await startSite();
  await put(gateway, plain, "k", "0");
  await put(gateway, await configure(gateway, "Enabled"), "k", "1");
  expect(await versions(gateway, plain)).toEqual(["k=1", "k=0*"]);
  const bucket = await configure(gateway, "Suspended");
  await put(gateway, bucket, "k", "2");
  expect(await versions(gateway, bucket)).toEqual(["k=2*", "k=1"]);
  expect(await gateway.objects.delete(bucket, "k")).toEqual({ versionId: "null", isMarker: true });
  expect(await versions(gateway, bucket)).toEqual(["k=*", "k=1"]);
  await gateway.objects.delete(bucket, "k", {}, "null");
  expect(await get(gateway, bucket, "k")).toBe("1");
});

it("keeps versions although the writer has seen the bucket without versioning", async () => {
  const { gateway, bucket: outdated } = await startSite();
  await put(gateway, outdated, "k", "0");
  const source = accepted(await gateway.objects.open(outdated, "k"));
  await configure(gateway, "Enabled");
  await expect(gateway.objects.replaceHeaders(outdated, source, [])).rejects.toThrow("versioning");
  const guarded = { ...outdated, protectVersions: true };
  expect(codeOf(await gateway.objects.delete(guarded, "k", {}, "null"))).toBe("AccessDenied");
  await put(gateway, outdated, "k", "1");
  await gateway.objects.delete(outdated, "k");
  expect(await versions(gateway, outdated)).toEqual(["k=", "k=1", "k=0*"]);
});

it("refuses a conditional write whose object is replaced during its upload", async () => {
  const { gateway, bucket } = await startSite({}, { versioning: "Enabled" });
  const body = bodyOf("late", () => put(gateway, bucket, "k", "first"));
  expect(codeOf(await put(gateway, bucket, "k", body, { ifNoneMatch: "*" }))).toBe(
    "PreconditionFailed",
  );
});

it("keeps its versioning if later settings have none", async () => {
  const { gateway } = await startSite({}, { versioning: "Enabled" });
  expect((await configure(gateway)).versioning).toBe("Enabled");
});

it("orders versions by their commits, also if the clock goes back", async () => {
  const { site, gateway, bucket } = await startSite({}, { versioning: "Enabled" });
  await put(gateway, bucket, "k", "0");
  site.nowMs = () => 5;
  await put(gateway, bucket, "k", "1");
  expect(await versions(gateway, bucket)).toEqual(["k=1", "k=0"]);
});

it.each([1, 2, 3, 1000])("lists versions and earlier objects in pages of %d", async (limit) => {
  const { gateway, bucket: plain } = await startSite();
  for (const key of ["a", "a!", "b", "d/1", "\uffee"]) await put(gateway, plain, key, "0");
  const bucket = await configure(gateway, "Enabled");
  for (const key of ["a", "a", "c", "c1", "c2", "d/2", "\u{1f600}"])
    await put(gateway, bucket, key, "1");
  await gateway.objects.delete(bucket, "b");
  const start = ["a=1", "a=1", "a=0*", "a!=0*", "b=", "b=0*", "c=1", "c1=1", "c2=1"];
  const [folder, end] = [
    ["d/1=0*", "d/2=1"],
    ["\uffee=0*", "\u{1f600}=1"],
  ];
  expect(await versions(gateway, bucket, { limit })).toEqual([...start, ...folder, ...end]);
  expect(await versions(gateway, bucket, { limit, prefix: "d/" })).toEqual(folder);
  const grouped = await versions(gateway, bucket, { limit, delimiter: "/" });
  expect(grouped.sort()).toEqual([...start, "d/", ...end].sort());
});

it("continues a listing after a null version that has been deleted", async () => {
  const { gateway, bucket } = await startSite({}, { versioning: "Enabled" });
  const { versionId } = accepted(await put(gateway, bucket, "k", "0"));
  await put(gateway, await configure(gateway, "Suspended"), "k", "1");
  await gateway.objects.delete(bucket, "k", {}, "null");
  const request = { prefix: "", delimiter: "", after: "k", limit: 9 };
  const { items } = await gateway.objects.listVersions(bucket, request, "null");
  expect(items).toMatchObject([{ versionId, isLatest: true }]);
});

it("takes 300 concurrent writes of a key, which then cost reads and listings nothing", async () => {
  const { site, gateway, bucket } = await startSite({}, { versioning: "Enabled" });
  const { objects } = gateway;
  const work = async (): Promise<void> => {
    await get(gateway, bucket, "k");
    await objects.list(bucket, { prefix: "", delimiter: "", after: "", limit: 1000 });
  };
  const writes = Array.from({ length: 300 }, () => put(gateway, bucket, "k", ""));
  const ids = (await Promise.all(writes)).map((one) => accepted(one).versionId);
  expect(await callsOf(site, work)).toEqual(["get", "get", "scan 1"]);
  await objects.delete(bucket, "k");
  expect(await callsOf(site, work)).toEqual(["get", "scan 0"]);

  const marker = (await objects.findMarker(bucket, "k"))?.versionId;
  await objects.deleteMany(
    bucket,
    [marker, ...ids.reverse()].map((versionId) => ({ key: "k", versionId })),
  );
  const left = [PREFIX.object, PREFIX.version, PREFIX.stack].flatMap((one) =>
    site.index.entries(one),
  );
  expect(left).toEqual([]);
});

it("deletes the versions of a key from the oldest on in a full index", async () => {
  const { site, gateway, bucket } = await startSite({}, { versioning: "Enabled" });
  const written = [await put(gateway, bucket, "k", "0"), await put(gateway, bucket, "k", "1")];
  site.index.isFull = true;
  for (const one of written) await gateway.objects.delete(bucket, "k", {}, accepted(one).versionId);
  expect(await versions(gateway, bucket)).toEqual([]);
});

it("counts old versions against the quota", async () => {
  const { gateway, bucket } = await startSite({}, { versioning: "Enabled", quotaBytes: 10 });
  const { versionId } = accepted(await put(gateway, bucket, "k", "123456"));
  expect(codeOf(await put(gateway, bucket, "k", "123456"))).toBe("QuotaExceeded");
  await gateway.objects.delete(bucket, "k");
  expect(codeOf(await put(gateway, bucket, "k", "123456"))).toBe("QuotaExceeded");
  await gateway.objects.delete(bucket, "k", {}, versionId);
  expect(codeOf(await put(gateway, bucket, "k", "123456"))).toBe("ok");
});

it("writes the newer format only for versioning, and only without older gateways", async () => {
  const { site, gateway, bucket } = await startSite();
  const newer = (): string[] =>
    site.index.entries().flatMap(({ key, value }) => (value[0] === 1 ? [] : key));
  await put(gateway, bucket, "k", "0");
  const old = {
    key: gatewayKey("old"),
    value: GATEWAY.encode({ beat: 1, segments: [], short: false }),
  };
  site.index.commitNow({ conditions: [], set: [old], remove: [] });
  await expect(configure(gateway, "Enabled")).rejects.toThrow("older release");
  expect(newer()).toEqual([]);
  site.index.commitNow({ conditions: [], set: [], remove: [old.key] });
  await configure(gateway, "Enabled");
  expect(newer()).toEqual(["b/pictures", STORE_KEY]);
});
