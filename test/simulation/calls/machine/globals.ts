// Replaces Node's timers, clocks, randomness and TCP for the rest of this process's life, so that
// the programs run unchanged. A process that has loaded the simulation can only run seeds.
import crypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import net from "node:net";
import { PassThrough } from "node:stream";
import callbackTimers from "node:timers";
import timers from "node:timers/promises";
import zlib from "node:zlib";

import { seededRng } from "#api/base/testing/seeded-rng.ts";

import { Kernel, Timer } from "./kernel.ts";
import { Network } from "./network.ts";

/** The simulated machine on which the replaced global functions operate. */
export interface Machine {
  readonly kernel: Kernel;
  readonly network: Network;
}

const EPOCH_MS = Date.UTC(2030, 0, 1);
/** A turn of the event loop takes time, so that a loop of immediates cannot stop the clock. */
const TURN_MS = 0.005;
const TIMEOUT_MS_MAX = 2 ** 31 - 1;

/** Serves modules that read the clock while they load. It never runs a task. */
const idle = new Kernel(seededRng(0), (cause) => {
  throw cause;
});
let active: Machine = { kernel: idle, network: new Network(idle) };

/** The machine of the running seed. */
export function machine(): Machine {
  return active;
}

/** Directs the replaced functions to this machine. */
export function enter(next: Machine): void {
  active = next;
}

/** Replaces the global functions. Call this once, before the programs are loaded. */
export function replaceGlobals(): void {
  replaceTime();
  replaceRandomness();
  replaceSockets();
  // Compression runs in real threads, outside virtual time.
  const plain = (): PassThrough => new PassThrough();
  Object.defineProperties(zlib, { createGzip: { value: plain }, createGunzip: { value: plain } });
  syncBuiltinESMExports();
  process.on("unhandledRejection", (cause) => machine().kernel.onCrash(cause));
}

type Callback = (...args: unknown[]) => void;

function replaceTime(): void {
  const start = (ms: number, run: Callback, args: unknown[], repeats = false): Timer =>
    new Timer(machine().kernel, ms, args.length === 0 ? run : () => run(...args), repeats);
  const whole = (ms = 1): number => (ms >= 1 && ms <= TIMEOUT_MS_MAX ? Math.trunc(ms) : 1);
  const clear = (timer: Timer | undefined): void => timer?.close();
  const replaced = {
    setTimeout: (run: Callback, ms?: number, ...args: unknown[]) => start(whole(ms), run, args),
    setInterval: (run: Callback, ms?: number, ...args: unknown[]) =>
      start(whole(ms), run, args, true),
    setImmediate: (run: Callback, ...args: unknown[]) => start(TURN_MS, run, args),
    clearTimeout: clear,
    clearInterval: clear,
    clearImmediate: clear,
  };
  Object.assign(globalThis, replaced);
  Object.assign(callbackTimers, replaced);
  Object.assign(timers, {
    setTimeout: (ms?: number, value?: unknown, options?: { signal?: AbortSignal }) =>
      delay(whole(ms), value, options?.signal),
    setImmediate: (value?: unknown) => delay(TURN_MS, value, undefined),
  });
  AbortSignal.timeout = (ms) => {
    const controller = new AbortController();
    setTimeout(() => controller.abort(new DOMException("timed out", "TimeoutError")), ms);
    return controller.signal;
  };
  Date.now = () => {
    const { nowMs, current } = machine().kernel;
    return EPOCH_MS + Math.floor(nowMs) + current.clockErrorMs;
  };
  performance.now = () => machine().kernel.ownMs;
  const eventLoopUtilization = () => ({ active: machine().kernel.current.activeMs });
  Object.assign(performance, { eventLoopUtilization });
}

function delay(ms: number, value: unknown, signal: AbortSignal | undefined): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(new DOMException("The operation was aborted", "AbortError"));
    if (signal?.aborted === true) abort();
    signal?.addEventListener("abort", abort);
    machine().kernel.after(ms, () => {
      signal?.removeEventListener("abort", abort);
      resolve(value);
    });
  });
}

function replaceRandomness(): void {
  const randomFillSync = <T extends Uint8Array>(bytes: T): T => {
    const { rng } = machine().kernel;
    for (let at = 0; at < bytes.length; at += 1) bytes[at] = rng.next() * 256;
    return bytes;
  };
  const randomBytes = (count: number): Buffer => randomFillSync(Buffer.allocUnsafe(count));
  const randomUUID = (): string =>
    randomBytes(15)
      .toString("hex")
      .replace(/^(.{8})(.{4})(.{3})(.{3})/, "$1-$2-4$3-8$4-");
  const randomInt = (from: number, to: number): number =>
    Math.floor(machine().kernel.between(from, to));
  Object.assign(crypto, { randomInt, randomFillSync, randomBytes, randomUUID });
  Object.assign(globalThis.crypto, { randomUUID, getRandomValues: randomFillSync });
  Math.random = () => machine().kernel.rng.next();
}

function replaceSockets(): void {
  Object.assign(net, { connect: ({ port }: { port: number }) => machine().network.connect(port) });
  Object.assign(net.Server.prototype, {
    listen(this: net.Server, at: number | { port: number }, ...rest: unknown[]): void {
      const port = typeof at === "number" ? at : at.port;
      this.address = () => ({ address: "127.0.0.1", family: "IPv4", port });
      machine().network.listen(port, this);
      setImmediate(rest.at(-1) as Callback);
    },
  });
}
