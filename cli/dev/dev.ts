// `oaas dev`: serves the classes of a folder at the addresses that they have in a cluster, and
// reloads a class when one of its files is saved.
import type { ChildProcess } from "node:child_process";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { uptime } from "node:os";
import { join } from "node:path";

import { errorMessage, errorReasons } from "#api/base/index.ts";
import type { OPackageSpec } from "#api/oaas/v1alpha1/index.ts";
import { durableCallsWarning } from "#api/oaas/v1alpha1/index.ts";
import { createLogger } from "#workloads/platform/log/index.ts";
import { exitOnSignal } from "#workloads/platform/shutdown/index.ts";
import { startTracing } from "#workloads/platform/tracing/index.ts";

import { findClasses } from "../class-files.ts";
import type { ProgramOf } from "../command.ts";
import { command } from "../command.ts";
import { EnvFile } from "../env-file.ts";
import { leftBehindWarning, renamingWarning } from "../generated-names.ts";
import type { Project } from "../project.ts";
import { settingsNotes, SETTINGS_FILE, writtenSpec } from "../settings/file.ts";
import type { ClassHostOptions } from "./class-process.ts";
import { startHost } from "./class-process.ts";
import { clockStepCheck } from "./clock-steps.ts";
import { FolderWatch } from "./folder-watch.ts";
import { shownLine } from "./output.ts";
import type { FolderState } from "./package-view.ts";
import type { Platform } from "./platform.ts";
import { startPlatform } from "./platform.ts";
import { loadRules, RulesWatch } from "./rules-watch.ts";
import type { FileHost } from "./served-file.ts";
import { ServedFile } from "./served-file.ts";
import { consoleFile, STATE_FOLDER, stateFile } from "./state.ts";

/** The delay before a change is read, because an editor may write a file in several steps. */
const SETTLE_MS = 25;
const SHUTDOWN_MS = 10_000;
const CLOCK_CHECK_MS = 1_000;

/** How to serve a project. */
export interface DevOptions {
  readonly port: number;
  /** Names by which the gateway may be called, besides localhost. */
  readonly allowedHosts?: readonly string[] | undefined;
  /** First port for debuggers; each further class has the next one. */
  readonly inspectPort: number | undefined;
  /** 0 picks a free port. */
  readonly consolePort: number;
  readonly programOf: ProgramOf;
}

/** Serves the project until the process receives a signal. */
export async function runDev(project: Project, options: DevOptions): Promise<void> {
  const state = join(project.folder, STATE_FOLDER);
  await mkdir(state, { recursive: true });
  const log = createLogger({ service: "oaas", level: "warn", format: "plain" });
  const flush = await startTracing(process.env, "oaas-dev", log);
  const platform = await startPlatform({
    dataDir: join(state, "data"),
    filesDir: join(state, "files"),
    port: options.port,
    allowedHosts: options.allowedHosts,
    rules: (await loadRules(project.folder)).rules,
    log,
    onStoreFailure: (cause) => {
      log.error("the state cannot be written; oaas dev is stopping", {
        error: errorReasons(cause),
      });
      process.exit(4);
    },
  });
  const url = `http://localhost:${platform.port}`;
  const { packageName, folder } = project;
  const hosts = new SpareHost({
    program: options.programOf("cli/dev/class/main"),
    compileCache: join(state, "compiled"),
    dataService: platform.dataService,
    gateway: `127.0.0.1:${platform.port}`,
  });
  const rules = new RulesWatch(folder, (read) => platform.enforce(read), tell);
  const named = new Set<string>();
  const files = new Files(options.inspectPort, hosts, rules, {
    platform,
    folder,
    packageName,
    takeHost: () => hosts.take(),
    prepareHost: () => hosts.prepare(),
    serve: async (served) => {
      const warning = renamingWarning(served.name, (name) => platform.isStored(name));
      if (warning !== undefined && !named.has(served.name)) tell(`warning: ${warning}`);
      named.add(served.name);
      await rules.noteClass(served);
      await platform.serve(served);
    },
    owners: new Map(),
    tell,
    print: (name, line) => tell(`[${name}] ${shownLine(line, folder)}`),
    restart: (file) => files.restart(file),
  });
  const ending = [
    { name: "classes", run: () => files.stop() },
    { name: "spare process", run: () => hosts.close() },
    { name: "address", run: () => rm(stateFile(folder), { force: true }) },
    { name: "console", run: () => rm(consoleFile(folder), { force: true }) },
  ];
  exitOnSignal({
    steps: Promise.resolve([...ending, ...platform.shutdown, ...flush]),
    boundMs: SHUTDOWN_MS,
    log,
  });
  await writeFile(stateFile(folder), JSON.stringify({ url, pid: process.pid }));
  tell(`oaas dev: package ${packageName} at ${url}, objects in ${STATE_FOLDER}/data`);
  await files.update();
  platform.resumeCalls();
  tellFirstStep(files, url);
  watchClock();
  await serveConsole(project, options, files);
}

/** The console is loaded after the classes are served, and they keep running if it fails. */
async function serveConsole(project: Project, options: DevOptions, files: Files): Promise<void> {
  try {
    const { startDevConsole } = await import("./console.ts");
    const { url } = await startDevConsole(project, {
      port: options.consolePort,
      gatewayPort: options.port,
      programOf: options.programOf,
      observe: (listener) => files.observe(listener),
    });
    tell(`console: ${url}`);
  } catch (cause: unknown) {
    tell(`warning: the console has not started: ${errorMessage(cause)}`);
  }
}

function watchClock(): void {
  const check = clockStepCheck({ nowMs: () => Date.now(), bootMs: () => uptime() * 1_000 });
  setInterval(() => {
    const warning = check();
    if (warning !== undefined) tell(`warning: ${warning}`);
  }, CLOCK_CHECK_MS).unref();
}

function tellFirstStep(files: Files, url: string): void {
  const [first] = files.names;
  if (first !== undefined)
    tell(`call a method: curl -d 'JSON' ${url}/api/class/${first}/objects/ID/invokes/METHOD`);
  else if (files.isEmpty) tell(`there is no class yet: write one with "${command("init NAME")}"`);
}

function tell(line: string): void {
  process.stdout.write(`${line}\n`);
}

/** Prints the warnings that are not in `told`, and returns all of them. */
function tellNew(warnings: readonly string[], told: readonly string[]): readonly string[] {
  for (const warning of warnings) if (!told.includes(warning)) tell(`warning: ${warning}`);
  return warnings;
}

/** A process that is started in advance, to load the class that is saved next. */
class SpareHost {
  readonly #options: ClassHostOptions;
  #spare: ChildProcess | undefined;
  #isClosed = false;

  constructor(options: ClassHostOptions) {
    this.#options = options;
  }

  /** Returns the waiting process, or starts a new one. */
  take(): ChildProcess {
    const spare = this.#spare;
    this.#spare = undefined;
    return spare?.connected === true ? spare : startHost(this.#options);
  }

  /** Starts a spare process for the next save. */
  prepare(): void {
    if (!this.#isClosed) this.#spare ??= startHost(this.#options);
  }

  /** Ends the waiting process, whose environment is out of date. */
  discard(): void {
    this.#spare?.kill("SIGKILL");
    this.#spare = undefined;
  }

  close(): void {
    this.#isClosed = true;
    this.discard();
  }
}

interface ProjectHost extends FileHost {
  readonly platform: Pick<Platform, "configure" | "retireUnserved">;
}

/** The project's class files by name, with the source that was last read from each. */
class Files {
  readonly #host: ProjectHost;
  readonly #inspectPort: number | undefined;
  readonly #served = new Map<string, ServedFile>();
  readonly #sources = new Map<string, string>();
  readonly #spare: SpareHost;
  readonly #env: EnvFile;
  readonly #rules: RulesWatch;
  readonly #watch = new FolderWatch(() => this.look());
  #warnings: readonly string[] = [];
  #ruleWarnings: readonly string[] = [];
  #classWarnings: readonly string[] = [];
  #settingsNotes: readonly string[] = [];
  #timer: NodeJS.Timeout | undefined;
  #count = 0;
  #isStopped = false;
  #listener: ((state: FolderState) => void) | undefined;

  constructor(
    inspectPort: number | undefined,
    spare: SpareHost,
    rules: RulesWatch,
    host: ProjectHost,
  ) {
    this.#rules = rules;
    this.#spare = spare;
    this.#env = new EnvFile(host.folder);
    this.#host = host;
    this.#inspectPort = inspectPort;
  }

  get names(): readonly string[] {
    return [...this.#served.values()].flatMap(({ name }) => name ?? []);
  }

  get isEmpty(): boolean {
    return this.#served.size === 0;
  }

  /** Calls the listener now and after each update. */
  observe(listener: (state: FolderState) => void): void {
    this.#listener = listener;
    listener(this.#state());
  }

  /** Schedules an update after a change in the folder. */
  look(): void {
    clearTimeout(this.#timer);
    if (this.#isStopped) return;
    this.#timer = setTimeout(() => {
      this.update().catch((cause: unknown) => tell(`the folder: ${errorMessage(cause)}`));
    }, SETTLE_MS);
  }

  /** Serves the files that have changed. */
  async update(): Promise<void> {
    const stale = await this.#staleFiles();
    const { files, folders, warnings } = await findClasses(this.#host.folder);
    // A file may have been written to a new folder before it was watched.
    if (this.#follow(folders)) {
      await this.update();
      return;
    }
    this.#warnings = tellNew(warnings, this.#warnings);
    const isComplete = (): boolean =>
      files.every(({ file }) => this.#served.get(file)?.name !== undefined);
    await this.#rules.update(isComplete());
    const settings = await writtenSpec(this.#host);
    if (settings !== undefined) await this.#host.platform.configure(settings);
    const names = await this.#env.load();
    if (names !== undefined) {
      tell(`.env: ${names.length === 0 ? "no variables" : names.join(", ")}`);
      this.#spare.discard();
      this.#sources.clear();
    }
    const found = new Map(files.map(({ file, source }) => [file, source]));
    const gone = [...this.#served].filter(([file]) => !found.has(file));
    const changed = [...found].filter(
      ([file, source]) => this.#sources.get(file) !== source || stale.includes(file),
    );
    await Promise.all([
      ...gone.map(async ([file, served]) => {
        this.#served.delete(file);
        this.#sources.delete(file);
        await served.remove();
      }),
      ...changed.map(async ([file, source]) => {
        this.#sources.set(file, source);
        await this.#servedFile(file).update(source);
      }),
    ]);
    await this.#rules.update(isComplete());
    this.#ruleWarnings = tellNew(this.#rules.warnings(), this.#ruleWarnings);
    this.#listener?.(this.#state());
    await this.#checkSettings(isComplete());
    if (isComplete()) await this.#checkClasses(settings);
    // An imported file may have been saved during the build, or before its folder was watched.
    if (this.#follow(folders) || (await this.#staleFiles()).length > 0) this.look();
  }

  restart(file: string): void {
    this.#sources.delete(file);
    this.look();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#watch.close();
    clearTimeout(this.#timer);
    await Promise.all([...this.#served.values()].map((served) => served.stop()));
  }

  #state(): FolderState {
    const { rules = "open", message = "" } = this.#rules.current ?? {};
    const problems = [...this.#served.values()].flatMap(({ problem }) => problem ?? []);
    if (rules === "invalid") problems.push(message);
    return { classes: this.names, rules, problems };
  }

  /** Watches these folders and those of all imports; true if one of them is new. */
  #follow(folders: readonly string[]): boolean {
    const imported = [...this.#served.values()].flatMap((served) => served.folders);
    return this.#watch.follow([...folders, ...imported]);
  }

  async #staleFiles(): Promise<readonly string[]> {
    const stale: string[] = [];
    for (const [file, served] of [...this.#served]) if (await served.isStale()) stale.push(file);
    return stale;
  }

  async #checkSettings(isComplete: boolean): Promise<void> {
    const classes = this.names.map((name) => name.slice(name.lastIndexOf(".") + 1));
    const notes = await settingsNotes(this.#host, isComplete ? classes : undefined);
    for (const note of notes) if (!this.#settingsNotes.includes(note)) tell(note);
    this.#settingsNotes = notes;
  }

  /** `settings` is undefined while their file has a fault. */
  async #checkClasses(settings: OPackageSpec | undefined): Promise<void> {
    const classes = [...this.#served.values()].map(({ name = "", methods }) => ({ name, methods }));
    const unset = settings && durableCallsWarning(classes, settings.durableCalls, SETTINGS_FILE);
    const warnings = (await this.#host.platform.retireUnserved()).map(leftBehindWarning);
    if (unset !== undefined) warnings.push(unset);
    this.#classWarnings = tellNew(warnings, this.#classWarnings);
  }

  #servedFile(file: string): ServedFile {
    const known = this.#served.get(file);
    if (known !== undefined) return known;
    const inspectPort =
      this.#inspectPort === undefined ? undefined : this.#inspectPort + this.#count;
    this.#count += 1;
    const served = new ServedFile(this.#host, file, inspectPort);
    this.#served.set(file, served);
    return served;
  }
}
