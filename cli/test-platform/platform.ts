// The platform of a test: its start, its clients and its output.
import { realpath } from "node:fs/promises";

import { connect, type Client, type GatewayClient } from "#workloads/sdk/client/index.ts";

import { tokenOfCaller } from "../dev/dev-token.ts";
import { Problem } from "../problem.ts";
import { launchChild } from "./child.ts";
import { launchContainer } from "./container.ts";
import { StartError, type ContainerOptions, type Launched } from "./launch.ts";

const LINES_KEPT = 10_000;
const LINES_IN_ERROR = 20;

/** The project to serve, and how to serve it. */
export interface PlatformOptions {
  /** The folder with the project's package.json. Default: the working directory. */
  readonly folder?: string | URL | undefined;
  /** Variables for the classes. They take precedence over the project's `.env`. */
  readonly env?: Readonly<Record<string, string>> | undefined;
  /**
   * Starts the platform in a container, for which Docker and the package `testcontainers` must be
   * installed. Default: in processes on this machine.
   */
  readonly container?: boolean | ContainerOptions | undefined;
  /** Receives each line that the platform and the classes print. */
  readonly onOutput?: ((line: string) => void) | undefined;
}

/** A running platform with data of its own. `await using` stops it at the end of the block. */
export interface TestPlatform extends AsyncDisposable {
  /** The address of the gateway without a final slash, for `fetch` and webhooks. */
  readonly url: string;
  /**
   * A client without a token. Like every request without one, it calls as the service account
   * `default` of the classes' namespace.
   */
  readonly client: Client;
  /** The last 10,000 lines that the platform and the classes have printed. */
  readonly output: string;
  /**
   * Returns a client that calls as "ISSUER:SUBJECT", such as "login:alice", or as "anonymous".
   * Throws a TypeError for any other text.
   */
  as(caller: string, claims?: Readonly<Record<string, unknown>>): Client;
  /** Returns the bearer token of a caller, for `fetch` or `connect`. Throws like `as`. */
  tokenOf(caller: string, claims?: Readonly<Record<string, unknown>>): string;
  /** Closes the clients, ends all processes, and removes the data. It may be called again. */
  stop(): Promise<void>;
}

/**
 * Starts the gateway, the object store and the classes of a project, on free ports and without any
 * objects. Resolves when every class can be called. Several platforms can run at the same time, and
 * each ends with the process that has started it.
 *
 * Rejects with a {@link StartError} if a class, `oaas-rules.yaml` or `oaas.yaml` has a fault,
 * or if something is missing that a container needs.
 *
 * @example
 * ```ts
 * import { startPlatform } from "oaas/testing";
 *
 * await using platform = await startPlatform({ env: { CURRENCY: "EUR" } });
 * const cart = platform.as("login:anna").object<{ add(sku: string): number }>("shop.Cart", "anna");
 * console.log(await cart.add("tea"));
 * ```
 */
export async function startPlatform(options: PlatformOptions = {}): Promise<TestPlatform> {
  const lines: string[] = [];
  const print = (line: string): void => {
    if (lines.push(line) > LINES_KEPT) lines.shift();
    options.onOutput?.(line);
  };
  const given = options.folder ?? process.cwd();
  const folder = await realpath(given).catch((cause: Error) => {
    throw new StartError(`the folder ${String(given)} cannot be read: ${cause.message}`, { cause });
  });
  const { container = false, env = {} } = options;
  const launch = { folder, env, print };
  try {
    if (container === false) return platformOf(await launchChild(launch), lines);
    return platformOf(await launchContainer(launch, container === true ? {} : container), lines);
  } catch (cause: unknown) {
    throw cause instanceof StartError ? explained(cause, folder, lines) : cause;
  }
}

/** Adds the project, and the last output unless it only repeats the reason. */
function explained(error: StartError, folder: string, lines: readonly string[]): StartError {
  const rest = lines.filter((line) => !error.message.includes(line)).slice(-LINES_IN_ERROR);
  const output = rest.length === 0 ? [] : ["", "Its last output:", ...rest];
  const text = [`the platform for ${folder} has not started:`, error.message, ...output].join("\n");
  return new StartError(text, error.cause === undefined ? {} : { cause: error.cause });
}

function platformOf(launched: Launched, lines: readonly string[]): TestPlatform {
  const { url } = launched;
  let stopping: Promise<void> | undefined;
  const clients: GatewayClient[] = [];
  // A late call of an open client would be retried for a minute at a port that may be reused.
  const stop = (): Promise<void> => {
    for (const client of clients.splice(0)) client.close();
    return (stopping ??= launched.stop());
  };
  const clientOf = (token: string | undefined): Client => {
    const client = connect({ url, token });
    if (stopping === undefined) clients.push(client);
    else client.close();
    return client;
  };
  return {
    url,
    client: clientOf(undefined),
    get output(): string {
      return lines.join("\n");
    },
    as: (caller, claims) => clientOf(tokenOf(caller, claims)),
    tokenOf,
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

function tokenOf(caller: string, claims: Readonly<Record<string, unknown>> = {}): string {
  if (caller === "anonymous" && Object.keys(claims).length > 0) {
    throw new TypeError("an anonymous caller has no claims");
  }
  try {
    return tokenOfCaller(caller, claims);
  } catch (cause: unknown) {
    if (!(cause instanceof Problem)) throw cause;
    throw new TypeError(`${cause.message}: ${cause.advice}`, { cause });
  }
}
