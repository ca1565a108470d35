import { appendFile, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

import { readWholeLines } from "./whole-lines.ts";

it("a line that is half written is read once it is whole", async () => {
  const folder = await mkdtemp(join(tmpdir(), "lines-"));
  try {
    const log = join(folder, "audit.log");
    await writeFile(log, '{"a":"é"}\n{"b":');
    const first = await readWholeLines(log);
    expect(first).toEqual({ lines: ['{"a":"é"}'], end: 11 });
    await appendFile(log, "2}\n");
    expect((await readWholeLines(log, first.end)).lines).toEqual(['{"b":2}']);
  } finally {
    await rm(folder, { recursive: true });
  }
});
