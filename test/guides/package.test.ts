// Tests the platform's npm package as a user without a clone gets it: the packed file, in a
// project whose compiler also checks our declarations, and as each package manager installs it.

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { cp, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { readBlocks, stepsOf } from "#hack/operator/guide.ts";
import { freePort } from "#test/support/free-ports.ts";
import { installPackage } from "#test/support/installed-package.ts";
import { providePackageManagers } from "#test/support/package-managers.ts";
import { waitUntil } from "#test/support/wait.ts";

const run = promisify(execFile);
const ROOT = join(import.meta.dirname, "..", "..");
const NODE_FOLDER = dirname(process.execPath);
const ENV = { ...process.env, PATH: [NODE_FOLDER, process.env["PATH"]].join(delimiter) };

let folder: string;
let packed: string;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "oaas-package-"));
  await mkdir(join(folder, "files"));
  await writeFile(join(folder, "files/notes.txt"), "mine");
  packed = await installPackage(folder, "oaas-operator");
  // The compiler checks the declarations of this entry with the operator's files.
  await writeFile(join(folder, "functions.ts"), 'export * from "oaas-operator/functions";\n');
  // An operator that was written for release 0.2.0 must keep working.
  const released = join(ROOT, "test/guides/testdata/released-operator");
  for (const name of await readdir(released)) {
    await cp(join(released, name), join(folder, name.replace(/\.txt$/, "")));
  }
});

afterAll(async () => {
  await rm(folder, { recursive: true });
});

/** Runs Node and returns its output. Throws with the output unless the exit code is 0. */
async function node(...args: readonly string[]): Promise<string> {
  const { stdout } = await run(process.execPath, args, { cwd: folder, env: ENV }).catch(withOutput);
  return stdout;
}

function withOutput(cause: Error & { readonly stdout?: string }): never {
  throw new Error(`${cause.message}\n${cause.stdout ?? ""}`);
}

describe("the package", () => {
  it("is built without removing or overwriting the user's files", async () => {
    const script = join(ROOT, "hack/package/main.ts");
    await expect(node(script, "--files", "files")).rejects.toThrow("files is not empty");
    expect(await readFile(join(folder, "files/notes.txt"), "utf8")).toBe("mine");
  });

  it("declares the oldest Node that the guide allows", async () => {
    const manifest = await readFile(
      join(folder, "node_modules/oaas-operator/package.json"),
      "utf8",
    );
    expect(JSON.parse(manifest)).toMatchObject({ engines: { node: ">=20" } });
  });

  it("has no TypeScript but declarations, which check without skipLibCheck", async () => {
    const { stdout } = await run("find", [
      join(folder, "node_modules/oaas-operator"),
      "-name",
      "*.ts",
    ]);
    const sources = stdout.split("\n").filter((path) => path !== "" && !path.endsWith(".d.ts"));
    expect(sources).toEqual([]);
    expect(await node(join(ROOT, "node_modules/typescript/bin/tsc"))).toBe("");
  });

  it("runs a released operator's unit test, and one seed of its simulation", async () => {
    const told = await node("--test", "controller.test.ts");
    expect(told).toMatch(/^ℹ pass [1-9]/m);
    expect(told).toMatch(/^ℹ fail 0$/m);
    const simulation = await node("--test", "--test-name-pattern=seed 1$", "simulation.test.ts");
    expect(simulation).toMatch(/^ℹ pass 1$/m);
  });

  it("compiles a kind of somebody else", async () => {
    const bin = join(folder, "node_modules/oaas-operator/bin/oaas-operator-crd.mjs");
    expect(await node(bin, "--types", "page.ts", "--out", "crds")).toContain("wrote crds");
    const crd = await readFile(join(folder, "crds/pages.example.com.yaml"), "utf8");
    // Check one tag each from the package's types, the page's own integer alias, and the kind.
    expect(crd).toContain("maxLength: 10000");
    expect(crd).toContain("format: int32");
    expect(crd).toContain("jsonPath: .status.words");
  });

  it("serves a function that imports oaas/functions", async () => {
    // The program is its own client, and ends through its shutdown handler.
    const program = `
      import { ObjectClient, ObjectError, runFunctions } from "oaas-operator/functions";
      const env = { HTTP_HOST: "127.0.0.1", HTTP_PORT: "${await freePort()}" };
      await runFunctions("hello", { env, args: [] }, () => ({}));
      const client = new ObjectClient({ address: env.HTTP_HOST + ":" + env.HTTP_PORT });
      const error = await client.get({ class: "a.B", partition: 0, object: "c" }).catch((e) => e);
      console.log("answered", error instanceof ObjectError && error.code);
      client.close();
      process.kill(process.pid, "SIGTERM");`;
    await writeFile(join(folder, "function.mjs"), program);
    const printed = await node("function.mjs");
    // FAILED is the server's answer that it has no data service; a dead port gives UNAVAILABLE.
    expect(printed).toContain("answered FAILED");
  });

  it("offers the class surface of @dot-i/k8s-operator", async () => {
    const names = await node(
      ...["--input-type=module", "-e"],
      'import * as compat from "oaas-operator/compat"; console.log(Object.keys(compat).join());',
    );
    expect(names.split(",")).toEqual(expect.arrayContaining(["ResourceEventType"]));
  });
});

describe("the guide's commands", () => {
  /** Not below `folder`, whose node_modules would supply what a manager has left out. */
  let home: string;
  let env: NodeJS.ProcessEnv;

  beforeAll(async () => {
    home = await mkdtemp(join(tmpdir(), "oaas-managers-"));
    env = await providePackageManagers(join(home, "commands"));
  });

  afterAll(() => rm(home, { recursive: true }));

  async function shell(cwd: string, text: string): Promise<string> {
    return (await run("bash", ["--norc", "-euc", text], { cwd, env }).catch(withOutput)).stdout;
  }

  it.each(["npm", "pnpm", "Yarn", "Bun"])("install with %s, and serve a call", async (manager) => {
    const guide = await readFile(join(ROOT, "docs/guides/first-class.md"), "utf8");
    const row = guide.split("\n").find((line) => line.startsWith(`| ${manager} `)) ?? "";
    const [, install = "", , oaas = ""] = row.split("`");
    const port = await freePort();
    const adapted = guide.replaceAll("npx --no oaas", oaas).replaceAll(":8080", `:${port}`);
    const steps = stepsOf(readBlocks(adapted)).map(({ block }) => block.text.trim());
    const [, init = "", serve = "", call = ""] = steps;
    const cwd = join(home, manager, "shop");
    await mkdir(cwd, { recursive: true });
    await shell(cwd, install.replace("FILE", packed));
    expect(await shell(cwd, init)).toContain(`serve it here: ${serve}`);

    const dev = spawn(`${serve} --port ${port} 2>&1`, { cwd, env, shell: true, detached: true });
    const closed = once(dev, "close");
    let output = "";
    dev.stdout.on("data", (chunk: Buffer) => (output += chunk.toString()));
    try {
      const isSettled = (): boolean => /is live|error/i.test(output) || dev.exitCode !== null;
      await waitUntil(isSettled, { what: "the class to load", deadlineMs: 120_000 });
      expect(output).toContain("shop.Cart is live");
      expect(await shell(cwd, call)).toBe("1");
    } finally {
      // Ctrl-C reaches the whole process group too.
      if (dev.pid !== undefined && dev.exitCode === null) process.kill(-dev.pid, "SIGINT");
      await closed;
    }
    expect(await shell(cwd, `${oaas} deploy --print`)).toContain("kind: OPackage");
  });

  it("name the remedy under Yarn's Plug'n'Play", async () => {
    const cwd = join(home, "plug-n-play");
    await mkdir(cwd);
    await shell(cwd, `yarn init && yarn add oaas@file:${packed}`);
    await expect(shell(cwd, "yarn oaas init cart")).rejects.toThrow("nodeLinker node-modules");
  });

  it("never let npx fetch a package that has the name of our command", async () => {
    const args = ["-rnIE", "--exclude-dir=node_modules", "--exclude-dir=.?*", "npx +oaas"];
    await expect(run("grep", args, { cwd: ROOT })).rejects.toMatchObject({ code: 1 });
  });
});
