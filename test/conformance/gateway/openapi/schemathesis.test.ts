// Schemathesis against both OpenAPI documents, on the gateway, odgm and runners of `oaas dev`.
import { execFile } from "node:child_process";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { link, makeFolder, ROOT, writeFiles } from "#test/integration/cli/project-folder.ts";
import { freePort } from "#test/support/free-ports.ts";
import { OaasDev } from "#test/support/oaas-dev.ts";
import { pythonPackages, pythonProgram } from "#test/support/services/python.ts";
import { waitUntil } from "#test/support/wait.ts";
import type { ApiDocument } from "#workloads/core/net/openapi/index.ts";

import { CART, seedShop, SHOP_FILES, type Targets } from "./shop.ts";

const PACKAGE = "/api/namespaces/default/packages/shop/openapi.json";
const RUN_MS = 400_000;

let folder: string;
let packages: string;
let url: string;
let dev: OaasDev;
let targets: Targets;

beforeAll(async () => {
  packages = await pythonPackages(join(import.meta.dirname, "requirements.txt"));
  folder = await makeFolder();
  await link(folder, ".bin/oaas", join(import.meta.dirname, "../../../../bin/oaas.mjs"));
  await link(folder, "oaas", ROOT);
  await link(folder, "zod", join(ROOT, "node_modules/zod"));
  await writeFiles(folder, SHOP_FILES);
  const port = await freePort();
  url = `http://127.0.0.1:${port}`;
  dev = new OaasDev(folder, port);
  await dev.prints("is live");
  await dev.prints("is live");
  targets = await seedShop(url);
}, RUN_MS);

afterAll(async () => {
  await dev.stop();
  await rm(folder, { recursive: true });
});

async function documentAt(path: string): Promise<ApiDocument> {
  return (await (await fetch(url + path)).json()) as ApiDocument;
}

/** Throws the report if a check fails. Returns the ids of the operations that had a success. */
async function schemathesis(path: string, ...flags: readonly string[]): Promise<Set<string>> {
  const cwd = await mkdtemp(join(folder, ".run-"));
  const env = {
    ...process.env,
    NO_PROXY: "127.0.0.1",
    PYTHONPATH: packages,
    PYTHONHASHSEED: "0",
    PYTHONDONTWRITEBYTECODE: "1",
    SCHEMATHESIS_HOOKS: join(import.meta.dirname, "hooks.py"),
    OPENAPI_TARGETS: JSON.stringify(targets),
  };
  const config = ["--config-file", join(import.meta.dirname, "schemathesis.toml")];
  const args = ["-m", "schemathesis.cli", ...config, "run", url + path, "--url", url, ...flags];
  const python = await pythonProgram();
  await new Promise<void>((resolve, reject) => {
    execFile(python, args, { cwd, env, timeout: RUN_MS }, (failure, stdout, stderr) => {
      if (failure === null) resolve();
      else reject(new Error(stdout + stderr, { cause: failure }));
    });
  });
  return new Set((await readFile(join(cwd, "answers.txt"), "utf8")).match(/^\S+(?= 2)/gm));
}

it(
  "passes with both documents, whose operations reach real classes",
  async () => {
    const [succeeded, methods] = await Promise.all([
      schemathesis("/api/openapi.json"),
      schemathesis(PACKAGE, "--include-tag", "Cart"),
    ]);
    expect(methods).toEqual(
      new Set(["Cart.add", "Cart.ping", "Cart.plant", "Cart.price", "Cart.total"]),
    );
    const ids = Object.values((await documentAt("/api/openapi.json")).paths)
      .flatMap((verbs) => Object.values(verbs).map(({ operationId }) => operationId))
      .filter((id) => !/In(Namespace|Partition)/.test(id));
    expect(ids.filter((id) => !succeeded.has(id))).toEqual([
      // A class of `oaas dev` has no default function.
      "invokeObjectDefault",
      "invokeClassDefault",
      // The stored call without an object is running, and only a durable one can be cancelled then.
      "cancelClassCall",
      // A workflow needs an object.
      "interruptClassCall",
      // Schemathesis skips the path from which it has loaded the document.
      "getGatewayDocument",
    ]);
  },
  RUN_MS,
);

it(
  "has the inputs of the code that was saved last",
  async () => {
    const { schemas } = (await documentAt(PACKAGE)).components;
    expect(schemas["Cart.add"]).toHaveProperty("properties.sku.enum", ["tea", "milk"]);
    expect(schemas["Cart.plant"]).toHaveProperty("properties.parts.items", {
      $ref: "#/components/schemas/Cart.plant",
    });
    await writeFiles(folder, { "cart.ts": CART.replace("milk", "cocoa") });
    await waitUntil(async () => JSON.stringify(await documentAt(PACKAGE)).includes("cocoa"), {
      what: "the new schema",
      deadlineMs: 60_000,
    });
  },
  RUN_MS,
);
