import { expect, it, jest } from "@jest/globals";

import { KeyRing } from "./key-ring.ts";

jest.setTimeout(60_000);

function ringOf(present: string, previous = present): Promise<KeyRing> {
  const passphrases = { present: Buffer.from(present), previous: Buffer.from(previous) };
  return KeyRing.open(() => Promise.resolve(passphrases));
}

it.each([1, 64, 65])("a change keeps all keys derived from %d bytes", async (length) => {
  const old = "x".repeat(length);
  const [before, during] = [await ringOf(old), await ringOf("new", `${old}\n`)];
  await during.adopt(before.check);
  const after = await ringOf("new");
  expect(await after.adopt((await during.nextCheck(before.check, "due")) ?? "")).toBe(true);
  for (const salt of [Buffer.alloc(0), Buffer.alloc(16, 1)]) {
    expect(await after.rootKey(salt)).toEqual(await before.rootKey(salt));
  }
});

it("an altered key check is refused", async () => {
  const ring = await ringOf("secret");
  const check = await ring.firstCheck();
  await ring.adopt(check);
  expect(await ring.adopt(check.replace("w1:1:", "w1:2:"))).toBe(false);
  expect(ring.check).toBe(check);
});
