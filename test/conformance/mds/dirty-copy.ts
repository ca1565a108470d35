// A copy with more dirty regions than a takeover resyncs before it serves.
import { assert } from "#api/base/index.ts";
import type { ObjectId, TargetObject } from "#workloads/core/rawstor/ost/index.ts";
import { REGION_BYTES } from "#workloads/core/rawstor/ost/index.ts";
import { connectVolumeTarget } from "#workloads/rawstor/index.ts";

import { keyOf, type Target } from "./volume-bed.ts";

/** Writes to the first 128 regions of one copy, as a client does that dies before the others. */
export function interruptWrites(
  target: Target | undefined,
  id: string,
  epoch: number,
): Promise<unknown> {
  const regions = Array.from({ length: 128 }, (_, region) => region);
  const block = Buffer.alloc(4096, 9);
  return withCopy(target, id, epoch, (object) =>
    Promise.all(regions.map((region) => object.write(region * REGION_BYTES, block))),
  );
}

/** The dirty regions of a copy. */
export function marksOf(
  target: Target | undefined,
  id: string,
  epoch: number,
): Promise<readonly number[]> {
  return withCopy(target, id, epoch, (object) => object.dirtyRegions());
}

/** Works on one copy directly, without the client of its volume. */
export async function withCopy<T>(
  target: Target | undefined,
  id: string,
  epoch: number,
  use: (object: TargetObject) => Promise<T>,
): Promise<T> {
  assert(target !== undefined, "the bed has the target");
  const [volume, address] = [id as ObjectId, { host: "127.0.0.1", port: target.port }];
  const key = keyOf(id);
  const connection = await connectVolumeTarget({ address, volume, key, client: "test", epoch });
  try {
    const object = await connection.open(volume);
    assert(object !== undefined, "the target has the copy");
    return await use(object);
  } finally {
    connection.close();
  }
}
