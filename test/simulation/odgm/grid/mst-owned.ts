// Objects of a simulated Mst partition that each have a single writer with rising values. This file
// tracks their state, and writes and reads their values.
import { utf8Decode, utf8Encode } from "#api/base/index.ts";
import type { ObjectWrite } from "#workloads/core/grid/store/index.ts";
import { scanFields, WireWriter } from "#workloads/core/net/protobuf/index.ts";
import type { MstShard } from "#workloads/odgm/shards/mst/mst-shard.ts";

import type { MstMachine } from "./mst-machine.ts";

/** The known state of one object of one client. */
export interface Owned {
  readonly id: string;
  /** The newest value that was acknowledged, and the newest that was sent. */
  told: number;
  asked: number;
  /** Whether a replica that had shown the newest value has acknowledged the object's deletion. */
  isDeleted: boolean;
  /** Whether the object's deletion has been requested. */
  isBusy: boolean;
}

/** The shard that takes calls for the object at this machine. */
export function servingAt({ loop, shards }: MstMachine, id: string): MstShard | undefined {
  if (loop === undefined) return undefined;
  return shards.find((shard) => shard !== undefined && shard.places.refusalOf(id) === undefined);
}

/** Sets the one entry that these objects have. */
export function setOf(id: string, value: number): ObjectWrite {
  const bytes = new WireWriter().bytes(1, utf8Encode(String(value))).finish();
  return { kind: "mutate", id, sets: [{ key: "v", value: bytes }], deletes: [], create: true };
}

/** Returns the object's value on this replica. */
export function valueOf(shard: MstShard, id: string): number | undefined {
  const { value } = shard.getValue(id, "v");
  let text: string | undefined;
  if (value !== undefined) {
    scanFields(value, (field, _varint, bytes) => {
      if (field === 1) text = utf8Decode(bytes);
    });
  }
  return text === undefined ? undefined : Number(text);
}
