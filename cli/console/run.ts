// `oaas console`: chooses between the cluster and `oaas dev` as `oaas invoke` does, and serves.
import { isNamespace } from "#api/workload/oaas/classes/class-address.ts";

import { chosenToken } from "../calls/credential.ts";
import type { TargetOptions } from "../calls/target.ts";
import { chosenDev, refuseDevCaller, warnOfPlaintext } from "../calls/target.ts";
import type { ProgramOf } from "../command.ts";
import { Problem } from "../problem.ts";
import { openProject } from "../project.ts";
import { loadApplication } from "./application.ts";
import { devBackend } from "./dev-backend.ts";
import { startConsole, type Backend } from "./server.ts";

/** The options of the command. */
export interface ConsoleOptions extends TargetOptions {
  readonly port?: number;
}

/** Starts the console, which runs until the process ends. Returns the line to print. */
export async function runConsole(options: ConsoleOptions, programOf: ProgramOf): Promise<string> {
  await checkOptions(options);
  const backend = await backendOf(process.cwd(), options);
  const { url } = await startConsole(backend, options.port ?? 0, () => loadApplication(programOf));
  const { mode, name, namespace } = backend.info;
  const scope = namespace === undefined ? "all namespaces" : `namespace ${namespace}`;
  const subject = mode === "dev" ? `package ${name} in oaas dev` : `context "${name}", ${scope}`;
  return `console of ${subject}: ${url}`;
}

async function checkOptions(options: ConsoleOptions): Promise<void> {
  const { namespace, gateway } = options;
  if (namespace !== undefined && !isNamespace(namespace)) {
    const advice = "use lower-case letters, digits and hyphens";
    throw new Problem(`--namespace: "${namespace}" is not the name of a namespace`, advice);
  }
  const token = await chosenToken(options);
  if (gateway === undefined) return;
  if (!/^https?:$/.test(URL.parse(gateway)?.protocol ?? "")) {
    throw new Problem(`--gateway: "${gateway}" is not a URL`, "begin it with http:// or https://");
  }
  warnOfPlaintext(gateway, token);
}

async function backendOf(folder: string, options: ConsoleOptions): Promise<Backend> {
  const dev = options.gateway === undefined ? await chosenDev(folder, options) : undefined;
  if (dev !== undefined) return devBackend(await openProject(folder), dev, options);
  refuseDevCaller(options);
  const { clusterBackend } = await import("./cluster-backend.ts");
  return await clusterBackend(options);
}
