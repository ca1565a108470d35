// docs/guides/first-class.md and projects.md as their reader follows them, from an empty folder to
// calls that survive edits; and what `oaas dev` does with files that are broken. The step with a
// cluster is in test/e2e/oaas.test.ts.
import { execFile } from "node:child_process";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { filesOf, readBlocks, sectionOf, stepsOf } from "#hack/operator/guide.ts";
import { freePort } from "#test/support/free-ports.ts";
import { installPackage } from "#test/support/installed-package.ts";
import { OaasDev, SHELL_ENV } from "#test/support/oaas-dev.ts";
import { waitUntil } from "#test/support/wait.ts";

import { writeRecipes } from "./recipe-files.ts";

const run = promisify(execFile);
const ROOT = join(import.meta.dirname, "..", "..");
const LIVE = "is live";

let folder: string;
let port: number;
let guide: string;
let dev: OaasDev | undefined;

beforeAll(async () => {
  folder = join(await mkdtemp(join(tmpdir(), "first-class-")), "shop");
  await mkdir(folder);
  await installPackage(folder, "oaas");
  port = await freePort();
  const tutorial = await readFile(join(ROOT, "docs/guides/first-class.md"), "utf8");
  const projects = await readFile(join(ROOT, "docs/guides/projects.md"), "utf8");
  const pages = [tutorial, sectionOf(projects, "Settings"), sectionOf(projects, "Who may call")];
  guide = pages.join("\n").replaceAll("localhost:8080", `localhost:${port}`);
});

afterAll(async () => {
  await dev?.stop();
  await rm(join(folder, ".."), { recursive: true });
});

async function shell(text: string): Promise<string> {
  const { stdout } = await run("bash", ["--norc", "-euc", text], { cwd: folder, env: SHELL_ENV });
  return stdout.trim();
}

async function call(method: string, payload: unknown): Promise<string> {
  const url = `http://localhost:${port}/api/class/shop.Cart/objects/anna/invokes/${method}`;
  const answer = await fetch(url, { method: "POST", body: JSON.stringify(payload) });
  return await answer.text();
}

it("the guide's commands do what it says", async () => {
  const steps = stepsOf(readBlocks(guide)).filter(
    ({ block }) => block.info !== "setup" && block.info !== "cluster",
  );
  expect(steps.map(({ block }) => block.info)).toContain("background");
  for (const { block, prints } of steps) {
    if (block.info === "background") {
      dev = new OaasDev(folder, port);
      await dev.prints(LIVE);
      continue;
    }
    const said = await shell(block.text);
    if (block.info === "edit") await dev?.prints(LIVE);
    if (prints !== undefined) expect(said).toBe(prints.trim());
  }
}, 300_000);

it("a new class is the one in the guide, and its types check", async () => {
  const written = await readFile(join(folder, "cart.ts"), "utf8");
  expect(written.replace("count = 10", "count = 1")).toBe(
    filesOf(readBlocks(guide)).get("cart.ts"),
  );
  expect(await readFile(join(folder, "oaas-rules.yaml"), "utf8")).toContain(
    filesOf(readBlocks(guide)).get("oaas-rules.yaml"),
  );
  expect(await readFile(join(folder, "oaas.yaml"), "utf8")).toContain(
    filesOf(readBlocks(guide)).get("oaas.yaml"),
  );
  expect(await shell(`node ${join(ROOT, "node_modules/typescript/bin/tsc")} -p .`)).toBe("");
}, 120_000);

it("the types of the recipes check", async () => {
  const recipes = join(folder, "recipes");
  await mkdir(recipes);
  await writeRecipes(recipes);
  const settings = { extends: "../tsconfig.json", include: ["*.ts"] };
  await writeFile(join(recipes, "tsconfig.json"), JSON.stringify(settings));
  expect(await shell(`node ${join(ROOT, "node_modules/typescript/bin/tsc")} -p recipes`)).toBe("");
  await rm(recipes, { recursive: true });
}, 120_000);

it("the examples of the REST reference print what it says", async () => {
  const text = await readFile(join(ROOT, "docs/rest.md"), "utf8");
  const steps = stepsOf(readBlocks(text.replaceAll("localhost:8080", `localhost:${port}`)));
  expect(steps).not.toHaveLength(0);
  // One shell runs all blocks, because the later ones use a variable of the first.
  const said = await shell(steps.map(({ block }) => block.text).join("echo; echo ---\n"));
  expect(said.split("---").map((part) => part.trim())).toEqual(
    steps.map(({ prints }) => prints?.trim()),
  );
});

describe("oaas dev", () => {
  const edit = async (from: string, to: string): Promise<void> => {
    const path = join(folder, "cart.ts");
    const text = await readFile(path, "utf8");
    expect(text).toContain(from);
    await writeFile(path, text.replace(from, to));
  };

  it("serves the console's web application from the package", async () => {
    const url = await waitUntil(() => /^console: (\S+)\n/m.exec(dev?.output ?? "")?.[1], {
      what: "the address of the console",
      deadlineMs: 30_000,
    });
    const [, script = ""] =
      /<script[^>]* src="([^"]+)"/.exec(await (await fetch(url)).text()) ?? [];
    const { headers } = await fetch(new URL(script, url), { method: "HEAD" });
    expect(headers.get("content-type")).toContain("text/javascript");
  });

  it("prints place and fault of a broken save, and the last version serves on", async () => {
    await edit("items: Record", "items Record");
    await dev?.prints('cart.ts:4:8: Expected ";" but found "Record"');
    expect(await call("add", { sku: "tea" })).toBe("21");
    await edit("items Record", "items: Record");
    await dev?.prints(LIVE);
  }, 120_000);

  it("replaces a version that loops without end", async () => {
    await edit("return this.items;", "for (;;);");
    await dev?.prints(LIVE);
    const stuck = call("list", null).catch(String);
    await edit("for (;;);", "return { ...this.items, loop: 0 };");
    await dev?.prints(LIVE);
    expect(await call("list", null)).toBe('{"tea":21,"loop":0}');
    await stuck;
  }, 120_000);

  it("serves a second class, which calls the first, until its file is removed", async () => {
    await writeFile(
      join(folder, "greeter.ts"),
      `import { method, OaaSObject } from "oaas";
export default class Greeter extends OaaSObject {
  greeted = 0;
  @method() async greet(id: string) {
    this.greeted += 1;
    return { greeted: this.greeted, tea: await this.object("shop.Cart/0/" + id).invoke("list") };
  }
}
`,
    );
    await dev?.prints("shop.Greeter is live");
    const greet = async (): Promise<string> =>
      await shell("npx --no oaas invoke Greeter/one greet '\"anna\"'");
    expect(await greet()).toBe('{"greeted":1,"tea":{"tea":21,"loop":0}}');
    await rm(join(folder, "greeter.ts"));
    await dev?.prints("greeter.ts: removed");
    await expect(greet()).rejects.toThrow("is disabled");
  }, 120_000);

  it("serves a class in src/ with the variables of .env, and warns of a named export", async () => {
    const source = `import { method, OaaSObject } from "oaas";
export default class Sign extends OaaSObject {
  @method() read() { return process.env["SIGN"]; }
}
`;
    await writeFile(join(folder, ".env"), "\uFEFFSIGN=open\r\n");
    await mkdir(join(folder, "src/door"), { recursive: true });
    await writeFile(join(folder, "src/door/sign.ts"), source);
    await dev?.prints("src/door/sign.ts: shop.Sign is live");
    expect(await shell("node_modules/.bin/oaas invoke Sign/one read")).toBe('"open"');
    await writeFile(join(folder, ".env"), "SIGN=closed");
    await dev?.prints("shop.Sign is live");
    expect(await shell("node_modules/.bin/oaas invoke Sign/one read")).toBe('"closed"');
    expect(await shell("node_modules/.bin/oaas deploy --print")).toContain("name: Sign");
    await writeFile(join(folder, "src/door/sign.ts"), source.replace("default ", ""));
    await dev?.prints("warning: src/door/sign.ts is not served");
    await Promise.all(["src", ".env"].map((name) => rm(join(folder, name), { recursive: true })));
  }, 120_000);

  it("keeps the objects when it starts again, lets debuggers in, and refuses to run twice", async () => {
    const second = await run("node_modules/.bin/oaas", ["dev", "--port", String(port)], {
      cwd: folder,
      env: SHELL_ENV,
    }).catch((cause: Error & { readonly stderr?: string }) => cause.stderr);
    expect(second).toContain('end the other "oaas dev" of this project');
    expect(await dev?.stop()).toBe(0);
    const inspectPort = await freePort();
    dev = new OaasDev(folder, port, "--inspect", String(inspectPort));
    await dev.prints(LIVE);
    expect(await call("add", { sku: "tea" })).toBe("31");
    const debuggers = await waitUntil(
      async () => {
        const answer = await fetch(`http://127.0.0.1:${inspectPort}/json/list`).catch(
          () => undefined,
        );
        return (await answer?.json()) as readonly unknown[] | undefined;
      },
      { what: "a debugger to be let in", deadlineMs: 30_000 },
    );
    expect(debuggers).toHaveLength(1);
  }, 120_000);
});

it("oaas deploy names a file whose default export is a plain class", async () => {
  await writeFile(join(folder, "api-client.ts"), "export default class ApiClient {}");
  const deploying = shell("node_modules/.bin/oaas deploy --print");
  await expect(deploying).rejects.toThrow(/^error: api-client\.ts.*@method/m);
  await rm(join(folder, "api-client.ts"));
}, 120_000);

it.each([
  ["invoke Cart/anna nope", "has no function", "@method()"],
  ["object get Cart/missing", "object not found", "oaas object list"],
  ["object get Cart", "names a class", "oaas object get shop.Cart/ID"],
  ["init cart", "cart.ts is there already", "take another name"],
  ["object get Cart", "names a class", "kubectl oaas object get shop.Cart/ID", "kubectl-oaas"],
])("oaas %s says what is wrong and what to do", async (args, fault, advice, program = "oaas") => {
  const failed = await shell(`node_modules/.bin/${program} ${args}`).catch(
    (cause: Error & { readonly stderr?: string }) => cause.stderr,
  );
  expect(failed).toMatch(/^error: /);
  expect(failed).toContain(fault);
  expect(failed).toContain(advice);
});
