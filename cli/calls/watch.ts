// `oaas watch`: the results of a readonly method as lines of JSON, through the client library.
import { errorMessage, JSON_DEPTH_MAX, tooDeepAt } from "#api/base/index.ts";
import { encodeValue } from "#workloads/sdk/classes/state/values.ts";
import { CallError, connect, watch, type ConnectOptions } from "#workloads/sdk/client/index.ts";

import { Problem } from "../problem.ts";
import { refusalOf, unreachable, type GatewayClient } from "./gateway.ts";
import type { ObjectName } from "./object-name.ts";

/** How long the first connection is retried. A watch that has worked reconnects without limit. */
const FIRST_RETRY_MS = 3000;

/** The object, method and argument to watch. */
export interface WatchRequest {
  readonly name: ObjectName & { readonly id: string };
  readonly method: string;
  readonly argument: unknown;
}

/** The argument in a payload of the command line. Throws Problem if it is not JSON. */
export function parseArgument(payload: string | undefined): unknown {
  if (tooDeepAt(payload ?? "") !== undefined) {
    const problem = `the payload nests more than ${JSON_DEPTH_MAX} arrays and objects`;
    throw new Problem(problem, "pass a flatter value");
  }
  try {
    return payload === undefined || payload === "" ? undefined : JSON.parse(payload);
  } catch (cause: unknown) {
    const advice = `write text in double quotes, as in '"tea"'`;
    throw new Problem(`the payload is not JSON: ${errorMessage(cause)}`, advice, { cause });
  }
}

/** Prints each result. Ends only by throwing Problem. */
export async function printWatch(
  gateway: GatewayClient,
  request: WatchRequest,
  print: (line: string) => void,
): Promise<void> {
  const { url, namespace, token, requestToken } = gateway;
  if (!/^https?:\/\//.test(url) || !URL.canParse(url)) {
    throw new Problem(`"${url}" is not an address`, "begin it with http:// or https://");
  }
  const options = { url, namespace, retryMs: FIRST_RETRY_MS };
  try {
    await follow({ ...options, token }, request, print).catch(async (cause: unknown) => {
      const isRefused = cause instanceof CallError && cause.status === 401;
      if (!isRefused || requestToken === undefined) throw cause;
      // Each connection requests a new token, because a watch outlasts a token.
      await follow({ ...options, token: requestToken }, request, print);
    });
  } catch (cause: unknown) {
    if (!(cause instanceof CallError)) throw cause;
    const { status, code, message } = cause;
    if (status === 0) throw unreachable(url, cause.cause);
    throw refusalOf({ status, code, message, cls: request.name.cls });
  }
}

async function follow(
  options: ConnectOptions,
  { name, method, argument }: WatchRequest,
  print: (line: string) => void,
): Promise<void> {
  const place = name.partition === undefined ? {} : { partition: Number(name.partition) };
  const object = connect(options).object(name.cls, name.id, place);
  const results = watch(object)[method]?.(argument);
  for await (const result of results ?? []) print(encodeValue(result, "result").json);
}
