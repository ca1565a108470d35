// Puts together the embedded platform and the class files of one project. `oaas dev` and the
// program cli/embedded both serve a project in this way.
import { mkdir } from "node:fs/promises";
import { join } from "node:path";

import { errorReasons, printableLines, type Logger } from "#api/base/index.ts";
import { endProcess } from "#api/node/exit.ts";
import { tuneEngineForCalls } from "#workloads/platform/functions/index.ts";
import type { ShutdownStep } from "#workloads/platform/shutdown/index.ts";
import { startTracing } from "#workloads/platform/tracing/index.ts";

import { renamingWarning } from "../generated-names.ts";
import type { Project } from "../project.ts";
import { Loading } from "./loading.ts";
import { shownLine } from "./output.ts";
import { startPlatform, type Platform } from "./platform.ts";
import { ProjectFiles } from "./project-files.ts";
import { loadRules, RulesWatch } from "./rules-watch.ts";
import { SpareHost } from "./spare-host.ts";

/** Where and how a project is served. */
export interface ServerOptions {
  /** The folder for objects and files. It is created if it does not exist. */
  readonly state: string;
  /** The address at which the gateway and the bucket listen. Default: loopback. */
  readonly host?: string | undefined;
  /** 0 picks a free port. */
  readonly port: number;
  /** The port of the bucket for File keys. Default: a free one. */
  readonly filesPort?: number | undefined;
  /** Names by which the gateway may be called, besides localhost. */
  readonly allowedHosts?: readonly string[] | undefined;
  /** First port for debuggers; each further class has the next one. */
  readonly inspectPort?: number | undefined;
  /** The arguments with which Node runs cli/dev/class/main. */
  readonly classProgram: readonly string[];
  /** Whether a saved file is served again. */
  readonly isReloading: boolean;
  /** The id of a caller who sees the errors of protected classes. */
  readonly developerId?: string;
  /** Is called when `platform.stored()` may have changed. */
  readonly onClasses?: () => void;
  /** While this returns a promise, calls through the gateway wait for it. */
  readonly starting?: () => Promise<void> | undefined;
  readonly log: Logger;
  /** Prints a message for the project's author. */
  readonly tell: (line: string) => void;
}

/** A running platform, which serves the classes after the first `files.update()`. */
export interface ProjectServer {
  readonly platform: Platform;
  readonly files: ProjectFiles;
  /** The shutdown steps, to be run in this order. */
  readonly shutdown: readonly ShutdownStep[];
}

/** Starts the platform for a project. Throws Problem if its port or its state is in use. */
export async function openServer(project: Project, options: ServerOptions): Promise<ProjectServer> {
  const { packageName, folder } = project;
  const { state, isReloading, log } = options;
  const tell = (line: string): void => options.tell(printableLines(line));
  tuneEngineForCalls();
  await mkdir(state, { recursive: true });
  const flush = await startTracing(process.env, "oaas-dev", log);
  const loading = new Loading();
  const platform = await startPlatform({
    dataDir: join(state, "data"),
    filesDir: join(state, "files"),
    host: options.host,
    port: options.port,
    filesPort: options.filesPort,
    allowedHosts: options.allowedHosts,
    rules: (await loadRules(folder)).rules,
    calls: {
      loading: (cls) => options.starting?.() ?? loading.of(cls),
      developerId: options.developerId,
    },
    onClasses: options.onClasses,
    log,
    onStoreFailure: (cause) => {
      log.error("the state cannot be written; oaas dev is stopping", {
        error: errorReasons(cause),
      });
      endProcess(4);
    },
  });
  const hosts = new SpareHost({
    program: options.classProgram,
    compileCache: join(state, "compiled"),
    dataService: platform.dataService,
    gateway: `127.0.0.1:${platform.port}`,
  });
  const rules = new RulesWatch(folder, (read) => platform.enforce(read), tell);
  const named = new Set<string>();
  const files: ProjectFiles = new ProjectFiles(options.inspectPort, hosts, rules, {
    platform,
    loading,
    folder,
    packageName,
    isReloading,
    takeHost: () => hosts.take(),
    prepareHost: () => {
      if (isReloading) hosts.prepare();
    },
    serve: async (served) => {
      const warning = renamingWarning(served.name, (name) => platform.isStored(name));
      if (warning !== undefined && !named.has(served.name)) tell(`warning: ${warning}`);
      named.add(served.name);
      await rules.noteClass(served);
      await platform.serve(served);
      loading.note(served);
    },
    owners: new Map(),
    tell,
    print: (name, line) => tell(`[${name}] ${shownLine(line, folder)}`),
    restart: (file) => files.restart(file),
  });
  const ending = [
    { name: "classes", run: () => files.stop() },
    { name: "spare process", run: () => hosts.close() },
  ];
  return { platform, files, shutdown: [...ending, ...platform.shutdown, ...flush] };
}
