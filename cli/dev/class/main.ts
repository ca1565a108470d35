// The process of one version of one class. The author's code runs here and nowhere else, so that a
// loop without end, or a process.exit, ends this version and nothing more. It is started before
// there is a class to serve, so that a save need not wait for it.
import { hash } from "node:crypto";
import { readFile, realpath } from "node:fs/promises";
import { close, open } from "node:inspector";
import { dirname } from "node:path";

import { endProcess } from "#api/node/exit.ts";
import { FUNCTION_ENV } from "#api/workload/oaas/programs/function.ts";
import { parsePrincipal, PRINCIPAL_HEADER } from "#api/workload/oaas/access/principal.ts";
import { faultOf } from "#workloads/runner/check.ts";
import { loadClass, reportOf } from "#workloads/runner/load.ts";
import { serveClass } from "#workloads/runner/serve.ts";
import { classLogger, logUnhandledErrors } from "#workloads/runner/unhandled.ts";
import { frozenCaller } from "#workloads/sdk/caller.ts";
import { extractPackageMetadata } from "#workloads/sdk/classes/index.ts";
import type { Admit } from "#workloads/sdk/index.ts";

import { servedName } from "../../generated-names.ts";
import type { ClassOrder, ClassReport } from "./messages.ts";
import { watchReads } from "./unlisted-reads.ts";

const REVISION_LENGTH = 10;

function tell(report: ClassReport): Promise<void> {
  return new Promise((resolve) => {
    if (process.send === undefined) resolve();
    else process.send(report, () => resolve());
  });
}

/**
 * Trusts the principal header, which only calls of a class with rules have. The port is on
 * loopback, and any local program may choose its caller at the gateway as well.
 */
const admit: Admit = (call) => {
  const header = call.header(PRINCIPAL_HEADER);
  if (header === undefined) return undefined;
  const parsed = parsePrincipal(header);
  if (parsed.kind === "invalid") throw new Error(parsed.problem);
  return { caller: parsed.principal && frozenCaller(parsed.principal) };
};

/** Like the hash of a pod's template, a revision covers the code and its environment. */
async function revisionOf(module: string): Promise<string> {
  const parts = [await readFile(module, "utf8"), process.env];
  return hash("sha256", JSON.stringify(parts)).slice(0, REVISION_LENGTH);
}

async function serve(order: Extract<ClassOrder, { kind: "serve" }>, socket: object): Promise<void> {
  const { module, folder, file, packageName } = order;
  await tell({ kind: "loading" });
  const log = classLogger();
  let lastRead = "";
  try {
    const folders = { project: await realpath(folder), bundle: await realpath(dirname(module)) };
    watchReads(folders, (warning) => {
      lastRead = `\n  ${warning}`;
      log.warn(warning);
    });
    const target = await loadClass(module);
    const { methods, indexes = [], migrations = 0 } = reportOf(target);
    const [described] = extractPackageMetadata(target).classes;
    const name = `${packageName}.${servedName(described?.name ?? target.name, file)}`;
    const revision = await revisionOf(module);
    await tell({ kind: "loaded", name, revision, methods, indexes, migrations });
    const env = { ...process.env, [FUNCTION_ENV.class]: name, [FUNCTION_ENV.revision]: revision };
    const onFirstCall = (): void => void tell({ kind: "called" });
    await serveClass(module, env, { socket, onFirstCall, admit });
  } catch (cause: unknown) {
    await tell({ kind: "refused", problem: faultOf(cause, file, folder) + lastRead });
    endProcess(1);
  }
}

process.setSourceMapsEnabled(true);
logUnhandledErrors();
// The parent process has ended.
process.on("disconnect", () => endProcess(0));
process.on("message", (order: ClassOrder, socket: unknown) => {
  if (order.kind === "serve") void serve(order, socket as object);
  else if (order.port === undefined) close();
  else open(order.port, "127.0.0.1");
});
