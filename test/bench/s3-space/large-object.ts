// Streams one object into a gateway and out of the other, and samples the memory on the way.
import { createHash, randomBytes } from "node:crypto";
import { Readable } from "node:stream";

import {
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  GetObjectCommand,
  type S3Client,
  UploadPartCommand,
} from "@aws-sdk/client-s3";

import { BUCKET } from "#test/conformance/s3/gateway-bed.ts";

import type { LimitedStore } from "./store.ts";

const MIB = 2 ** 20;
const OBJECT = { Bucket: BUCKET, Key: "large" };
const SAMPLES = 10;
const PIECE_BYTES = 256 * 1024;

/** The end of a tenth of a transfer. */
export interface MemorySample {
  readonly phase: "upload" | "download";
  readonly bytes: number;
  readonly seconds: number;
  /** The peak during that tenth, of the process with both gateways, mds and the client. */
  readonly rssMib: number;
}

type Report = (sample: MemorySample) => void;

/** Returns the object's SHA-256. Throws if the download differs from the upload. */
export async function transfer(
  { clients: [writer, reader] }: LimitedStore,
  sizeBytes: number,
  report: Report,
): Promise<string> {
  const sent = startMeter("upload", sizeBytes, report);
  await upload(writer, sizeBytes, sent);
  const received = startMeter("download", sizeBytes, report);
  const { Body: body } = await reader.send(new GetObjectCommand(OBJECT));
  for await (const piece of body as AsyncIterable<Uint8Array>) received.add(piece);
  const [want, got] = [sent.digest(), received.digest()];
  if (got !== want) throw new Error(`the download has the SHA-256 ${got}, not ${want}`);
  return got;
}

interface Meter {
  add(piece: Uint8Array): void;
  digest(): string;
}

function startMeter(phase: MemorySample["phase"], sizeBytes: number, report: Report): Meter {
  const [hash, startMs] = [createHash("sha256"), performance.now()];
  let [bytes, samples, peakBytes] = [0, 0, 0];
  return {
    add: (piece) => {
      hash.update(piece);
      bytes += piece.length;
      peakBytes = Math.max(peakBytes, process.memoryUsage.rss());
      if (bytes * SAMPLES < (samples + 1) * sizeBytes) return;
      const seconds = Math.round((performance.now() - startMs) / 100) / 10;
      report({ phase, bytes, seconds, rssMib: Math.round(peakBytes / MIB) });
      [samples, peakBytes] = [samples + 1, 0];
    },
    digest: () => hash.digest("hex"),
  };
}

/** Uses two parts if their limits allow it, because long requests show a leak best. */
async function upload(s3: S3Client, sizeBytes: number, meter: Meter): Promise<void> {
  const partBytes = Math.min(5120 * MIB, Math.max(5 * MIB, Math.ceil(sizeBytes / 2)));
  const created = await s3.send(new CreateMultipartUploadCommand(OBJECT));
  const target = { ...OBJECT, UploadId: created.UploadId };
  const parts = [];
  for (let number = 1; (number - 1) * partBytes < sizeBytes; number += 1) {
    const length = Math.min(partBytes, sizeBytes - (number - 1) * partBytes);
    const body = Readable.from(randomPieces(length, meter), { objectMode: false });
    const part = { ...target, PartNumber: number, ContentLength: length, Body: body };
    parts.push({ PartNumber: number, ETag: (await s3.send(new UploadPartCommand(part))).ETag });
  }
  const completion = { ...target, MultipartUpload: { Parts: parts } };
  await s3.send(new CompleteMultipartUploadCommand(completion));
}

function* randomPieces(lengthBytes: number, meter: Meter): Generator<Uint8Array> {
  for (let at = 0; at < lengthBytes; at += PIECE_BYTES) {
    const piece = randomBytes(Math.min(PIECE_BYTES, lengthBytes - at));
    meter.add(piece);
    yield piece;
  }
}
