import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, expect, it } from "@jest/globals";

import { newName, segmentsContract } from "../testing/segments-contract.ts";
import { openFolderSegments } from "./folder-segments.ts";
import type { Segments } from "./port.ts";

const folder = mkdtempSync(join(tmpdir(), "folder-segments-"));
const opened: Segments[] = [];

async function open(secret?: string): Promise<Segments> {
  const options = secret === undefined ? {} : { compress: true, passphrase: Buffer.from(secret) };
  const segments = await openFolderSegments(folder, options);
  opened.push(segments);
  return segments;
}

afterAll(async () => {
  await Promise.all(opened.map((segments) => segments.close()));
  rmSync(folder, { recursive: true });
});

segmentsContract(open);

it("the file holds ciphertext, which differs for equal chunks", async () => {
  const name = newName();
  const writer = await (await open("secret")).create(name, 2 ** 20);
  const chunk = Buffer.from("a text that must not reach the disk");
  const [first, second] = [await writer.append(chunk), await writer.append(chunk)];
  expect(first.hash).not.toBe(second.hash);
  expect(readFileSync(join(folder, name, `${writer.id}.chunks`)).includes(chunk)).toBe(false);
});

it("a segment of a newer format is refused", async () => {
  const [segments, name] = [await open(), newName()];
  await segments.create(name, 2 ** 20);
  writeFileSync(join(folder, name, "segment.json"), JSON.stringify({ version: 2 }));
  await expect(segments.seal(name)).rejects.toThrow("format 2 of a newer release");
  await segments.remove(name);
});
