// Credentials from the program that a kubeconfig's `exec` names (client.authentication.k8s.io). The
// program runs on first use, shortly before its credential expires, and after the server has
// refused the credential. It never runs twice at the same time.

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { isAbsolute, join } from "node:path";
import { text as readText } from "node:stream/consumers";

import { errorMessage } from "#api/base/index.ts";

/** `users[].user.exec` of a kubeconfig. */
export interface ExecConfig {
  readonly apiVersion: string;
  readonly command: string;
  readonly args: readonly string[];
  readonly env: readonly { readonly name: string; readonly value: string }[];
  /** Cluster details for the program; undefined unless it sets `provideClusterInfo`. */
  readonly cluster?: Readonly<Record<string, unknown>>;
  /** The directory against which a relative command path is resolved. */
  readonly directory: string;
  /**
   * The terminal, which is set if a person runs the command. The program then writes to our stderr,
   * has no time limit and, if interactive, reads our stdin.
   */
  readonly terminal?: {
    readonly isInteractive: boolean;
    readonly installHint?: string | undefined;
  };
}

/** The credential that the program printed. */
export interface ExecCredential {
  readonly token?: string;
  /** The client certificate in PEM. */
  readonly certificate?: string;
  readonly key?: string;
}

/**
 * The program did not run, failed, or printed no credential. The error holds none of its output.
 */
export class ExecPluginError extends Error {
  override readonly name = "ExecPluginError";
}

const TIMEOUT_MS = 60_000;
const OUTPUT_MAX = 1024 * 1024;
/** A credential is renewed this long before it expires. */
const EARLY_MS = 30_000;
/** If the server refuses a plugin's credentials, the plugin is run again at most this often. */
const REFUSED_PAUSE_MS = 10_000;

/** Runs one credential plugin and caches its credential. */
export class ExecPlugin {
  readonly #config: ExecConfig;
  readonly #clock: { readonly nowMs: () => number; readonly monotonicMs: () => number };
  #known: { readonly credential: ExecCredential; readonly expiresAtMs: number } | undefined;
  #ranAtMs = Number.NEGATIVE_INFINITY;
  #running: Promise<ExecCredential> | undefined;

  /** Expiry is checked against the wall clock, because the program states it as a timestamp. */
  constructor(
    config: ExecConfig,
    clock: { readonly nowMs: () => number; readonly monotonicMs: () => number },
  ) {
    this.#config = config;
    this.#clock = clock;
  }

  /** Returns a valid credential. Rejects with {@link ExecPluginError}. */
  current(): Promise<ExecCredential> {
    if (this.#known !== undefined && this.#clock.nowMs() < this.#known.expiresAtMs - EARLY_MS) {
      return Promise.resolve(this.#known.credential);
    }
    this.#running ??= this.#run().finally(() => {
      this.#running = undefined;
    });
    return this.#running;
  }

  /** Drops the credential after the server refused it, unless the program ran only recently. */
  invalidate(): void {
    if (this.#clock.monotonicMs() - this.#ranAtMs >= REFUSED_PAUSE_MS) this.#known = undefined;
  }

  async #run(): Promise<ExecCredential> {
    this.#ranAtMs = this.#clock.monotonicMs();
    const { credential, expiresAtMs } = parseCredential(await this.#print());
    this.#known = { credential, expiresAtMs: expiresAtMs ?? Number.POSITIVE_INFINITY };
    return credential;
  }

  #print(): Promise<string> {
    const { apiVersion, command, args, env, cluster, directory, terminal } = this.#config;
    const info = {
      apiVersion,
      kind: "ExecCredential",
      spec: {
        interactive: terminal?.isInteractive ?? false,
        ...(cluster === undefined ? {} : { cluster }),
      },
    };
    const added = Object.fromEntries(env.map(({ name, value }) => [name, value]));
    // As in client-go, a path is relative to the kubeconfig and a bare name is looked up.
    const program =
      command.includes("/") && !isAbsolute(command) ? join(directory, command) : command;
    const environment = { ...process.env, ...added, KUBERNETES_EXEC_INFO: JSON.stringify(info) };
    if (terminal !== undefined) return printOnTerminal(program, environment, this.#config);
    return new Promise((resolve, reject) => {
      execFile(
        program,
        args,
        {
          env: environment,
          timeout: TIMEOUT_MS,
          maxBuffer: OUTPUT_MAX,
          encoding: "utf8",
        },
        (error, stdout, stderr) => {
          if (error === null) resolve(stdout);
          else {
            const code = error.code ?? error.signal ?? "no start";
            const said = stderr.trim().slice(0, 500);
            reject(new ExecPluginError(`${command} failed (${String(code)}): ${said}`));
          }
        },
      );
    });
  }
}

async function printOnTerminal(
  program: string,
  env: NodeJS.ProcessEnv,
  { command, args, terminal }: ExecConfig,
): Promise<string> {
  const stdin = terminal?.isInteractive === true ? "inherit" : "ignore";
  const child = spawn(program, args, { env, stdio: [stdin, "pipe", "inherit"] });
  const [printed] = await Promise.all([readText(child.stdout), once(child, "close")]).catch(
    (cause: unknown) => {
      const hint = terminal?.installHint ?? "";
      const text = `${command} did not start: ${errorMessage(cause)}\n${hint}`;
      throw new ExecPluginError(text.trim(), { cause });
    },
  );
  if (child.exitCode === 0) return printed;
  throw new ExecPluginError(`${command} failed (${String(child.exitCode ?? child.signalCode)})`);
}

function parseCredential(text: string): {
  readonly credential: ExecCredential;
  readonly expiresAtMs: number | undefined;
} {
  let document: unknown;
  try {
    document = JSON.parse(text);
  } catch (cause) {
    // Omit the message of a syntax error, because it quotes output that may hold a credential.
    const kind = cause instanceof SyntaxError ? "no JSON" : errorMessage(cause);
    throw new ExecPluginError(`credential plugin printed ${kind}`);
  }
  const { kind, status } = (document ?? {}) as { kind?: unknown; status?: unknown };
  if (kind !== "ExecCredential" || typeof status !== "object" || status === null) {
    throw new ExecPluginError("credential plugin printed no ExecCredential with a status");
  }
  const field = (name: string): string | undefined => {
    const value = (status as Record<string, unknown>)[name];
    return typeof value === "string" && value !== "" ? value : undefined;
  };
  const token = field("token");
  const certificate = field("clientCertificateData");
  const key = field("clientKeyData");
  if (token === undefined && (certificate === undefined || key === undefined)) {
    throw new ExecPluginError("credential plugin gave neither a token nor a certificate with key");
  }
  const expiry = Date.parse(field("expirationTimestamp") ?? "");
  return {
    credential: {
      ...(token === undefined ? {} : { token }),
      ...(certificate === undefined || key === undefined ? {} : { certificate, key }),
    },
    expiresAtMs: Number.isNaN(expiry) ? undefined : expiry,
  };
}
