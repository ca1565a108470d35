// Tests the caller identity in credentials, which counts only if one of our authorities vouches for
// it and it has not expired.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { CallerCredentials, type TlsMaterial } from "#workloads/platform/tls/index.ts";

import { makeAuthority, writeLeaf } from "../support/certificates.ts";

const URI = "spiffe://c/ns/shop/odgm/cart";
const home = mkdtempSync(join(tmpdir(), "caller-"));
const clock = { at: Date.now(), nowMs: (): number => clock.at };
let ours: { current(): TlsMaterial };
let theirs: { current(): TlsMaterial };

async function folderOf(name: string, validMs = 3_600_000): Promise<{ current(): TlsMaterial }> {
  const folder = join(home, name);
  await writeLeaf(folder, { uri: URI, by: await makeAuthority(name), validMs });
  const material = {
    ca: readFileSync(join(folder, "ca.crt")),
    certificate: readFileSync(join(folder, "tls.crt")),
    privateKey: readFileSync(join(folder, "tls.key")),
    expiresAtMs: 0,
  };
  return { current: () => material };
}

beforeAll(async () => {
  [ours, theirs] = [await folderOf("ours"), await folderOf("theirs")];
});

afterAll(() => rmSync(home, { recursive: true }));

it("names the class and who has signed for it", () => {
  const text = new CallerCredentials(ours, clock).issue("shop.Cart");
  const said = new CallerCredentials(ours, clock).read(text);
  expect(said).toMatchObject({ cls: "shop.Cart", signers: [URI] });
});

it("is worth nothing if another authority has signed, or anything was changed", () => {
  const text = new CallerCredentials(ours, clock).issue("shop.Cart");
  expect(new CallerCredentials(theirs, clock).read(text)).toBeUndefined();
  const [said = "", ...rest] = text.split(".");
  const other = Buffer.from(said, "base64url").toString().replace("Cart", "Bank");
  const forged = [Buffer.from(other).toString("base64url"), ...rest].join(".");
  const reader = new CallerCredentials(ours, clock);
  for (const wrong of [forged, said, `${said}.x.y`, "", "a.b.c.d"]) {
    expect(reader.read(wrong)).toBeUndefined();
  }
});

it("ends with its certificate, also in the cache", async () => {
  const time = { at: Date.now(), nowMs: (): number => time.at };
  const credentials = new CallerCredentials(await folderOf("short", 600_000), time);
  const text = credentials.issue("shop.Cart");
  expect(credentials.read(text)).toBeDefined();
  time.at += 900_000;
  expect(credentials.read(text)).toBeUndefined();
});

it("ends when its authority is removed, and is issued anew with the new certificate", () => {
  let folder = ours;
  const credentials = new CallerCredentials({ current: () => folder.current() }, clock);
  const text = credentials.issue("shop.Cart");
  expect(credentials.read(text)).toBeDefined();
  folder = theirs;
  expect(credentials.read(text)).toBeUndefined();
  expect(credentials.read(credentials.issue("shop.Cart"))).toBeDefined();
});

it("stays cached while forged and respelled credentials arrive", () => {
  const credentials = new CallerCredentials(ours, clock);
  const text = credentials.issue("shop.Cart");
  const cached = credentials.read(text);
  for (let count = 1; count <= 1_100; count += 1) {
    expect(credentials.read(text + "!".repeat(count))).toBeUndefined();
    expect(credentials.read(`${count}${text}`)).toBeUndefined();
  }
  expect(credentials.read(text)).toBe(cached);
});

it("lasts through a call of 58 minutes, whenever that begins", () => {
  const time = { at: Date.now() - 1_500_000, nowMs: (): number => time.at };
  const credentials = new CallerCredentials(ours, time);
  credentials.issue("shop.Cart");
  time.at += 1_500_000;
  const text = credentials.issue("shop.Cart");
  time.at += 58 * 60_000;
  expect(credentials.read(text)).toBeDefined();
});

it("ends after an hour, and is made anew in time", () => {
  const issuer = new CallerCredentials(ours, clock);
  const text = issuer.issue("shop.Cart");
  expect(issuer.issue("shop.Cart")).toBe(text);
  expect(issuer.read(text)).toBeDefined();
  clock.at += 1_900_000;
  expect(issuer.issue("shop.Cart")).not.toBe(text);
  clock.at += 1_700_000;
  expect(issuer.read(text)).toBeUndefined();
});
