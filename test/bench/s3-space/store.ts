// A store of limited size: three ost and three odgm processes, with mds and two gateways here.
import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import type { S3Client } from "@aws-sdk/client-s3";

import { S3_NAMESPACE } from "#api/workload/s3/s3.ts";
import { TargetProcess } from "#test/bench/s3/ours.ts";
import { startTestGateway } from "#test/conformance/s3/gateway-bed.ts";
import { IndexBed } from "#test/conformance/s3/index-bed.ts";
import { SegmentBed } from "#test/conformance/s3/segment-bed.ts";
import { silentLogger as log } from "#workloads/platform/log/index.ts";
import { Journal } from "#workloads/s3/journal/index.ts";
import { openVolumeSegments } from "#workloads/s3/segments/volume-segments.ts";

/** Every target has a copy of all data, so its capacity is the usable space. */
export interface StoreShape {
  readonly capacityBytes: number;
  readonly isEncrypted: boolean;
}

/** A running store, with a client for each gateway. */
export interface LimitedStore extends StoreShape {
  readonly clients: readonly [S3Client, S3Client];
  readonly disks: SegmentBed;
}

/** Runs `use` on a new store in a temporary folder, and removes the store afterwards. */
export async function withStore<T>(
  { capacityBytes, isEncrypted }: StoreShape,
  use: (store: LimitedStore) => Promise<T>,
): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), "s3-space-"));
  const args = ["--capacity", String(capacityBytes), "--spin-microseconds", "0"];
  const disks = new SegmentBed(folder, (path) => new TargetProcess(path, args), capacityBytes);
  const steps: (() => Promise<unknown>)[] = [() => disks.stop()];
  try {
    await disks.start();
    const members = await IndexBed.start({});
    steps.unshift(() => members.close());
    const passphraseFile = join(folder, "passphrase");
    writeFileSync(passphraseFile, randomUUID());
    const plain = { redundancy: { copies: 3 } };
    const encrypted = { ...plain, encryption: { secretRef: { name: "key" } } };
    const keys = isEncrypted ? { policy: encrypted, passphraseFile } : { policy: plain };
    const place = { kube: disks.kube, namespace: S3_NAMESPACE, mds: { address: disks.mds } };
    const start = async (node: string): Promise<S3Client> => {
      const segments = await openVolumeSegments({ ...place, ...keys, node, store: "test", log });
      const index = await members.open();
      const journal = new Journal({ store: "test", index, segments, log });
      const gateway = await startTestGateway(index, segments, journal);
      steps.unshift(() => gateway.close());
      return gateway.s3;
    };
    const clients = [await start("a"), await start("b")] as const;
    return await use({ capacityBytes, isEncrypted, clients, disks });
  } finally {
    for (const step of steps) await step();
    rmSync(folder, { recursive: true });
  }
}
