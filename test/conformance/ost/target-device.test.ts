// Tests the BlockDevice contract on one object of a real target.
import { afterEach, expect, it } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { OstClient, openTargetDevice } from "#workloads/rawstor/index.ts";

import { Scratch, startOst } from "./ost-process.ts";

const id = "0190aaaa-bbbb-7ccc-8ddd-000000000001" as ObjectId;
const KIB = 1024;
const sizeBytes = 64 * KIB;
const scratch = new Scratch();

afterEach(() => scratch.clear());

async function serve(dataDir: string, port = 0) {
  const ost = await startOst({ dataDir, args: ["--listen", `127.0.0.1:${String(port)}`] });
  return { ost, address: { host: "127.0.0.1", port: ost.port } };
}

it("keeps what was written across a kill of the target, without a flush that fails", async () => {
  const folder = scratch.folder();
  const { ost, address } = await serve(folder);
  const client = new OstClient({ address });
  await client.allocate(id, sizeBytes);
  client.close();
  const device = await openTargetDevice({ address, id });
  const data = new Uint8Array(8 * KIB).fill(7);
  await device.write(4 * KIB, data);
  ost.kill("SIGKILL");
  await ost.ended;
  const back = serve(folder, address.port);
  await device.flush();
  expect(Buffer.from(await device.read(4 * KIB, data.length)).equals(data)).toBe(true);
  await back;
  await device.discard(4 * KIB, 4 * KIB);
  const rest = Buffer.from(await device.read(0, sizeBytes));
  expect([rest[4 * KIB], rest[8 * KIB], rest[12 * KIB]]).toEqual([0, 7, 0]);
  await device.close();
  await expect(device.read(0, 1)).rejects.toMatchObject({ code: "RAWSTOR_CLOSED" });
});

it("waits for its target without a limit if asked to, until it is aborted", async () => {
  const { ost, address } = await serve(scratch.folder());
  const client = new OstClient({ address });
  await client.allocate(id, sizeBytes);
  client.close();
  const retry = { attempts: 2, delayMinMs: 10, delayMaxMs: 50 };
  const device = await openTargetDevice({ address, id, retry, requestAttempts: Infinity });
  ost.kill("SIGKILL");
  await ost.ended;
  const write = device.write(0, new Uint8Array(KIB)).catch((cause: unknown) => cause);
  const what = "the device to report that it waits";
  await waitUntil(() => device.health.kind === "waiting", { what, deadlineMs: 20_000 });
  device.abort();
  expect(await write).toMatchObject({ code: "RAWSTOR_CLOSED" });
  await device.close();
});

it("refuses what reaches beyond its end, and objects that are not there", async () => {
  const { address } = await serve(scratch.folder());
  await expect(openTargetDevice({ address, id })).rejects.toMatchObject({
    code: "RAWSTOR_NOT_FOUND",
  });
  const client = new OstClient({ address });
  await client.allocate(id, sizeBytes);
  client.close();
  const device = await openTargetDevice({ address, id });
  expect(device.sizeBytes).toBe(sizeBytes);
  expect(await device.resized()).toBe(sizeBytes);
  const beyond = { code: "RAWSTOR_NO_SPACE" };
  await expect(device.read(sizeBytes - 1, 2)).rejects.toMatchObject(beyond);
  await expect(device.write(sizeBytes, new Uint8Array(1))).rejects.toMatchObject(beyond);
  await expect(device.discard(-1, 1)).rejects.toMatchObject(beyond);
  await device.close();
});
