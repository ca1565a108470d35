// A disk that fails: injected into the system calls of the real process.
import { rmSync } from "node:fs";
import { join } from "node:path";

import { afterEach, describe, expect, it } from "@jest/globals";

import type { OstStatus } from "#api/workload/rawstor/ost.ts";
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";

import { failing, Scratch, startOst, stopOst, type OstProcess } from "./ost-process.ts";
import { RawPeer } from "./raw-peer.ts";

const scratch = new Scratch();
const id = "0190aaaa-bbbb-7ccc-8ddd-000000000001" as ObjectId;

afterEach(() => scratch.clear());

function urlOf(ost: OstProcess): string {
  return `http://127.0.0.1:${String(ost.healthPort)}`;
}

async function bound(port: number): Promise<RawPeer> {
  const peer = await RawPeer.connect(port);
  await peer.result({ command: "allocate", id, sizeBytes: 8 << 20 });
  expect(await peer.result({ command: "set-object", id })).toBe(0);
  return peer;
}

describe("a failing disk", () => {
  it("a failed fdatasync is answered -EIO, never retried, and writes end; reads go on", async () => {
    const dataDir = scratch.folder();
    const object = join(dataDir, "objects", id);
    await stopOst(await startOst({ dataDir }));
    const ost = await startOst({
      dataDir,
      args: ["--health-listen", "127.0.0.1:0"],
      wrapper: failing(object, "fdatasync:error=EIO:when=1"),
    });
    const peer = await bound(ost.port);
    expect((await peer.write(0, Buffer.from("ping"))).result).toBe(4);
    const waiting = [peer.write(0, Buffer.from("pong"), true), peer.result({ command: "flush" })];
    expect(
      (await Promise.all(waiting)).map((each) => (typeof each === "number" ? each : each.result)),
    ).toEqual([-5, -5]);
    // The fault is injected only once. A second sync would succeed although the data may be lost.
    expect(await peer.result({ command: "flush" })).toBe(-5);
    expect((await peer.write(4096, Buffer.from("more"))).result).toBe(-5);
    expect(await peer.result({ command: "release", id })).toBe(-5);
    expect((await peer.read(0, 4)).result).toBe(4);
    const url = urlOf(ost);
    const ready = await fetch(`${url}/readyz`);
    expect([ready.status, await ready.text()]).toEqual([503, expect.stringContaining("EIO")]);
    expect((await fetch(`${url}/healthz`)).status).toBe(200);
    const status = (await (await fetch(`${url}/status`)).json()) as OstStatus;
    expect(status).toMatchObject({ state: "Failed", lastErrors: [{ code: "Sync" }] });
    expect(await (await fetch(`${url}/metrics`)).text()).toContain("rawstor_ost_failed 1");
  });

  it("a restart does not heal a failed sync; a person does, by removing SUSPECT", async () => {
    const dataDir = scratch.folder();
    await stopOst(await startOst({ dataDir }));
    const first = await startOst({
      dataDir,
      wrapper: failing(join(dataDir, "objects", id), "fdatasync:error=EIO:when=1"),
    });
    const writer = await bound(first.port);
    expect((await writer.write(0, Buffer.from("pong"), true)).result).toBe(-5);
    await stopOst(first);
    const args = ["--health-listen", "127.0.0.1:0"];
    const second = await startOst({ dataDir, args });
    const reader = await RawPeer.connect(second.port);
    expect(await reader.result({ command: "set-object", id })).toBe(0);
    expect((await reader.write(0, Buffer.from("more"))).result).toBe(-5);
    // The page may never have reached the disk, and its checksum neither.
    expect((await reader.read(0, 4)).result).toBe(-5);
    expect((await reader.read(4 << 20, 4)).result).toBe(4);
    const ready = await fetch(`${urlOf(second)}/readyz`);
    expect([ready.status, await ready.text()]).toEqual([503, expect.stringContaining("EIO")]);
    await stopOst(second);
    rmSync(join(dataDir, "SUSPECT"));
    const third = await bound((await startOst({ dataDir })).port);
    expect((await third.write(0, Buffer.from("more"), true)).result).toBe(4);
    expect((await third.read(0, 4)).result).toBe(4);
  });

  it("DISCARD writes zeros where the file system makes no holes", async () => {
    const dataDir = scratch.folder();
    const object = join(dataDir, "objects", id);
    const ost = await startOst({ dataDir, wrapper: failing(object, "fallocate:error=EOPNOTSUPP") });
    const peer = await bound(ost.port);
    const data = Buffer.alloc(3 << 20, 7);
    expect((await peer.write(0, data)).result).toBe(data.byteLength);
    const range = { offset: 4000, lengthBytes: (5 << 19) - 4000, sync: true };
    expect(await peer.result({ command: "discard", ...range })).toBe(0);
    const { result, payload } = await peer.read(0, data.byteLength);
    expect(result).toBe(data.byteLength);
    expect(Buffer.compare(payload ?? data, data.fill(0, 4000, 5 << 19))).toBe(0);
  });

  it("a full disk is -ENOSPC, and what was there can still be read", async () => {
    const dataDir = scratch.folder();
    const object = join(dataDir, "objects", id);
    const ost = await startOst({
      dataDir,
      args: ["--health-listen", "127.0.0.1:0"],
      wrapper: failing(object, "pwrite64:error=ENOSPC:when=9+"),
    });
    const peer = await bound(ost.port);
    const results: number[] = [];
    for (let n = 0; n < 8; n++) {
      results.push((await peer.write(n * 4096, Buffer.alloc(4096, n + 1))).result);
    }
    expect(results.filter((result) => result === 4096).length).toBeGreaterThan(0);
    expect(results.at(-1)).toBe(-28);
    const ready = await fetch(`${urlOf(ost)}/readyz`);
    expect([ready.status, await ready.text()]).toEqual([200, expect.stringContaining("is full")]);
    for (let n = 0; n < 8; n++) {
      const { result, payload } = await peer.read(n * 4096, 4096);
      expect(result).toBe(4096);
      expect(payload?.[0]).toBe(results[n] === 4096 ? n + 1 : 0);
    }
  });
});
