// `oaas console` as a process, and the requests that its page sends.
import { spawn } from "node:child_process";
import { join } from "node:path";

import { createParser } from "eventsource-parser";

import { CONSOLE_PATHS, TOKEN_HEADER, type ResourceEvent } from "#cli/console/protocol.ts";

import { waitUntil } from "./wait.ts";

const OAAS = join(import.meta.dirname, "../../bin/oaas.mjs");

/** A console that has printed its address. */
export interface RunningConsole {
  readonly url: string;
  readonly stop: () => void;
}

/** Starts the command. Rejects with its errors if it ends without an address. */
export function startOaasConsole(
  cwd: string,
  kubeconfig: string,
  ...flags: readonly string[]
): Promise<RunningConsole> {
  const env = { KUBECONFIG: kubeconfig };
  const child = spawn(process.execPath, [OAAS, "console", ...flags], { cwd, env });
  return new Promise((resolve, reject) => {
    let [printed, errors] = ["", ""];
    child.stderr.on("data", (chunk: Buffer) => (errors += chunk.toString()));
    child.on("close", () => reject(new Error(errors)));
    child.stdout.on("data", (chunk: Buffer) => {
      const url = /(http:\S+)\n/.exec((printed += chunk.toString()))?.[1];
      if (url !== undefined) resolve({ url, stop: () => child.kill() });
    });
  });
}

/** The header with the token of a printed address. */
export function tokenHeaderOf(url: string): Record<string, string> {
  return { [TOKEN_HEADER]: url.slice(url.indexOf("=") + 1) };
}

/** Sends a request with the token. */
export function askConsole(url: string, path: string, init: RequestInit = {}): Promise<Response> {
  return fetch(new URL(path, url), { ...init, headers: tokenHeaderOf(url) });
}

/** Opens the stream of resources. Returns a function that waits for the next event of a kind. */
export async function followResources(
  url: string,
): Promise<(kind: string) => Promise<ResourceEvent>> {
  const { body } = await askConsole(url, CONSOLE_PATHS.resources);
  const events: ResourceEvent[] = [];
  const parser = createParser({
    onEvent: ({ data }) => events.push(JSON.parse(data) as ResourceEvent),
  });
  let failure: unknown;
  body
    ?.pipeThrough(new TextDecoderStream())
    .pipeTo(new WritableStream({ write: (text: string) => parser.feed(text) }))
    .catch((cause: unknown) => (failure = cause));
  const take = (kind: string): ResourceEvent | undefined => {
    const at = events.findIndex((event) => event.kind === kind);
    if (at >= 0) return events.splice(at, 1)[0];
    if (failure !== undefined) throw new Error("the stream has broken", { cause: failure });
    return undefined;
  };
  return (kind) => waitUntil(() => take(kind), { what: `an event of ${kind}`, deadlineMs: 60_000 });
}
