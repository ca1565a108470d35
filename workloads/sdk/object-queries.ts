// One page of a query, as a listing of the data service.
import { create } from "@bufbuild/protobuf";

import type { ListObjectsRequest, ObjectMetaEnvelope } from "#api/gen/oprc-data_pb.ts";
import { ListObjectsRequestSchema } from "#api/gen/oprc-data_pb.ts";

import { needsRollout } from "./errors.ts";

/** A query as JSON, and the page of it to read. */
export interface PageRequest {
  readonly class: string;
  readonly query: string;
  readonly limit: number;
  readonly cursor: Uint8Array | undefined;
}

/** The results of a page, with the JSON and the type note of each selected field. */
export interface FoundPage {
  readonly items: readonly {
    readonly id: string;
    readonly version: number;
    readonly fields: readonly {
      readonly key: string;
      readonly data: Uint8Array;
      readonly note: string;
    }[];
  }[];
  readonly cursor: Uint8Array | undefined;
}

/** The request of the listing. */
export function listingOf({ class: clsId, query, limit, cursor }: PageRequest): ListObjectsRequest {
  const fields = { clsId, query, limit, allowShortPage: true };
  return create(ListObjectsRequestSchema, cursor === undefined ? fields : { ...fields, cursor });
}

/** Reads the answer. Throws if a data pod of an older release has ignored the query. */
export function foundIn(envelopes: readonly ObjectMetaEnvelope[]): FoundPage {
  const last = envelopes.at(-1);
  if (last?.endsQuery !== true) throw needsRollout("the data pods do not serve queries yet");
  const items = envelopes.slice(0, -1).map(({ objectId: id, version, fields }) => ({
    id,
    version: Number(version),
    fields: Object.entries(fields).map(([key, { data, typeNote }]) => ({
      key,
      data,
      note: typeNote,
    })),
  }));
  return { items, cursor: last.nextCursor };
}
