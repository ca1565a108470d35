// `oaas invoke --zenoh`: a call through the remote API of a Zenoh router.
import { Console } from "node:console";
import { Writable } from "node:stream";

import { callForAnswer } from "#workloads/sdk/client/call.ts";
import { CallError } from "#workloads/sdk/client/index.ts";
import { methodKey, targetKey } from "#workloads/sdk/zenoh/keys.ts";
import type { OpenLink } from "#workloads/sdk/zenoh/router.ts";
import { ZenohTransport } from "#workloads/sdk/zenoh/transport.ts";

import { Problem } from "../problem.ts";
import { refusalOf, withKeyAdvice } from "./gateway.ts";
import type { ObjectName } from "./object-name.ts";

const LIBRARY = "@eclipse-zenoh/zenoh-ts";
/** A method may run for a quarter of an hour. */
const PATIENCE = { retryMs: 3_000, timeoutMs: 900_000 };
/** The same headers as in a call through the gateway. */
const HEADERS = { accept: "application/json", "content-type": "text/plain;charset=UTF-8" };

/** A call as the command line gives it. */
export interface ZenohCall {
  readonly name: ObjectName;
  readonly method: string;
  readonly payload: string;
  readonly key: string | undefined;
}

/** Calls a method and returns its answer. Silences the process's `console`. Throws Problem. */
export async function invokeOverZenoh(
  url: string,
  { name, method, payload, key }: ZenohCall,
): Promise<string> {
  // The library logs each connection, partly to the standard output, where the answer goes.
  globalThis.console = new Console(new Writable({ write: (_chunk, _encoding, done) => done() }));
  hideWebAssemblyWarning();
  const open = await loadLibrary();
  const { cls, id } = name;
  let transport: ZenohTransport | undefined;
  try {
    transport = new ZenohTransport({ url, ...PATIENCE }, open);
    const path = methodKey(targetKey({ cls, id, partition: Number(name.partition ?? 0) }), method);
    const request = { method: "POST", path, headers: HEADERS, body: payload } as const;
    const options = key === undefined ? {} : { idempotencyKey: key };
    return (await callForAnswer(transport, cls, request, options)).body;
  } catch (cause: unknown) {
    if (cause instanceof TypeError)
      throw new Problem(cause.message, "correct the command", { cause });
    throw cause instanceof CallError ? problemOf(cause, cls) : cause;
  } finally {
    transport?.router.close();
  }
}

/** Node calls the library's import of WebAssembly experimental, which no user can act on. */
function hideWebAssemblyWarning(): void {
  const printers = process.listeners("warning");
  process.removeAllListeners("warning").on("warning", (warning: Error) => {
    if (warning.name === "ExperimentalWarning" && warning.message.includes("WebAssembly")) return;
    for (const print of printers) print(warning);
  });
}

async function loadLibrary(): Promise<OpenLink> {
  try {
    return (await import("#workloads/sdk/zenoh/remote-api.ts")).openLink;
  } catch (cause: unknown) {
    if ((cause as NodeJS.ErrnoException).code !== "ERR_MODULE_NOT_FOUND") throw cause;
    const advice = `install it beside oaas: npm install ${LIBRARY}`;
    throw new Problem(`--zenoh needs the package ${LIBRARY}`, advice, { cause });
  }
}

function problemOf({ status, code, message, idempotencyKey }: CallError, cls: string): unknown {
  const again = idempotencyKey === undefined ? "" : `, then repeat with --key ${idempotencyKey}`;
  if (code === "NETWORK")
    return new Problem(message, `check the router and its WebSocket port, usually 10000${again}`);
  if (code === "NO_QUERYABLE")
    return new Problem(message, `check "kubectl get opackages -A"${again}`);
  if (code === "UNAUTHENTICATED" || code === "NOT_FOUND")
    return new Problem(message, "call it without --zenoh");
  const refusal = refusalOf({ status, code, message, cls, isOfFunction: code === "SYSTEM_ERROR" });
  return idempotencyKey === undefined ? refusal : withKeyAdvice(refusal, idempotencyKey);
}
