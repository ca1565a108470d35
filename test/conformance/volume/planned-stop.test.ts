// How long writes stall when one of two real targets ends: with SIGTERM, which it announces, and
// with SIGKILL, which leaves the client to its retries.
import { afterEach, expect, it, jest } from "@jest/globals";

import { newMap } from "#api/workload/rawstor/volume/volume-map.ts";
import { OneMapStore } from "#test/support/one-map-store.ts";
import { addMds } from "#workloads/mds/services.ts";
import { targetObjects } from "#workloads/mds/target-objects.ts";
import { startGrpcServer } from "#workloads/platform/grpc/index.ts";
import { volumeKeyOf } from "#workloads/platform/hash/index.ts";
import { openVolume } from "#workloads/rawstor/index.ts";

import { KEY, keyFile, Scratch, startOst } from "../ost/ost-process.ts";

jest.setTimeout(120_000);

const ID = "0195f6c2-7a1e-7c3d-9b40-5e2f10a4c6d8";
const keyOf = (volumeId: string): Uint8Array => volumeKeyOf(KEY, volumeId);
const scratch = new Scratch();

afterEach(() => scratch.clear());

/** The longest write from the signal until the volume has gone on without the target. */
async function stallMs(signal: NodeJS.Signals): Promise<number> {
  const args = ["--key-file", keyFile(scratch.folder())];
  const targets = await Promise.all(
    [0, 1].map(() => startOst({ dataDir: scratch.folder(), args })),
  );
  const spec = newMap({
    sizeBytes: 8 << 20,
    policy: { copies: 2, minCopies: 1, failureDomain: "Host" },
    copies: targets.map(({ port }, at) => ({ target: `t${at}`, address: `127.0.0.1:${port}` })),
  });
  const maps = new OneMapStore(ID, spec, { t0: "a", t1: "b" });
  for (const copy of spec.copies) await targetObjects(keyOf).make(copy, ID, spec);
  await maps.change(ID, { kind: "made" });
  const mds = await startGrpcServer({ listen: { host: "127.0.0.1", port: 0 } }, (services) =>
    addMds(services, { maps, keyOf }),
  );
  const volume = await openVolume({ mds: `127.0.0.1:${mds.port}`, volumeId: ID, node: "a" });
  try {
    const data = Buffer.alloc(4096);
    await volume.write(0, data);
    targets[0]?.kill(signal);
    let longestMs = 0;
    while (maps.map.spec.copies[0]?.state === "Current") {
      data.writeUInt32LE(data.readUInt32LE() + 1);
      const startMs = performance.now();
      await volume.write(0, data);
      longestMs = Math.max(longestMs, performance.now() - startMs);
    }
    expect(Buffer.compare(await volume.read(0, 4096), data)).toBe(0);
    return longestMs;
  } finally {
    await volume.close();
    await mds.close(100);
  }
}

it("a planned stop stalls writes for a fraction of what a crash does", async () => {
  const plannedMs = await stallMs("SIGTERM");
  const crashMs = await stallMs("SIGKILL");
  expect(plannedMs / crashMs).toBeLessThan(0.5);
});
