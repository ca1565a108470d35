// Fills a store through both gateways until the first of them answers 507.
import { randomBytes } from "node:crypto";

import { PutObjectCommand, type S3Client, S3ServiceException } from "@aws-sdk/client-s3";

import { BUCKET } from "#test/conformance/s3/gateway-bed.ts";

import type { LimitedStore } from "./store.ts";

/** Objects take these sizes in turn. */
const OBJECT_BYTES = [20_000, 300_000, 1_500_000, 4_000_000];

/** What was acknowledged before the first 507. */
export interface Filled {
  readonly objects: number;
  readonly storedBytes: number;
  /** `storedBytes` as a part of the usable space. */
  readonly share: number;
  readonly volumes: number;
}

/** The first gateway gets three uploads at a time and the second one. Other errors are thrown. */
export async function fill({ clients, capacityBytes, disks }: LimitedStore): Promise<Filled> {
  const bytes = randomBytes(Math.max(...OBJECT_BYTES));
  const state = { begun: 0, objects: 0, storedBytes: 0, hasEnded: false };
  const upload = async (s3: S3Client): Promise<void> => {
    const at = (state.begun += 1);
    const body = bytes.subarray(0, OBJECT_BYTES[at % OBJECT_BYTES.length]);
    await s3.send(new PutObjectCommand({ Bucket: BUCKET, Key: `fill/${at}`, Body: body }));
    if (state.hasEnded) return;
    state.objects += 1;
    state.storedBytes += body.length;
  };
  const work = async (s3: S3Client): Promise<void> => {
    try {
      while (!state.hasEnded) await upload(s3);
    } catch (cause: unknown) {
      state.hasEnded = true;
      const isFull = cause instanceof S3ServiceException && cause.$metadata.httpStatusCode === 507;
      if (!isFull) throw cause;
    }
  };
  const [busy, calm] = clients;
  await Promise.all([busy, busy, busy, calm].map(work));
  const { objects, storedBytes } = state;
  return { objects, storedBytes, share: storedBytes / capacityBytes, volumes: disks.volumes.size };
}
