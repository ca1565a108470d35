// Reloads a class file while it is edited. Each saved version is compiled and started beside the
// running one, and replaces it once it can be called. A broken version replaces nothing.
import type { ChildProcess } from "node:child_process";

import { backoffMs, errorMessage } from "#api/base/index.ts";
import {
  removedMigrationsText,
  RESTORE_MIGRATIONS,
  type CodeMethod,
} from "#api/workload/oaas/classes/code.ts";
import { SerialQueue } from "#workloads/platform/serial/index.ts";
import type { KeptSocket } from "#workloads/runner/crashes/kept-socket.ts";
import { hasAttachments } from "#workloads/runner/module-folder.ts";

import { buildClass, type ClassModule } from "../bundle/build.ts";
import { Inputs } from "../bundle/inputs.ts";
import { command } from "../command.ts";
import { startClass, type ClassProcess, type ClassStart } from "./class-process.ts";
import type { ServedClass } from "./collection.ts";
import { writeModuleFile } from "./module-file.ts";

/** A process that ends this soon, and without a call, is restarted after a growing pause. */
const SETTLED_MS = 2000;
const PAUSE = { baseMs: 250, maxMs: 10_000 };

/** The settings and services that all class files of a project share. */
export interface FileHost {
  readonly packageName: string;
  /** Returns a process to run a class in. The next one is started by `prepareHost`. */
  readonly takeHost: () => ChildProcess;
  readonly prepareHost: () => void;
  /** Folder of the project. */
  readonly folder: string;
  /** Starts serving a class; throws if that fails. */
  readonly serve: (served: ServedClass) => Promise<void>;
  /** The file that serves each class, by class. */
  readonly owners: Map<string, string>;
  /** Prints a message for the project's author. */
  readonly tell: (line: string) => void;
  readonly print: (name: string, line: string) => void;
  /** Reads the file again and serves it. */
  readonly restart: (file: string) => void;
}

/** Serves the newest version of one file that loads, and restarts its process when it ends. */
export class ServedFile {
  readonly #host: FileHost;
  readonly #file: string;
  readonly #inspectPort: number | undefined;
  #current: ClassProcess | undefined;
  /** The replaced versions whose calls have not finished. */
  readonly #retired = new Set<ClassProcess>();
  #loading = new AbortController();
  /** Cancels the restart of a lost process. Only `stop` does that, since a save may be broken. */
  #reviving = new AbortController();
  #isStopped = false;
  readonly #loads = new SerialQueue();
  /** Module of the last version that served. */
  #servedModule: string | undefined;
  /**
   * The input files of the newest build. `update` clears this, and sets it when that build ends.
   */
  #inputs: Inputs | undefined;
  #restart: NodeJS.Timeout | undefined;
  /** Restarts since a process last ran for {@link SETTLED_MS}. The first has no pause. */
  #restarts = 0;
  #problem: string | undefined;
  /** Whether the newest build needs an image. Only a change to true is told. */
  #needsImage = false;

  constructor(host: FileHost, file: string, inspectPort: number | undefined) {
    this.#host = host;
    this.#file = file;
    this.#inspectPort = inspectPort;
  }

  /** The class that is served now. */
  get name(): string | undefined {
    return this.#current?.name;
  }

  /** Why the newest version was refused; undefined once a version is served. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** The methods of the served class; empty while no version serves. */
  get methods(): readonly CodeMethod[] {
    return this.#current?.methods ?? [];
  }

  /** The folders of the files that it imports. */
  get folders(): readonly string[] {
    return this.#inputs?.folders(this.#host.folder) ?? [];
  }

  /** Whether a file that it imports has changed since the newest build; false during a build. */
  async isStale(): Promise<boolean> {
    const inputs = this.#inputs;
    return inputs !== undefined && (await inputs.haveChanged()) && inputs === this.#inputs;
  }

  /** Serves this source. Returns when it is served or refused; the newest call wins. */
  update(source: string): Promise<void> {
    this.#loading.abort();
    const loading = (this.#loading = new AbortController());
    this.#inputs = undefined;
    return this.#loads.run(async () => {
      if (loading.signal.aborted) return;
      const startedAt = performance.now();
      const inputs = new Inputs();
      const built = await buildClass(this.#host.folder, { file: this.#file, source }, inputs);
      if (loading.signal.aborted) return;
      this.#inputs = inputs;
      if (built.kind === "refused") {
        this.#tellRefused(built.problem);
        return;
      }
      const { module, imageReason } = built;
      this.#tellImage(imageReason);
      const problem = await this.#replace(built, loading.signal);
      if (loading.signal.aborted && problem !== undefined) return;
      if (problem === undefined) this.#tellServed(startedAt);
      else this.#tellRefused(problem);
      if (problem === undefined) this.#servedModule = module;
      // A version that has served may fail to load for a transient reason.
      else if (this.#current === undefined && module === this.#servedModule) this.#reloadLater();
    });
  }

  /** Stops the process that serves the file. */
  async stop(): Promise<void> {
    await this.#stopLoading();
    clearTimeout(this.#restart);
    const last = this.#current;
    this.#current = undefined;
    await Promise.all([last, ...this.#retired].map(async (one) => await one?.stop()));
  }

  /** Stops serving the class, because its file was deleted. */
  async remove(): Promise<void> {
    const { owners } = this.#host;
    await this.#stopLoading();
    const { name } = this;
    if (name !== undefined) owners.delete(name);
    await this.stop();
    // The file may have come back while the last calls were finishing.
    if (name === undefined || owners.has(name)) return;
    await this.#host.serve({ name, url: "", methods: [] });
    this.#host.tell(`${this.#file}: removed; ${name} is not served any more, its objects are kept`);
  }

  async #stopLoading(): Promise<void> {
    this.#loading.abort();
    this.#reviving.abort();
    this.#isStopped = true;
    await this.#loads.drained();
  }

  /** Replaces the served version with this module. Returns the problem, or undefined on success. */
  async #replace(code: ClassModule, signal: AbortSignal): Promise<string | undefined> {
    const started = await this.#start(code, signal);
    if (started.kind === "refused") return started.problem;
    return await this.#takeOver(started.process, code);
  }

  async #start(code: ClassModule, signal: AbortSignal, socket?: KeptSocket): Promise<ClassStart> {
    const [host, file] = [this.#host, this.#file];
    const { folder, packageName } = host;
    const print = (line: string): void => host.print(this.name ?? file, line);
    const { path: module, remove } = await writeModuleFile(code, folder);
    let started: ClassStart | undefined;
    try {
      const version = { module, folder, file, packageName, print, signal, socket };
      started = await startClass(host.takeHost(), version);
      host.prepareHost();
      return started;
    } finally {
      // Files and packages may be read at any call.
      if (started?.kind !== "serves" || !hasAttachments(code.module)) remove();
      else started.process.ended.then(remove).catch((cause: unknown) => print(errorMessage(cause)));
    }
  }

  async #takeOver(next: ClassProcess, code: ClassModule): Promise<string | undefined> {
    const { owners, serve } = this.#host;
    const { name, url, revision, methods, indexes } = next;
    const owner = owners.get(name) ?? this.#file;
    if (owner !== this.#file) {
      await next.stop();
      return `${this.#file}: ${owner} has a class ${name}, too: give one another name`;
    }
    const served = this.#current?.name === name ? this.#current.migrations : 0;
    if (next.migrations < served) {
      await next.stop();
      const fault = `${name} ${removedMigrationsText(next.migrations, served)}`;
      return `${this.#file}: ${fault}; ${RESTORE_MIGRATIONS}. After a restart it runs anyway`;
    }
    owners.set(name, this.#file);
    try {
      await serve({ name, url, revision, methods, indexes });
    } catch (cause: unknown) {
      if (this.name !== name) owners.delete(name);
      await next.stop();
      return `${this.#file}: ${errorMessage(cause)}`;
    }
    const last = this.#current;
    this.#current = next;
    this.#problem = undefined;
    if (last !== undefined && last.name !== name) {
      owners.delete(last.name);
      await serve({ name: last.name, url: "", methods: [] });
    }
    this.#restartAfter(next, code);
    this.#replaceDebugger(last, next);
    return undefined;
  }

  /**
   * Hands the debugger port to the next version, so that a debugger can reattach to the same port.
   */
  #replaceDebugger(last: ClassProcess | undefined, next: ClassProcess): void {
    last?.inspect(undefined);
    const released = last === undefined ? Promise.resolve() : this.#retire(last);
    if (this.#inspectPort === undefined) return;
    void released.then(() => next.inspect(this.#inspectPort));
  }

  /** A step that was cut off would run again, so the calls of a replaced version may finish. */
  #retire(process: ClassProcess): Promise<void> {
    this.#retired.add(process);
    void process.ended.then(() => this.#retired.delete(process));
    return process.retire();
  }

  /**
   * Restarts the class in a new process when its process ends, which the author's code can cause.
   */
  #restartAfter(process: ClassProcess, code: ClassModule): void {
    const startedAt = performance.now();
    void process.ended.then((by) => {
      if (this.#current !== process) return;
      this.#host.tell(
        `${this.#file}: the process of ${process.name} has ended (${by}); it starts again`,
      );
      if (process.wasCalled() || performance.now() - startedAt > SETTLED_MS) this.#restarts = 0;
      this.#afterPause(() => {
        this.#loads
          .run(() => this.#revive(process, code))
          .catch((cause: unknown) => this.#host.tell(`${this.#file}: ${errorMessage(cause)}`));
      });
    });
  }

  /**
   * Serves the same code on the same socket, as the supervisor of a pod does. New calls wait for
   * it, and the call that has crashed is not mistaken for a call of new code.
   */
  async #revive(lost: ClassProcess, code: ClassModule): Promise<void> {
    const { signal } = (this.#reviving = new AbortController());
    if (this.#current !== lost || this.#isStopped) return;
    const startedAt = performance.now();
    const started = await this.#start(code, signal, lost.socket);
    this.#current = started.kind === "serves" ? started.process : undefined;
    if (signal.aborted) return;
    if (started.kind === "refused") {
      this.#tellRefused(started.problem);
      this.#reloadLater();
      return;
    }
    this.#restartAfter(started.process, code);
    this.#replaceDebugger(undefined, started.process);
    this.#tellServed(startedAt);
  }

  #reloadLater(): void {
    this.#afterPause(() => {
      if (this.#current === undefined) this.#host.restart(this.#file);
    });
  }

  #afterPause(restart: () => void): void {
    clearTimeout(this.#restart);
    const pauseMs = this.#restarts === 0 ? 0 : backoffMs(PAUSE, this.#restarts - 1);
    this.#restart = setTimeout(restart, pauseMs);
    this.#restarts += 1;
  }

  #tellServed(startedAt: number): void {
    const seconds = `${((performance.now() - startedAt) / 1000).toFixed(2)} s`;
    const { name = "", methods = [] } = this.#current ?? {};
    const list = methods.map((method) => method.name).join(", ");
    this.#host.tell(`${this.#file}: ${name} is live after ${seconds}: ${list}`);
  }

  #tellImage(reason: string | undefined): void {
    if (reason !== undefined && !this.#needsImage) {
      this.#host.tell(`${this.#file}: a deploy needs "${command("build")}": ${reason}`);
    }
    this.#needsImage = reason !== undefined;
  }

  #tellRefused(problem: string): void {
    const rest =
      this.name === undefined ? "" : `\n  ${this.name} keeps running the previous version`;
    this.#problem = `${problem}${rest}`;
    this.#host.tell(this.#problem);
  }
}
