// Copies the example shop and starts its supervisor in the background.
import { spawn } from "node:child_process";
import { closeSync, existsSync, openSync } from "node:fs";
import { cp, mkdir, readFile, rename, writeFile } from "node:fs/promises";
import { createServer, type AddressInfo } from "node:net";
import { basename, join } from "node:path";

import { isSeq, parseDocument } from "yaml";

import { assert } from "#api/base/index.ts";

import { pathsOf, ROOT } from "./control.ts";

const DEFAULT_PORT = 8080;
/** Files and folders that are left behind when the example runs in its own folder. */
const LEFTOVERS = ["node_modules", ".oaas", ".env"];
/** An access rule that admits the default caller of `oaas dev`, as which the console calls. */
const CONSOLE_RULE = "caller.namespace == object.namespace";

/** Resolves when the supervisor takes orders. An earlier copy is kept, with its edits and data. */
export async function launchSupervisor(
  name: string,
  wantedPort: number | undefined,
): Promise<void> {
  const { home, project, log } = pathsOf(name);
  const port = await choosePort(wantedPort);
  await mkdir(home, { recursive: true });
  if (!existsSync(project)) await copyShop(project);
  // The log holds the console's token.
  const output = openSync(log, "w", 0o600);
  const args = [join(import.meta.dirname, "supervisor.ts"), name, String(port)];
  const child = spawn(process.execPath, args, {
    stdio: ["ignore", output, output, "ipc"],
    detached: true,
    windowsHide: true,
  });
  closeSync(output);
  await new Promise((resolve, reject) => {
    child.once("message", resolve).once("error", reject);
    child.once("exit", () => reject(new Error(`the embedded platform did not start; see ${log}`)));
  });
  child.disconnect();
  child.unref();
}

async function choosePort(wanted: number | undefined): Promise<number> {
  if (wanted === undefined) return await tryPort(DEFAULT_PORT).catch(() => tryPort(0));
  return await tryPort(wanted).catch((cause: unknown) => {
    throw new Error(`--port ${wanted} cannot be used; name a free port, or leave it out`, {
      cause,
    });
  });
}

function tryPort(port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer().once("error", reject);
    server.listen(port, "127.0.0.1", () => {
      const address = server.address() as AddressInfo;
      server.close(() => resolve(address.port));
    });
  });
}

/** The copy's rules also let the console see objects and calls. */
async function copyShop(project: string): Promise<void> {
  const scratch = `${project}.part`;
  const filter = (path: string): boolean => !LEFTOVERS.includes(basename(path));
  await cp(join(ROOT, "examples", "shop"), scratch, { recursive: true, filter });
  const path = join(scratch, "oaas-rules.yaml");
  const rules = parseDocument(await readFile(path, "utf8"));
  const classes = rules.get("classes");
  assert(isSeq(classes), "the shop has rules for its classes");
  for (const at of classes.items.keys()) {
    for (const right of ["read", "write"]) classes.setIn([at, "allow", right], CONSOLE_RULE);
  }
  await writeFile(path, rules.toString());
  await rename(scratch, project);
}
