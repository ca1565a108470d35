// The package oaas-client as npm installs it for a page, beside a server that has the full package.
import { execFile } from "node:child_process";
import { glob, mkdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";
import { build } from "esbuild";

import { link, makeFolder, ROOT, writeFiles } from "#test/integration/cli/project-folder.ts";
import { installPackage } from "#test/support/installed-package.ts";
import { SHELL_ENV } from "#test/support/oaas-dev.ts";

jest.setTimeout(240_000);

/** The code that a page may get: the client's own, the codec of values, and shared constants. */
const FOR_PAGES = [
  /^workloads\/sdk\/(client\/|react\/|ai\/client\/|ai\/protocol\.)/,
  /^workloads\/sdk\/classes\/(state\/(values|revive|built-ins)|api\/upload)\./,
  /^api\/(base|workload)\//,
  /^(package\.json|README\.md|LICENSE)$/,
];

const ROOM = `import { method, Table } from "oaas";
import { ChatObject } from "oaas/ai";
export default class Room extends ChatObject {
  lines = new Table<string>();
  protected respond() { return new ReadableStream(); }
  @method() post(text: string) { return this.lines.push(text); }
  @method({ readonly: true }) count() { return this.lines.size(); }
  @method() erase(line: number) { return line; }
}
`;

const PAGE = `import type { Remote } from "oaas-client";
import { useObjectChat } from "oaas-client/ai";
import { useWatch } from "oaas-client/react";
import type Room from "../server/room.ts";
export async function use(room: Remote<Room>) {
  const key: string = await room.post("hi");
  const line: number = await room.erase(1);
  const count: number | undefined = useWatch(room, "count").data;
  // @ts-expect-error The argument is a text.
  await room.post(1);
  // @ts-expect-error It is inherited from OaaSObject.
  await room.destroy();
  // @ts-expect-error So is this one.
  await room.step();
  // @ts-expect-error The method needs its argument.
  useWatch(room, "post");
  return [key, line, count, useObjectChat(room).messages];
}
`;

let folder: string;
let web: string;
/** The packages that npm has installed for the page. */
let installed: readonly string[];

async function run(program: string, ...args: readonly string[]): Promise<string> {
  const ran = promisify(execFile)(program, args, { cwd: web, env: SHELL_ENV });
  const { stdout } = await ran.catch((cause: Error & { readonly stdout?: string }) => {
    throw new Error(`${cause.message}\n${cause.stdout ?? ""}`);
  });
  return stdout.trim();
}

function checkTypes(file: string, ...flags: readonly string[]): Promise<string> {
  const options = ["--strict", "--noEmit", "--module", "nodenext", "--allowImportingTsExtensions"];
  const compiler = join(ROOT, "node_modules/typescript/bin/tsc");
  return run(process.execPath, compiler, ...options, "--target", "es2023", ...flags, file);
}

beforeAll(async () => {
  folder = await makeFolder();
  web = join(folder, "web");
  const manifest = JSON.stringify({ type: "module" });
  await writeFiles(web, { "package.json": manifest, "page.ts": PAGE });
  await writeFiles(folder, { "server/package.json": manifest, "server/room.ts": ROOM });
  const builder = join(ROOT, "hack/package/main.ts");
  const packed = await run(process.execPath, builder, "--client", "--out", folder);
  await run("npm", "install", "--no-audit", "--no-fund", packed);
  const lock = JSON.parse(await readFile(join(web, "package-lock.json"), "utf8"));
  installed = Object.keys(lock.packages).filter((path) => path !== "");
  await mkdir(join(folder, "node_modules"));
  for (const name of ["ai", "@ai-sdk/react", "react"]) {
    await link(folder, name, join(ROOT, "node_modules", name));
  }
});

afterAll(() => rm(folder, { recursive: true }));

it("brings one other package, and none of the server's code", async () => {
  expect(installed).toEqual(["node_modules/eventsource-parser", "node_modules/oaas-client"]);
  const cwd = join(web, "node_modules/oaas-client");
  const files = await Array.fromAsync(glob("**/*.*", { cwd }));
  expect(files).toContain("workloads/sdk/client/index.js");
  expect(files.filter((file) => !FOR_PAGES.some((allowed) => allowed.test(file)))).toEqual([]);
});

it.each([
  ["oaas-client", []],
  ["oaas-client/react", ["react"]],
  ["oaas-client/ai", ["@ai-sdk/react", "ai", "react"]],
])("%s runs in Node, and in a browser needs only %j", async (entry, peers) => {
  await run(process.execPath, "--input-type=module", "--eval", `import "${entry}";`);
  const { metafile } = await build({
    stdin: { contents: `export * from "${entry}";`, resolveDir: web },
    external: peers,
    bundle: true,
    write: false,
    metafile: true,
    format: "esm",
    platform: "browser",
  });
  const isOurs = (path: string): boolean =>
    /<stdin>|\/oaas-client\/|\/eventsource-parser\//.test(path);
  expect(Object.keys(metafile.inputs).filter((path) => !isOurs(path))).toEqual([]);
});

it("has declarations that need neither Node's types nor the server's", async () => {
  const text = 'export * from "oaas-client";\nexport * from "oaas-client/react";\n';
  await writeFiles(web, { "alone.ts": text });
  expect(await checkTypes("alone.ts")).toBe("");
});

it("types the proxy of a class that is imported from a project with the full package", async () => {
  await installPackage(join(folder, "server"), "oaas");
  expect(await checkTypes("page.ts", "--skipLibCheck")).toBe("");
});
