// Routes the reads, writes and syncs of node:fs through the model. Calls without a position, which
// read or write a small file as a whole, pass unchanged.
import fs from "node:fs";
import { open } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";

import type { Medium, Verdict } from "./medium.ts";
import { blockLoop, blockPoolThread, isDirect, unsupported, type DiskFiles } from "./system.ts";

type Call = (...args: unknown[]) => unknown;
type Callback = (error: unknown, ...results: unknown[]) => void;

/** One call on a file of the disk. */
interface Plan {
  readonly verdict: Verdict;
  /** The arguments of the real call, after the descriptor. Absent: no real call is made. */
  readonly args?: readonly unknown[];
  /** Runs after a successful call. */
  readonly done?: () => void;
}

/** Undefined for a call that passes unchanged. */
type Planner = (fd: number, args: readonly unknown[], isBlocking: boolean) => Plan | undefined;

/** Patches the synchronous, the callback and the FileHandle form of each call. */
export async function interceptNodeCalls(medium: Medium, files: DiskFiles): Promise<void> {
  await using handle = await open(import.meta.filename);
  const handles = Object.getPrototypeOf(handle) as object;
  // The real sync is left out: its duration depends on the machine, and no test cuts its power.
  const sync: Planner = (fd, _args, isBlocking) =>
    files.idOf(fd) === undefined
      ? undefined
      : { verdict: { delayMs: medium.sync(isBlocking), lengthBytes: 0, isFailed: false } };
  const vectored: Planner = (fd) =>
    files.idOf(fd) === undefined ? undefined : unsupported("readv");
  const write = writePlanner(medium, files);
  const calls = [
    ["read", "read", readPlanner(medium, files)],
    ["readv", "readv", vectored],
    ["write", "write", write],
    ["writev", "writev", write],
    ["fsync", "sync", sync],
    ["fdatasync", "datasync", sync],
  ] as const;
  for (const [name, method, planner] of calls) {
    replace(fs, `${name}Sync`, (real) => blockingForm(real, planner));
    replace(fs, name, (real) => callbackForm(real, planner));
    replace(handles, method, (real) => handleForm(real, planner));
  }
  syncBuiltinESMExports();
}

/** The position and length that the arguments name; undefined without a position. */
function rangeOf(args: readonly unknown[]): readonly [number, number] | undefined {
  const [data, second, length, position] = args;
  if (Array.isArray(data)) {
    const total = (data as Uint8Array[]).reduce((sum, part) => sum + part.byteLength, 0);
    return typeof second === "number" ? [second, total] : undefined;
  }
  if (typeof second === "object" && second !== null) unsupported("reads and writes with options");
  if (typeof position === "bigint") unsupported("positions of type bigint");
  const isPositioned = typeof position === "number" && position >= 0;
  return isPositioned && typeof length === "number" ? [position, length] : undefined;
}

function readPlanner(medium: Medium, files: DiskFiles): Planner {
  return (fd, args, isBlocking) => {
    const range = rangeOf(args);
    const access = range && files.accessOf(fd, ...range);
    if (access === undefined) return undefined;
    const how = { isDirect: isDirect(fd), isBlocking };
    const verdict = medium.read(access, how);
    if (verdict.isFailed) return { verdict };
    const { lengthBytes } = verdict;
    const done = (): void => {
      if (!how.isDirect) medium.fillCache({ ...access, lengthBytes });
    };
    return { verdict, args: args.with(2, lengthBytes), done };
  };
}

function writePlanner(medium: Medium, files: DiskFiles): Planner {
  return (fd, args, isBlocking) => {
    const range = rangeOf(args);
    const access = range && files.accessOf(fd, ...range);
    if (access === undefined) return undefined;
    const verdict = medium.write(access, isBlocking);
    return verdict.isFailed ? { verdict } : { verdict, args, done: () => medium.written(access) };
  };
}

function replace(owner: object, name: string, wrap: (real: Call) => Call): void {
  const real = Reflect.get(owner, name) as Call;
  const wrapped = wrap(real);
  // util.promisify reads the names of the results from a symbol.
  for (const key of Object.getOwnPropertySymbols(real)) {
    Reflect.set(wrapped, key, Reflect.get(real, key));
  }
  Reflect.set(owner, name, wrapped);
}

function blockingForm(real: Call, planner: Planner): Call {
  return (fd, ...args) => {
    const plan = planner(fd as number, args, true);
    if (plan === undefined) return real(fd, ...args);
    blockLoop(plan.verdict.delayMs);
    if (plan.verdict.isFailed) throw ioError();
    const result = plan.args && real(fd, ...plan.args);
    plan.done?.();
    return result;
  };
}

function callbackForm(real: Call, planner: Planner): Call {
  return (fd, ...all) => {
    const plan = planner(fd as number, all.slice(0, -1), false);
    if (plan === undefined) return real(fd, ...all);
    const callback = all.at(-1) as Callback;
    const start = (args: readonly unknown[]): Promise<unknown[]> =>
      new Promise((resolve, reject) => {
        real(fd, ...args, (error: Error | null, ...results: unknown[]) => {
          if (error === null) resolve(results);
          else reject(error);
        });
      });
    runInPool(plan, start).then((results = []) => callback(null, ...results), callback);
    return undefined;
  };
}

function handleForm(real: Call, planner: Planner): Call {
  return function (this: { readonly fd: number }, ...args) {
    const plan = planner(this.fd, args, false);
    if (plan === undefined) return real.apply(this, args);
    return runInPool(plan, (planned) => real.call(this, ...planned) as Promise<unknown>);
  };
}

/** The real call and the delay enter the pool together, so that a request queues only once. */
async function runInPool<T>(
  { verdict, args, done }: Plan,
  start: (args: readonly unknown[]) => Promise<T>,
): Promise<T | undefined> {
  const running = args && start(args);
  const needsThread = verdict.delayMs > 0 || running === undefined;
  const [result] = await Promise.all([running, needsThread && blockPoolThread(verdict.delayMs)]);
  if (verdict.isFailed) throw ioError();
  done?.();
  return result;
}

function ioError(): Error {
  return Object.assign(new Error("EIO: i/o error"), { code: "EIO", errno: -5 });
}
