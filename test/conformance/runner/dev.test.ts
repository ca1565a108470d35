// Runs the shared suite of classes under `oaas dev`, from this repository.
import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { PROBE } from "#test/support/class-suite/everywhere.ts";
import { LEDGER_SOURCE } from "#test/support/class-suite/ledger-source.ts";
import { describeServedClasses } from "#test/support/class-suite/served.ts";
import { PROBE_SOURCE } from "#test/support/class-suite/source.ts";
import { freePort } from "#test/support/free-ports.ts";
import { OaasDev } from "#test/support/oaas-dev.ts";

const COMMAND = join(import.meta.dirname, "..", "..", "..", "bin", "oaas.mjs");

const sourceOf = (name: string, version = 1): string => `import { method, OaaSObject } from "oaas";
export default class ${name} extends OaaSObject {
  @method({ timeout: 100 }) loop() { for (;;); }
  @method() async version() { await new Promise((done) => setTimeout(done, 20)); return ${version}; }
}
console.log("${name} loads");
await new Promise((done) => setTimeout(done, 200));`;

let folder: string;
let port: number;
let dev: OaasDev;
/** The answer to a call that was sent as soon as `oaas dev` had printed its address. */
let firstAnswer: Promise<string>;

async function call(path: string): Promise<string> {
  const answer = await fetch(`http://127.0.0.1:${port}/api/class/suite.${path}`, {
    method: "POST",
  });
  return `${answer.status} ${await answer.text()}`;
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "class-suite-"));
  await mkdir(join(folder, "node_modules", ".bin"), { recursive: true });
  await symlink(COMMAND, join(folder, "node_modules", ".bin", "oaas"));
  await writeFile(join(folder, "package.json"), JSON.stringify({ name: "suite" }));
  await writeFile(join(folder, "probe.ts"), PROBE_SOURCE);
  await writeFile(join(folder, "ledger.ts"), LEDGER_SOURCE);
  await writeFile(join(folder, "early.ts"), sourceOf("Early"));
  port = await freePort();
  dev = new OaasDev(folder, port);
  await dev.prints("package suite at");
  firstAnswer = call("Early/objects/a/invokes/version");
  for (let classes = 0; classes < 3; classes += 1) await dev.prints("is live");
}, 120_000);
afterAll(async () => {
  await dev.stop();
  await rm(folder, { recursive: true });
});

describe("the suite", () => {
  describeServedClasses({
    gateway: () => `127.0.0.1:${port}`,
    log: () => Promise.resolve(dev.output),
  });
});

it("restarts a class whose process ends, also right after its start", async () => {
  const url = `http://127.0.0.1:${port}/api/class/${PROBE}/objects/a/invokes/exit`;
  for (let round = 0; round < 2; round += 1) {
    expect((await fetch(url, { method: "POST" })).status).toBe(200);
    await dev.prints("has ended (code 3); it starts again");
    await dev.prints("is live");
  }
}, 120_000);

it("lets calls wait for a class that loads, at the start and in a new file", async () => {
  expect(await firstAnswer).toBe("200 1");
  await writeFile(join(folder, "late.ts"), sourceOf("Late"));
  await dev.prints("Late loads");
  const answers = ["Late", "Never"].map((cls) => call(`${cls}/objects/a/invokes/version`));
  expect(await Promise.all(answers)).toEqual(["200 1", expect.stringMatching(/^404 .*NO_CLASS/)]);
}, 120_000);

it("answers every call that waits for its object while the class reloads", async () => {
  const callUntilChanged = async (): Promise<string> => {
    const answer = await call("Early/objects/a/invokes/version");
    return answer === "200 1" ? await callUntilChanged() : answer;
  };
  const answers = Array.from({ length: 8 }, callUntilChanged);
  await writeFile(join(folder, "early.ts"), sourceOf("Early", 2));
  expect(new Set(await Promise.all(answers))).toEqual(new Set(["200 2"]));
}, 120_000);

it("names a call that loops, and the next call waits for the new process", async () => {
  expect(await call("Early/objects/evil/invokes/loop")).toMatch(/^502 .*early\.ts:3/);
  expect(await call("Early/objects/a/invokes/version")).toMatch(/^200 /);
  await dev.prints("the process ends cause=blocked function=loop object=evil line=early.ts:3");
}, 120_000);

it("keeps the running version if a save removes its migration", async () => {
  const migrated = sourceOf("Moved", 2).replace(
    "@method",
    "static migrations = [(old) => old];\n@method",
  );
  await writeFile(join(folder, "moved.ts"), migrated);
  await dev.prints("Moved is live");
  await writeFile(join(folder, "moved.ts"), sourceOf("Moved"));
  await dev.prints("has 0 of the 1 migrations");
  expect(await call("Moved/objects/a/invokes/version")).toBe("200 2");
}, 120_000);
