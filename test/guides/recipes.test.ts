// The classes of docs/guides/recipes.md in a new project: each does what the page says.
// TestWorld runs every durable call twice, so a repeated effect fails a case.
import { execFile } from "node:child_process";
import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { initClass } from "#cli/init.ts";
import { SHELL_ENV } from "#test/support/oaas-dev.ts";

import { writeRecipes } from "./recipe-files.ts";

const ROOT = join(import.meta.dirname, "..", "..");

const CLASSES = "Order Stock Wallet Quota Name User Draft Member Bonus Subscription".split(" ");
const HEAD = `import assert from "node:assert/strict";
  import { TestWorld } from "oaas";
  import { provider } from "./payments.ts";
  ${CLASSES.map((name) => `import ${name} from "./${name.toLowerCase()}.ts";`).join("\n")}
  const classes = { ${CLASSES.map((name) => `"shop.${name}": ${name}`).join(", ")} };
  const world = new TestWorld(classes, { durableCalls: "Hold" });
  const at = (name, id) => world.object("shop." + name, id);
  const DAY = 86_400_000;`;

let folder: string;

function run(...args: readonly string[]): Promise<string> {
  return promisify(execFile)(process.execPath, args, { cwd: folder, env: SHELL_ENV }).then(
    ({ stdout }) => stdout,
    (cause: { stdout: string; stderr: string }) => `failed: ${cause.stdout}${cause.stderr}`,
  );
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "recipes-"));
  await initClass(folder, "shop.Cart");
  await mkdir(join(folder, "node_modules"));
  await symlink(ROOT, join(folder, "node_modules/oaas"));
  await writeRecipes(folder);
});

afterAll(() => rm(folder, { recursive: true }));

it.each([
  [
    "a saga",
    `const order = (id) => at("Order", id).invoke("place", { sku: "tea", payer: "anna", cents: 70 });
    await order("1");
    await assert.rejects(order("2"), /the payment failed/);
    console.log(await at("Stock", "tea").get("left"), await at("Wallet", "anna").get("cents"));`,
    "4 30",
  ],
  [
    "a rate limit",
    `const admitted = async (id) => {
      const tries = Array.from({ length: 20 }, () => at("Quota", id).invoke("tryTake"));
      return (await Promise.all(tries)).filter(Boolean).length;
    };
    const first = await admitted("anna");
    await world.pass(3_000);
    console.log(first, await admitted("anna"), await admitted("ben"));`,
    "10 3 10",
  ],
  [
    "a unique name",
    `const rename = (id, name) => at("User", id).invoke("rename", name).then(() => "ok", () => "taken");
    const race = (await Promise.all([rename("1", "Anna"), rename("2", "ANNA")])).sort();
    const winner = await at("Name", "anna").get("owner");
    await rename(winner, "ann");
    console.log(...race, await rename("3", "anna"), await rename(winner, "anna"));`,
    "ok taken ok taken",
  ],
  [
    "debouncing",
    `for (const text of ["a", "ab", "abc"]) {
      await at("Draft", "1").invoke("edit", text);
      await world.pass(4_000);
    }
    await world.pass(60_000);
    console.log(...Object.values(await at("Draft", "1").get("published")));`,
    "abc 1",
  ],
  [
    "a job over all objects",
    `const ids = Array.from({ length: 1_050 }, (_, id) => String(id));
    for (const id of ids) await at("Member", id).set("country", id % 2 ? "fi" : "se");
    await at("Bonus", "spring").invoke("give", {});
    await world.pass(60_000);
    console.log(...new Set(await Promise.all(ids.map((id) => at("Member", id).get("points")))));`,
    "10",
  ],
  [
    "a subscription",
    `const anna = at("Subscription", "anna");
    const after = async (days) => (await world.pass(days * DAY), provider.keys.size);
    provider.state = "losing answers";
    await anna.invoke("start");
    await world.pass(60_000);
    provider.state = "up";
    const charges = [await after(65)];
    await anna.invoke("cancel");
    await anna.invoke("start");
    charges.push(await after(1));
    await anna.invoke("cancel");
    charges.push(await after(90));
    provider.state = "declining";
    await anna.invoke("start");
    console.log(...charges, await after(90), await anna.get("state"));`,
    "3 3 3 3 declined",
  ],
])(
  "%s",
  async (_name, steps, want) => {
    await writeFile(join(folder, "recipe.test.ts"), `${HEAD}\nconsole.log("printed:");\n${steps}`);
    const said = await run(join(ROOT, "bin/oaas.mjs"), "test", "recipe.test.ts");
    expect(said.replaceAll(/^# /gm, "")).toContain(`printed:\n${want}\n`);
  },
  120_000,
);
