import type { Socket } from "node:net";
import { Duplex } from "node:stream";

import { expect, it } from "@jest/globals";

import type { OstCall, StoreOperation } from "#workloads/core/rawstor/ost/index.ts";
import { encodeRequest, ID_ZERO } from "#workloads/core/rawstor/ost/index.ts";
import { BufferPool } from "#workloads/platform/bytes/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { OstMetrics } from "../metrics.ts";
import { PendingConnections } from "./pending-connections.ts";
import { Session } from "./session.ts";
import type { OstStore } from "../store/store.ts";
import { Running } from "../volumes/running.ts";

/** A session whose peer never reads. */
function sessionWith(execute: OstStore["execute"]) {
  const socket = new Duplex({ read: () => undefined, write: () => undefined }) as Socket;
  const pending = new PendingConnections();
  pending.add(socket);
  const session = new Session({
    socket,
    pending,
    requests: new Running(),
    store: { execute } as OstStore,
    isServed: true,
    buffers: new BufferPool(),
    limits: { writeBacklogBytesMax: 1 << 20, readBacklogBytesMax: 1 << 20 },
    metrics: new OstMetrics(),
    logger: silentLogger,
    answered: () => undefined,
  });
  const send = (call: OstCall): void => session.receive(encodeRequest({ ...call, cid: 1 }).head);
  return { socket, pending, send };
}

it("holds few unread answers for a client without an object", () => {
  const payload = new Uint8Array(16_000);
  const { socket, send } = sessionWith(() => ({ result: payload.byteLength, payload }));
  for (let n = 0; n < 200; n++) send({ command: "list", after: ID_ZERO, limit: 0 });
  expect(socket.writableLength).toBeLessThan(100_000);
});

it("has no deadline while the store works on a request, or once an object is open", async () => {
  const allocated = Promise.resolve({ result: 0 });
  const { pending, send } = sessionWith(({ kind }: StoreOperation) =>
    kind === "allocate" ? allocated : { result: 0, object: 1 },
  );
  send({ command: "allocate", id: ID_ZERO, sizeBytes: 4096 });
  expect(pending.size).toBe(0);
  await allocated;
  expect(pending.size).toBe(1);
  send({ command: "set-object", id: ID_ZERO });
  send({ command: "list", after: ID_ZERO, limit: 0 });
  expect(pending.size).toBe(0);
});
