// Converts between the two forms of block I/O: requests with a callback, on which the request path
// runs, and methods that return promises.
import type { BlockRequest } from "#workloads/core/rawstor/ost/index.ts";

/** The `data` of a request or a result that has none. */
export const NO_DATA: Uint8Array = new Uint8Array(0);

/** The operation of a request, without its completion callback. */
export type BlockOperation = Omit<BlockRequest, "complete">;

/** Takes requests with a callback. */
export interface RequestSink {
  submit(request: BlockRequest): void;
}

/** The promise methods that a block device and an object on a target have in common. */
export interface PromisedBlocks {
  read(offset: number, lengthBytes: number): Promise<Uint8Array>;
  write(offset: number, data: Uint8Array, options?: { readonly sync?: boolean }): Promise<void>;
  discard(offset: number, lengthBytes: number): Promise<void>;
  flush(): Promise<void>;
}

/** Submits a request to a device, through its promise methods if it has no `submit`. */
export function submitTo(
  device: PromisedBlocks & Partial<RequestSink>,
  request: BlockRequest,
): void {
  if (device.submit === undefined) submitByPromise(device, request);
  else device.submit(request);
}

/** Performs a request with the promise methods of `blocks`. */
export function submitByPromise(blocks: PromisedBlocks, request: BlockRequest): void {
  completeWith(request, callOf(blocks, request));
}

function callOf(blocks: PromisedBlocks, request: BlockRequest): Promise<Uint8Array | void> {
  const { offset, lengthBytes, data } = request;
  switch (request.kind) {
    case "read":
      return blocks.read(offset, lengthBytes);
    case "write":
      return request.isSync
        ? blocks.write(offset, data, { sync: true })
        : blocks.write(offset, data);
    case "discard":
      return blocks.discard(offset, lengthBytes);
    case "flush":
      return blocks.flush();
  }
}

/** Completes a request with the outcome of `result`. */
export function completeWith(
  request: Pick<BlockRequest, "complete">,
  result: Promise<Uint8Array | void>,
): void {
  result.then(
    (data) => request.complete(undefined, data ?? NO_DATA),
    (cause: unknown) => request.complete(errorOf(cause), NO_DATA),
  );
}

function errorOf(cause: unknown): Error {
  // @NOTE `instanceof Error` is false for the errors of another realm, such as Node's under Jest.
  return typeof cause === "object" && cause !== null ? (cause as Error) : new Error(String(cause));
}

/** Submits an operation, and resolves to the data of a read or to {@link NO_DATA}. */
export function perform(sink: RequestSink, operation: BlockOperation): Promise<Uint8Array> {
  const { kind, offset, lengthBytes, data, isSync } = operation;
  return new Promise((resolve, reject) => {
    const complete: BlockRequest["complete"] = (error, result) => {
      if (error === undefined) resolve(result);
      else reject(error);
    };
    sink.submit({ kind, offset, lengthBytes, data, isSync, complete });
  });
}

/** The base of a device that serves its promise methods with its `submit`. */
export abstract class SubmittedBlocks implements PromisedBlocks, RequestSink {
  abstract submit(request: BlockRequest): void;

  read(offset: number, lengthBytes: number): Promise<Uint8Array> {
    return perform(this, { kind: "read", offset, lengthBytes, data: NO_DATA, isSync: false });
  }

  async write(
    offset: number,
    data: Uint8Array,
    options?: { readonly sync?: boolean },
  ): Promise<void> {
    const isSync = options?.sync ?? false;
    await perform(this, { kind: "write", offset, lengthBytes: data.byteLength, data, isSync });
  }

  async discard(offset: number, lengthBytes: number): Promise<void> {
    await perform(this, { kind: "discard", offset, lengthBytes, data: NO_DATA, isSync: false });
  }

  async flush(): Promise<void> {
    await perform(this, FLUSH);
  }
}

/** The operation of a flush. */
export const FLUSH: BlockOperation = {
  kind: "flush",
  offset: 0,
  lengthBytes: 0,
  data: NO_DATA,
  isSync: false,
};
