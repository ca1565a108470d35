// Tests that a closing target releases its disk only after all requests on it have ended.
import { mkdtemp, rm } from "node:fs/promises";
import { Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, it, jest } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { OstStore } from "#workloads/ost/store/store.ts";
import { VolumeGate } from "#workloads/ost/volumes/gate.ts";
import { connectWith } from "#workloads/rawstor/volume/open-volume.ts";

import { ID, keyOf, Target } from "../mds/volume-bed.ts";

it("closes its store after the request of a client that has gone", async () => {
  const folder = await mkdtemp(join(tmpdir(), "ost-closing-"));
  const target = new Target(folder);
  await target.start();
  const events: string[] = [];
  let resume = (): void => undefined;
  jest.spyOn(VolumeGate.prototype, "install").mockImplementation(async () => {
    events.push("install begins");
    await new Promise<void>((resolve) => (resume = resolve));
    events.push("install ends");
  });
  const close = jest.spyOn(OstStore.prototype, "close");
  const netClose = jest.spyOn(Server.prototype, "emit");
  const client = await connectWith(() => keyOf(ID))({
    address: `127.0.0.1:${String(target.port)}`,
    volume: ID as ObjectId,
    client: "test",
    epoch: 0,
  });
  const installed = client.install(1, {});
  await waitUntil(() => events.length > 0, { what: "the request", deadlineMs: 30_000 });
  client.close();
  await expect(installed).rejects.toThrow();
  const stopped = target.stop();
  const hasNoConnection = () => netClose.mock.calls.some(([event]) => String(event) === "close");
  await waitUntil(hasNoConnection, { what: "the last connection to end", deadlineMs: 30_000 });
  const closedEarly = close.mock.calls.length;
  resume();
  await stopped;
  jest.restoreAllMocks();
  await rm(folder, { recursive: true });
  expect([closedEarly, events]).toEqual([0, ["install begins", "install ends"]]);
}, 90_000);
