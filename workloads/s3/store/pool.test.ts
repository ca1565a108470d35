import { describe, expect, it } from "@jest/globals";

import {
  GATEWAY,
  gatewayKey,
  PREFIX,
  RESERVE_WANTED_KEY,
} from "#workloads/core/s3/layout/entries.ts";
import { sealedSegment, SEGMENT, segmentKey } from "#workloads/core/s3/layout/entries.ts";

import { SegmentError } from "../segments/port.ts";
import { STORE_TUNING } from "./context.ts";
import { bodyOf, CHUNK, codeOf, type Gateway, get, put, SEGMENT_BYTES } from "./testing/site.ts";
import { type Site, startSite, textOf } from "./testing/site.ts";

const { heartbeatMs, createRetryMs } = STORE_TUNING;
const FULL = { name: "StoreError", code: "FULL" };

function heartbeatOf(site: Site, gateway: Gateway) {
  const value = site.index.getNow(gatewayKey(gateway.placements.gatewayId ?? ""));
  return value === undefined ? undefined : GATEWAY.decode(value);
}

/** The states of the segments that hold chunks. */
function usedStates(site: Site): (string | undefined)[] {
  const used = [...site.disks.volumes].filter(([, { chunks }]) => chunks.size > 0);
  return used.map(([name]) => site.states().get(name));
}

describe("a segment", () => {
  it("is recorded before each step on the disks", async () => {
    const { site, bucket } = await startSite();
    const gateway = site.start();
    const seen = new Set<string>();
    gateway.segments.gate = ({ kind, name }, effect) => {
      const isHeld = heartbeatOf(site, gateway)?.segments.includes(name);
      seen.add(`${kind} ${site.states().get(name)} ${isHeld}`);
      return Promise.resolve().then(effect);
    };
    await put(gateway, bucket, "a", textOf(3 * SEGMENT_BYTES));
    await site.pass();
    expect([...seen]).toEqual(["create creating true", "append open true", "seal sealed true"]);
  });

  it("stays open until its uploads end", async () => {
    const { site, gateway, bucket } = await startSite();
    const body = bodyOf(textOf(CHUNK), async () => {
      await site.pass();
      await gateway.placements.rotate();
      await site.pass(10 * heartbeatMs);
      expect(usedStates(site)).toEqual(["open"]);
    });
    await put(gateway, bucket, "a", body);
    await site.pass(heartbeatMs);
    expect(usedStates(site)).toEqual(["sealed"]);
    expect(heartbeatOf(site, gateway)?.segments).toHaveLength(2);
  });

  it("is sealed when it is old and its upload times out, which then moves its chunks", async () => {
    const { site, gateway, bucket } = await startSite({
      segmentAgeMs: heartbeatMs,
      placementTimeoutMs: heartbeatMs,
    });
    const text = textOf(2 * CHUNK);
    await put(
      gateway,
      bucket,
      "a",
      bodyOf(text, () => site.pass(2 * heartbeatMs)),
    );
    expect(usedStates(site)).toEqual(["sealed", "open"]);
    for (const [name, state] of site.states())
      if (state === "sealed") site.disks.volumes.delete(name);
    expect(await get(gateway, bucket, "a")).toBe(text);
  });

  it("may be one of very many that are sealed under a slow upload", async () => {
    const { site, gateway, bucket } = await startSite({ placementTimeoutMs: heartbeatMs });
    const text = textOf(40 * SEGMENT_BYTES);
    const body = bodyOf(text, () => site.pass(2 * heartbeatMs));
    expect(codeOf(await put(gateway, bucket, "a", body))).toBe("ok");
    expect(await get(gateway, bucket, "a")).toBe(text);
  });

  it("takes no room after its creation has timed out", async () => {
    const { site, gateway, bucket } = await startSite();
    gateway.segments.failNext("create", true);
    await put(gateway, bucket, "a", "bytes");
    await site.pass();
    expect([...site.states().values()].sort()).toEqual(["creating", "open", "open"]);
    expect(site.disks.volumes.size).toBe(2);
  });

  it("does not grow with failed creations and garbage", async () => {
    const sizes = {
      minBytes: SEGMENT_BYTES,
      maxBytes: 2 ** 30,
      shortBytes: CHUNK,
      unitBytes: CHUNK,
    };
    const { site, gateway, bucket } = await startSite({ segmentSizes: sizes });
    const entry = { state: "sealed", gateway: "g", sizeBytes: 2 ** 30, createdMs: 0 } as const;
    const set = [
      { key: segmentKey("failed"), value: SEGMENT.encode(entry) },
      {
        key: segmentKey("unused"),
        value: SEGMENT.encode({ ...entry, id: "i", unreferencedMs: 0 }),
      },
    ];
    site.index.commitNow({ conditions: [], set, remove: [] });
    await put(gateway, bucket, "a", "bytes");
    await site.pass();
    expect(site.disks.usedBytes).toBe(3 * SEGMENT_BYTES);
  });

  it("gets no new reference once the sweeper has sealed it in the index", async () => {
    const { site, gateway, bucket } = await startSite();
    const sealed = site.index.entries(PREFIX.segment).map(({ key, value }) => {
      return { key, value: SEGMENT.encode(sealedSegment(SEGMENT.decode(value), 0)) };
    });
    site.index.commitNow({ conditions: [], set: sealed, remove: [] });
    await put(gateway, bucket, "a", "bytes");
    for (const { key } of sealed) site.disks.volumes.delete(key.slice(PREFIX.segment.length));
    expect(await get(gateway, bucket, "a")).toBe("bytes");
  });

  it("is replaced when its writer is lost during an upload", async () => {
    const { site, gateway, bucket } = await startSite();
    const text = textOf(2 * CHUNK + 1);
    const body = bodyOf(text, () => {
      gateway.segments.failNext("append");
    });
    await put(gateway, bucket, "a", body);
    await site.pass();
    expect(usedStates(site)).toEqual(["sealed", "open"]);
    expect(await get(gateway, bucket, "a")).toBe(text);
  });

  it.each(["applied", "lost", "late"] as const)(
    "leaves no unknown volume if the recording of its id is %s",
    async (fault) => {
      const { site, gateway, bucket } = await startSite();
      site.index.failCommit(fault, ({ set }) =>
        set.some(({ key, value }) => key.startsWith(PREFIX.segment) && SEGMENT.decode(value).spare),
      );
      await put(gateway, bucket, "a", "bytes");
      await site.pass(STORE_TUNING.refillRetryMs + heartbeatMs);
      site.index.landLate();
      expect([...site.states().keys()]).toEqual([...site.disks.volumes.keys()].sort());
      expect(site.disks.volumes.size).toBe(3);
    },
  );
});

describe("when room is short", () => {
  it("uploads take smaller segments, then fail and leave the reserve to compaction", async () => {
    const { site, gateway, bucket } = await startSite();
    site.disks.capacityBytes = 2 * SEGMENT_BYTES + 2 * CHUNK;
    for (let n = 0; n < 10; n += 1) await put(gateway, bucket, `${n}`, "x");
    await expect(put(gateway, bucket, "more", "x")).rejects.toMatchObject(FULL);
    await site.pass(heartbeatMs);
    expect(heartbeatOf(site, gateway)?.short).toBe(true);
    expect((await gateway.admin.status()).writeProblem).toMatch(/add targets \(the disks have no/u);
    expect(site.states().size).toBe(site.disks.volumes.size);
    expect(await gateway.objects.delete(bucket, "0")).toBeUndefined();

    const { segment } = await gateway.placements.begin("compaction").append(new Uint8Array(1));
    expect(site.disks.volumes.get(segment.name)?.sizeBytes).toBe(SEGMENT_BYTES);

    site.disks.capacityBytes = Infinity;
    await site.pass(createRetryMs);
    expect(codeOf(await put(gateway, bucket, "more", "x"))).toBe("ok");
    expect(await gateway.admin.status()).toEqual({ index: "Ready" });
  });

  it("only compaction creates segments while it asks for room", async () => {
    const { site, bucket } = await startSite();
    const set = [{ key: RESERVE_WANTED_KEY, value: new Uint8Array() }];
    site.index.commitNow({ conditions: [], set, remove: [] });
    const gateway = site.start();
    await expect(put(gateway, bucket, "a", "x")).rejects.toMatchObject(FULL);
    const { segment } = await gateway.placements.begin("compaction").append(new Uint8Array(1));
    expect(
      SEGMENT.decode(site.index.getNow(segmentKey(segment.name)) ?? new Uint8Array()),
    ).toMatchObject({
      state: "open",
      id: segment.id,
    });
  });
});

describe("a gateway", () => {
  it.each([
    ["first", undefined],
    ["second", "restore its Secret"],
    [undefined, "set spec.policy.encryption"],
  ])("stores only with the store's passphrase (%s)", async (keyCheck, problem) => {
    const { site, bucket } = await startSite();
    site.start().segments.keyCheck = "first";
    await site.pass();
    const gateway = site.start();
    gateway.segments.keyCheck = keyCheck;
    await site.pass();
    const { writeProblem } = await gateway.admin.status();
    const [result] = await Promise.allSettled([put(gateway, bucket, "a", "bytes")]);
    expect([writeProblem, result.status]).toEqual(
      problem === undefined
        ? [undefined, "fulfilled"]
        : [expect.stringContaining(problem), "rejected"],
    );
  });

  it("fills all its spares while no segment can be created", async () => {
    const { gateway, bucket } = await startSite();
    const { gate } = gateway.segments;
    gateway.segments.gate = (call, effect) =>
      call.kind === "create"
        ? Promise.reject(new SegmentError("UNAVAILABLE", "the API server is down"))
        : gate(call, effect);
    expect(codeOf(await put(gateway, bucket, "a", textOf(2 * SEGMENT_BYTES)))).toBe("ok");
    await expect(put(gateway, bucket, "b", "x")).rejects.toThrow("the API server is down");
  });

  it("seals, frees its spares and leaves no heartbeat when it closes", async () => {
    const { site, gateway, bucket } = await startSite();
    await put(gateway, bucket, "a", "bytes");
    await gateway.close();
    await expect(put(gateway, bucket, "b", "")).rejects.toMatchObject({ code: "UNAVAILABLE" });
    await site.pass(2 * heartbeatMs);
    expect([...site.states().values()]).toEqual(["sealed"]);
    expect(await gateway.segments.list()).toMatchObject([{ sealed: true }]);
    expect([PREFIX.gateway, PREFIX.receipt].flatMap((p) => site.index.entries(p))).toEqual([]);
  });

  it("writes nothing to a lost index, and starts afresh after its restore", async () => {
    const { site, gateway, bucket } = await startSite();
    await put(gateway, bucket, "a", "saved");
    const backup = site.index.entries();
    site.index.restore([]);
    await expect(put(gateway, bucket, "b", "x")).rejects.toMatchObject({ code: "UNINITIALIZED" });
    await site.pass(3 * heartbeatMs);
    expect(await gateway.admin.initialize()).toBe("segments-exist");
    expect(site.index.entries()).toEqual([]);
    site.index.restore(backup);
    await put(gateway, bucket, "b", "new");
    expect([await get(gateway, bucket, "a"), await get(gateway, bucket, "b")]).toEqual([
      "saved",
      "new",
    ]);
  });

  it("notices a restore by its heartbeat, and seals what it has written", async () => {
    const { site, gateway, bucket } = await startSite();
    await put(gateway, bucket, "a", "saved");
    const [backup, id] = [site.index.entries(), gateway.placements.gatewayId];
    await site.pass(heartbeatMs);
    site.index.restore(backup);
    await site.pass(heartbeatMs);
    expect(usedStates(site)).toEqual(["sealed"]);
    expect([id, undefined]).not.toContain(gateway.placements.gatewayId);
  });
});
