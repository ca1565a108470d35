// `npm run plan -- -f FILE`: shows the changes that our controllers would make for these objects,
// without writing. Reads the cluster of a kubeconfig by GET and LIST; with --offline it reads a
// snapshot or nothing.

import { readFile } from "node:fs/promises";
import { buffer } from "node:stream/consumers";

import { Command } from "commander";
import { parseAllDocuments } from "yaml";

import { systemClock, systemRng, systemTimers } from "#controllers/runtime/index.ts";
import type { KubeObject } from "#controllers/runtime/index.ts";
import { Client, createJsonLogger } from "#controllers/runtime/index.ts";
import { openCredentials } from "#controllers/runtime/client/credentials.ts";
import { RestClient } from "#controllers/runtime/client/rest-client.ts";
import { UndiciTransport } from "#controllers/runtime/client/undici-transport.ts";
import { createMetrics } from "#controllers/runtime/base/metrics.ts";
import { concernOf } from "#controllers/runtime/plan/concern.ts";
import type { LiveState } from "#controllers/runtime/plan/live-state.ts";
import {
  clusterState,
  readOnlyTransport,
  snapshotState,
} from "#controllers/runtime/plan/live-state.ts";
import { planChanges } from "#controllers/runtime/plan/plan.ts";
import { printPlan } from "#controllers/runtime/plan/print.ts";

import { allControllers } from "./controllers.ts";
import { readSettings } from "./settings.ts";

interface Flags {
  readonly filename: readonly string[];
  readonly namespace: string;
  readonly kubeconfig?: string;
  readonly context?: string;
  readonly offline?: boolean | string;
  readonly output: string;
  readonly odgmImage?: string;
  readonly ostImage?: string;
}

const REFUSED = 3;
const SITES_NOTE =
  "Other clusters and data pods were not asked. Changes in other clusters are not shown, nor are " +
  "the ClassRuntimes of sites that have yet to join.";

function command(): Command {
  return new Command("npm run plan --")
    .description(
      "Prints the changes that the controllers would make for these objects. Nothing is\n" +
        "written: only GET and LIST are sent. Exit code 0, or 3 if an object would be refused.",
    )
    .requiredOption("-f, --filename <file...>", "YAML or JSON; - is standard input")
    .option("-n, --namespace <name>", "namespace of objects without one", "default")
    .option("--kubeconfig <file>", "kubeconfig of the cluster", process.env["KUBECONFIG"])
    .option("--context <name>", "context in the kubeconfig")
    .option(
      "--offline [file]",
      "contact no cluster; read existing objects from a file, or assume none",
    )
    .option("-o, --output <text|json>", "output format", "text")
    .option("--odgm-image <image>", "image of data pods; that of the running operator by default")
    .option("--ost-image <image>", "image of targets; that of the running operator by default");
}

/** Reads the documents of YAML or JSON files, and flattens lists. Errors name the file and line. */
async function readObjects(files: readonly string[]): Promise<readonly KubeObject[]> {
  const objects: KubeObject[] = [];
  for (const file of files) {
    const text = (await (file === "-" ? buffer(process.stdin) : readFile(file))).toString("utf8");
    for (const document of parseAllDocuments(text)) {
      const [error] = document.errors;
      if (error !== undefined) throw new Error(`${file}: ${error.message}`);
      objects.push(...unfold(document.toJS(), file));
    }
  }
  return objects;
}

function unfold(value: unknown, file: string): readonly KubeObject[] {
  if (value === null || value === undefined) return [];
  const { apiVersion, kind, metadata, items } = value as Partial<KubeObject> & {
    readonly items?: readonly unknown[];
  };
  if (Array.isArray(items)) return items.flatMap((item) => unfold(item, file));
  if (typeof apiVersion !== "string" || typeof kind !== "string" || metadata?.name === undefined) {
    throw new Error(`${file}: a document without apiVersion, kind or metadata.name`);
  }
  return [value as KubeObject];
}

/** Sets the namespace of an object that has none, unless its kind is cluster-scoped. */
function placed(
  object: KubeObject,
  namespace: string,
  clusterScoped: ReadonlySet<string>,
): KubeObject {
  if (object.metadata.namespace !== undefined || clusterScoped.has(object.kind)) return object;
  return { ...object, metadata: { ...object.metadata, namespace } };
}

async function openLive(
  flags: Flags,
): Promise<{ readonly live: LiveState; readonly close: () => Promise<void> }> {
  const { offline, kubeconfig, context } = flags;
  if (offline !== undefined && offline !== false) {
    const objects = typeof offline === "string" ? await readObjects([offline]) : [];
    return { live: snapshotState(objects), close: () => Promise.resolve() };
  }
  if (kubeconfig === undefined || kubeconfig === "") {
    throw new Error("--kubeconfig (or KUBECONFIG), or --offline");
  }
  const credentials = openCredentials(
    { kind: "kubeconfig", path: kubeconfig, ...(context === undefined ? {} : { context }) },
    () => systemClock.monotonicMs(),
  );
  const transport = readOnlyTransport(new UndiciTransport({ credentials, userAgent: "plan" }));
  const rest = new RestClient({
    transport,
    world: { clock: systemClock, timers: systemTimers, rng: systemRng },
    logger,
    metrics: createMetrics(),
  });
  return { live: clusterState(new Client(rest)), close: () => transport.close() };
}

const logger = createJsonLogger("plan", "error");

const CLUSTER_SCOPED = [
  "Environment",
  "Issuer",
  "Namespace",
  "Node",
  "OstTarget",
  "PersistentVolume",
  "S3Store",
];

async function main(args: readonly string[]): Promise<number> {
  const program = command();
  program.parse([...args], { from: "user" });
  const flags = program.opts<Flags>();
  if (flags.output !== "text" && flags.output !== "json") program.error("-o is text or json");
  const { live, close } = await openLive(flags);
  try {
    const settings = await readSettings(live, flags);
    const given = await readObjects(flags.filename);
    const scoped = new Set(CLUSTER_SCOPED);
    const planned = await planChanges({
      controllers: allControllers(settings),
      objects: given.map((object) => placed(object, flags.namespace, scoped)),
      live,
      now: new Date(),
      logger,
    });
    const notes = settings.sites === true ? [...planned.notes, SITES_NOTE] : planned.notes;
    const plan = { ...planned, notes };
    process.stdout.write(
      flags.output === "json" ? `${JSON.stringify(plan, null, 2)}\n` : printPlan(plan),
    );
    return concernOf(plan).plan.refusals.length > 0 ? REFUSED : 0;
  } finally {
    await close();
  }
}

try {
  process.exitCode = await main(process.argv.slice(2));
} catch (cause) {
  process.stderr.write(`error: ${cause instanceof Error ? cause.message : String(cause)}\n`);
  process.exitCode = 1;
}
