// The tests in the guides to classes, workflows, queries, webhooks and platform tests, run with
// `oaas test` in a new project.
import { execFile } from "node:child_process";
import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { initClass } from "#cli/init.ts";
import { readBlocks } from "#hack/operator/guide.ts";
import { SHELL_ENV } from "#test/support/oaas-dev.ts";

const run = promisify(execFile);
const ROOT = join(import.meta.dirname, "..", "..");

let folder: string;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "class-tests-"));
  await initClass(folder, "shop.Cart");
  await mkdir(join(folder, "node_modules"));
  await symlink(ROOT, join(folder, "node_modules/oaas"));
});

afterAll(() => rm(folder, { recursive: true }));

function oaasTest(...files: readonly string[]): Promise<{ readonly stdout: string }> {
  const args = [join(ROOT, "bin/oaas.mjs"), "test", ...files];
  return run(process.execPath, args, { cwd: folder, env: SHELL_ENV });
}

it("oaas test passes the guide's test, and fails with the line of a wrong one", async () => {
  const guide = await readFile(join(ROOT, "docs/guides/classes.md"), "utf8");
  const source = readBlocks(guide).find(({ info }) => info === "cart.test.ts")?.text ?? "";
  await writeFile(join(folder, "cart.test.ts"), source);
  expect((await oaasTest()).stdout).toContain("a cart keeps its items");

  await writeFile(join(folder, "wrong.test.ts"), source.replace("tea: 1", "tea: 2"));
  const line = source.split("\n").findIndex((text) => text.includes("tea: 1")) + 1;
  await expect(oaasTest("wrong.test.ts")).rejects.toMatchObject({
    code: 1,
    stdout: expect.stringContaining(`wrong.test.ts:${line}:`),
  });
}, 120_000);

it("oaas test passes the test of platform-tests.md", async () => {
  const guide = await readFile(join(ROOT, "docs/guides/platform-tests.md"), "utf8");
  const project = join(folder, "bank");
  await mkdir(project);
  await writeFile(join(project, "package.json"), '{ "name": "bank", "type": "module" }');
  for (const { info, text } of readBlocks(guide)) {
    if (/\.(ts|yaml)$/.test(info)) await writeFile(join(project, info), text);
  }
  const args = [join(ROOT, "bin/oaas.mjs"), "test"];
  const { stdout } = await run(process.execPath, args, { cwd: project, env: SHELL_ENV });
  expect(stdout).toContain("only its owner opens a wallet");
}, 120_000);

it("the fan-out of workflows.md makes more calls than one workflow may, each once", async () => {
  const guide = await readFile(join(ROOT, "docs/guides/workflows.md"), "utf8");
  const source = readBlocks(guide).find(({ info }) => info === "mailing.ts")?.text ?? "";
  const test = `import { TestWorld } from "oaas";
    import Mailing from "./mailing.ts";
    const world = new TestWorld({ "t.Mailing": Mailing });
    await world.object("t.Mailing", "a").invoke("run", { from: 0, to: 1_050 });
    const mails = world.lines.map(({ message }) => message);
    console.log(mails.length + " mails to " + new Set(mails).size);`;
  await writeFile(join(folder, "mailing.ts"), source);
  await writeFile(join(folder, "mailing.test.ts"), test);
  expect((await oaasTest("mailing.test.ts")).stdout).toContain("1050 mails to 1050");
}, 120_000);

it("the alarm of classes.md outlasts a bug in its method", async () => {
  const guide = await readFile(join(ROOT, "docs/guides/classes.md"), "utf8");
  const source = readBlocks(guide).find(({ info }) => info === "seat.ts")?.text ?? "";
  const bug = 'expire() {\n if (process.env.BUG) throw new Error("a bug");';
  const test = `import { TestWorld } from "oaas";
    import Seat from "./seat.ts";
    const world = new TestWorld({ "t.Seat": Seat });
    const seats = ["a", "b", "c"].map((id) => world.object("t.Seat", id));
    for (const seat of seats) await seat.invoke("reserve");
    await seats[0].invoke("buy");
    process.env.BUG = "on";
    await world.pass(660_000);
    await seats[1].invoke("buy");
    delete process.env.BUG;
    await world.pass(600_000);
    console.log((await Promise.all(seats.map((seat) => seat.get("state")))).join());`;
  await writeFile(join(folder, "seat.ts"), source.replace("expire() {", bug));
  await writeFile(join(folder, "seat.test.ts"), test);
  expect((await oaasTest("seat.test.ts")).stdout).toContain("sold,sold,free");
}, 120_000);

it.each([
  ["workflows", "booking", "only an approved booking is confirmed"],
  ["data", "ticket", "unpaid tickets are found by their day"],
  ["webhooks", "invoice", "a signed payment counts once"],
  ["workflows", "trial", "only a new trial is welcomed, and both end"],
])(
  "oaas test passes the class and the test of %s.md: %s",
  async (page, name, title) => {
    const guide = await readFile(join(ROOT, `docs/guides/${page}.md`), "utf8");
    for (const { info, text } of readBlocks(guide)) {
      if (info.startsWith(name)) await writeFile(join(folder, info), text);
    }
    expect((await oaasTest(`${name}.test.ts`)).stdout).toContain(title);
  },
  120_000,
);
