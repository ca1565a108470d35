import { randomUUID } from "node:crypto";

import { describe, expect, it } from "@jest/globals";

import { withLock } from "#hack/cluster/lock.ts";

describe("a lock whose name is longer than a socket's address", () => {
  const name = `${randomUUID()}/${"folder/".repeat(40)}`;
  const take = (lock: string) => withLock(lock, { deadlineMs: 300 }, () => Promise.resolve("held"));

  it("excludes the same name, and not one that differs only at its end", async () => {
    await withLock(`${name}a`, { deadlineMs: 5000 }, async () => {
      await expect(take(`${name}a`)).rejects.toThrow("another process holds it");
      await expect(take(`${name}b`)).resolves.toBe("held");
    });
  });
});
