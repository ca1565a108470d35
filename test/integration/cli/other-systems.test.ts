// The store of `oaas dev` with the branches for macOS and Windows, run on Linux. A lock of Windows
// is simulated with flock.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, expect, it, jest } from "@jest/globals";
import koffi from "koffi";

import { GatewayClient } from "#cli/calls/gateway.ts";
import { deleteObject, getObject, setFields } from "#cli/calls/objects.ts";
import { startPlatform, type Platform } from "#cli/dev/platform.ts";
import { memoryLogger } from "#controllers/runtime/testing/index.ts";
import { lockExclusive as flock } from "#workloads/platform/files/libc.ts";

const ANNA = { cls: "shop.Cart", id: "anna" };
const ADD = { name: "add", stateless: false, readonly: false };
const NEVER_CALLED = "http://cart.invalid";
const { platform: REAL_SYSTEM } = process;

function pretend(system: string): void {
  Object.defineProperty(process, "platform", { value: system, configurable: true });
}

function fakeKernel32(): void {
  const load = koffi.load.bind(koffi);
  const func = (declaration: string): ((fd: number) => number) =>
    declaration.includes("LockFile") ? (fd) => Number(flock(fd)) : () => 33;
  jest
    .spyOn(koffi, "load")
    .mockImplementation((path) =>
      path === "kernel32.dll" ? ({ func } as unknown as ReturnType<typeof load>) : load(path),
    );
}

afterEach(() => {
  pretend(REAL_SYSTEM);
  jest.restoreAllMocks();
});

async function stop({ shutdown }: Platform): Promise<void> {
  for (const step of shutdown) await step.run();
}

it.each(["darwin", "win32"])("on %s objects survive a restart, under a lock", async (system) => {
  const dataDir = await mkdtemp(join(tmpdir(), "oaas-system-"));
  const start = async (): Promise<readonly [Platform, GatewayClient]> => {
    const options = { dataDir, port: 0, log: memoryLogger(), onStoreFailure: () => undefined };
    const platform = await startPlatform({ ...options, filesDir: dataDir, rules: "open" });
    await platform.serve({ name: ANNA.cls, url: NEVER_CALLED, methods: [ADD] });
    return [platform, new GatewayClient(`http://127.0.0.1:${platform.port}`, undefined)];
  };
  fakeKernel32();
  pretend(system);
  const [first, writer] = await start();
  await setFields(writer, ANNA, { count: 3 });
  await expect(start()).rejects.toThrow("in use by another process");
  await stop(first);
  const [second, reader] = await start();
  expect(await getObject(reader, ANNA)).toEqual({ count: 3 });
  await deleteObject(reader, ANNA);
  await expect(getObject(reader, ANNA)).rejects.toThrow("not found");
  await stop(second);
  await rm(dataDir, { recursive: true });
});
