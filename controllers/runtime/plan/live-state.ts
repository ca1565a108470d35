// The sources from which a dry-run reads: an API server, or a list of objects. `LiveState` has no
// write methods, and the read-only transport refuses every write as a second safeguard.

import type { KindId } from "#api/meta/index.ts";

import { decodeObject } from "../kinds/decode.ts";
import type { Client } from "../client/client.ts";
import { isStatus, TransportError } from "../client/errors.ts";
import { compileSelector } from "../client/paths.ts";
import type { ApiRequest, ApiResponse, Transport, WatchResponse } from "../client/transport.ts";
import type { KubeObject, Live, ObjectKey } from "../kinds/kind.ts";
import { isOfKind, keyOf, keyText, kindId } from "../kinds/kind.ts";

/** Read access to the existing objects of a cluster. */
export interface LiveState {
  /** Objects of a kind with this label selector (all if empty); none if the kind is not served. */
  list(kind: KindId, labelSelector: string): Promise<readonly Live[]>;
  get(kind: KindId, key: ObjectKey): Promise<Live | undefined>;
  /** Whether the API server serves an optional kind. Without this method none is served. */
  isInstalled?(kind: KindId): Promise<boolean>;
}

/** The state of a cluster. Uses GET and LIST, nothing else. */
export function clusterState(client: Client): LiveState {
  return {
    async list(kind, labelSelector) {
      try {
        return await client.list(kind, labelSelector === "" ? {} : { labelSelector });
      } catch (cause) {
        if (isStatus(cause, 404)) return [];
        throw cause;
      }
    },
    get: (kind, key) => client.get(kind, key),
    isInstalled: (kind) => client.hasGroup(kind.group),
  };
}

/** Wraps a state so that each list and each object is read only once. */
export function remembered(state: LiveState): LiveState {
  const lists = new Map<string, Promise<readonly Live[]>>();
  const objects = new Map<string, Promise<Live | undefined>>();
  const once = <T>(known: Map<string, Promise<T>>, id: string, read: () => Promise<T>) => {
    const found = known.get(id) ?? read();
    known.set(id, found);
    return found;
  };
  return {
    list: (kind, selector) =>
      once(lists, `${kindId(kind)}|${selector}`, () => state.list(kind, selector)),
    get: (kind, key) =>
      once(objects, `${kindId(kind)} ${keyText(key)}`, () => state.get(kind, key)),
    isInstalled: async (kind) => (await state.isInstalled?.(kind)) ?? false,
  };
}

/** Presents a list of objects, such as the items of `kubectl get -o yaml`, as a cluster's state. */
export function snapshotState(objects: readonly KubeObject[]): LiveState {
  const decode = (kind: KindId, object: KubeObject, index: number): Live => {
    const { uid = `snapshot-${index}`, resourceVersion = "1" } = object.metadata;
    const copy = structuredClone(object);
    return decodeObject(kind, { ...copy, metadata: { ...copy.metadata, uid, resourceVersion } });
  };
  const ofKind = (kind: KindId): readonly Live[] =>
    objects.flatMap((object, index) =>
      isOfKind(object, kind) ? [decode(kind, object, index)] : [],
    );
  return {
    list(kind, labelSelector) {
      const matches = compileSelector(labelSelector);
      return Promise.resolve(ofKind(kind).filter((object) => matches(object.metadata.labels)));
    },
    get(kind, key) {
      const text = keyText(key);
      return Promise.resolve(ofKind(kind).find((object) => keyText(keyOf(object)) === text));
    },
    isInstalled: (kind) => Promise.resolve(ofKind(kind).length > 0),
  };
}

/** A transport that sends only GET requests and rejects all others without sending them. */
export function readOnlyTransport(transport: Transport): Transport {
  return {
    get host() {
      return transport.host;
    },
    request(request: ApiRequest): Promise<ApiResponse> {
      if (request.method === "GET") return transport.request(request);
      return Promise.reject(new TransportError(`a dry-run does not send ${request.method}`));
    },
    watch(): Promise<WatchResponse> {
      return Promise.reject(new TransportError("a dry-run does not watch"));
    },
    close: () => transport.close(),
  };
}
