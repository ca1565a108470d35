// Keeps the served classes, rules, settings and variables in step with the files of a project.
import { errorMessage } from "#api/base/index.ts";
import { durableCallsWarning, type OPackageSpec } from "#api/oaas/v1alpha1/index.ts";

import { findClasses } from "../class-files.ts";
import { EnvFile } from "../env-file.ts";
import { leftBehindWarning } from "../generated-names.ts";
import { settingsNotes, SETTINGS_FILE, writtenSpec } from "../settings/file.ts";
import { FolderWatch } from "./folder-watch.ts";
import type { Loading } from "./loading.ts";
import type { FolderState } from "./package-view.ts";
import type { Platform } from "./platform.ts";
import type { RulesWatch } from "./rules-watch.ts";
import { ServedFile, type FileHost } from "./served-file.ts";
import type { SpareHost } from "./spare-host.ts";

/** The delay before a change is read, because an editor may write a file in several steps. */
const SETTLE_MS = 25;

/** The services of a project, and how its files are served. */
export interface ProjectHost extends FileHost {
  /** Whether a saved file is served again. */
  readonly isReloading: boolean;
  readonly platform: Pick<Platform, "configure" | "retireUnserved">;
  readonly loading: Loading;
}

/** The project's class files by name, with the source that was last read from each. */
export class ProjectFiles {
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
    listener(this.state());
  }

  /** Schedules an update after a change in the folder. */
  look(): void {
    clearTimeout(this.#timer);
    if (this.#isStopped) return;
    this.#host.loading.expect();
    this.#timer = setTimeout(() => {
      this.update().catch((cause: unknown) =>
        this.#host.tell(`the folder: ${errorMessage(cause)}`),
      );
    }, SETTLE_MS);
  }

  /** Serves the files that have changed. */
  update(): Promise<void> {
    return this.#host.loading.during(() => this.#update());
  }

  async #update(): Promise<void> {
    const stale = await this.#staleFiles();
    const { files, folders, warnings } = await findClasses(this.#host.folder);
    // A file may have been written to a new folder before it was watched.
    if (this.#follow(folders)) {
      await this.#update();
      return;
    }
    this.#warnings = this.#tellNew(warnings, this.#warnings);
    const isComplete = (): boolean =>
      files.every(({ file }) => this.#served.get(file)?.name !== undefined);
    await this.#rules.update(isComplete());
    const settings = await writtenSpec(this.#host);
    if (settings !== undefined) await this.#host.platform.configure(settings);
    const names = await this.#env.load();
    if (names !== undefined) {
      this.#host.tell(`.env: ${names.length === 0 ? "no variables" : names.join(", ")}`);
      this.#spare.discard();
      this.#sources.clear();
    }
    const found = new Map(files.map(({ file, source }) => [file, source]));
    const gone = [...this.#served].filter(([file]) => !found.has(file));
    const changed = [...found].filter(
      ([file, source]) => this.#sources.get(file) !== source || stale.includes(file),
    );
    // No process may start after `stop`, because nothing would end it.
    if (this.#isStopped) return;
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
    this.#ruleWarnings = this.#tellNew(this.#rules.warnings(), this.#ruleWarnings);
    this.#listener?.(this.state());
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

  /** The classes that are served, the rules in force, and the faults of both. */
  state(): FolderState {
    const { rules = "open", message = "" } = this.#rules.current ?? {};
    const problems = [...this.#served.values()].flatMap(({ problem }) => problem ?? []);
    if (rules === "invalid") problems.push(message);
    return { classes: this.names, rules, problems };
  }

  /** Watches these folders and those of all imports; true if one of them is new. */
  #follow(folders: readonly string[]): boolean {
    if (!this.#host.isReloading) return false;
    const imported = [...this.#served.values()].flatMap((served) => served.folders);
    return this.#watch.follow([...folders, ...imported]);
  }

  async #staleFiles(): Promise<readonly string[]> {
    if (!this.#host.isReloading) return [];
    const stale: string[] = [];
    for (const [file, served] of [...this.#served]) if (await served.isStale()) stale.push(file);
    return stale;
  }

  async #checkSettings(isComplete: boolean): Promise<void> {
    const classes = this.names.map((name) => name.slice(name.lastIndexOf(".") + 1));
    const notes = await settingsNotes(this.#host, isComplete ? classes : undefined);
    for (const note of notes) if (!this.#settingsNotes.includes(note)) this.#host.tell(note);
    this.#settingsNotes = notes;
  }

  /** `settings` is undefined while their file has a fault. */
  async #checkClasses(settings: OPackageSpec | undefined): Promise<void> {
    const classes = [...this.#served.values()].map(({ name = "", methods }) => ({ name, methods }));
    const unset = settings && durableCallsWarning(classes, settings.durableCalls, SETTINGS_FILE);
    const warnings = (await this.#host.platform.retireUnserved()).map(leftBehindWarning);
    if (unset !== undefined) warnings.push(unset);
    this.#classWarnings = this.#tellNew(warnings, this.#classWarnings);
  }

  /** Prints the warnings that are not in `told`, and returns all of them. */
  #tellNew(warnings: readonly string[], told: readonly string[]): readonly string[] {
    for (const one of warnings) if (!told.includes(one)) this.#host.tell(`warning: ${one}`);
    return warnings;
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
