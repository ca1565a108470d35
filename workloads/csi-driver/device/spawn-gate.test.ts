import { setImmediate as turn } from "node:timers/promises";

import { expect, it, jest } from "@jest/globals";

import { whenSpawnIsSafe, withoutSpawns } from "./spawn-gate.ts";

it("a child starts only after every served file is closed, also after a failure", async () => {
  let close = (): void => undefined;
  const spawn = jest.fn(() => Promise.resolve("ended"));
  const failing = withoutSpawns(() => Promise.reject(new Error("no loop device")));
  const child = whenSpawnIsSafe(spawn);
  const later = withoutSpawns(() => new Promise<void>((resolve) => (close = resolve)));
  await expect(failing).rejects.toThrow("no loop device");
  await turn();
  expect(spawn).not.toHaveBeenCalled();
  close();
  await later;
  expect(await child).toBe("ended");
});
