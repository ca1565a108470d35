// A real registry on loopback: Debian's docker-registry, which wants a password and keeps a log of
// the requests that it got. It is empty at each start.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, open, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { ensureDebianProgram } from "#hack/images/push/debian.ts";

import { freePort } from "./free-ports.ts";
import { waitUntil } from "./wait.ts";

/** A registry that answers until `stop` is called. */
export interface Registry {
  /** `127.0.0.1:PORT`; it has no TLS. */
  readonly address: string;
  /** Credentials file, as `skopeo login` writes it, for REGISTRY_AUTH_FILE. */
  readonly loggedIn: string;
  /** A credentials file with a wrong password. */
  readonly wrongPassword: string;
  /** `GET /v2/...` of every request so far. */
  readonly requests: () => Promise<readonly string[]>;
  readonly stop: () => Promise<void>;
}

const USER = "pusher";
const PASSWORD = "correct horse";
/** The bcrypt hash of the password. The registry accepts no other format. */
const HASH = "$2b$04$r0e4kCaQYov5oRdLeQUJB.fQLSZfpA.RWYfXbk7Au2QHi2Jd3ESE.";
const READY_DEADLINE_MS = 60_000;

/** Starts an empty registry; the program is fetched once where it is not installed. */
export async function startRegistry(): Promise<Registry> {
  const say = (line: string): void => void process.stderr.write(`registry: ${line}\n`);
  const program = await ensureDebianProgram(
    {
      names: ["docker-registry"],
      package: "docker-registry",
      exclude: ["./usr/share/*", "./usr/lib/*"],
    },
    { runner: hostRunner, say },
  );
  const folder = await mkdtemp(join(tmpdir(), "oaas-registry-"));
  const port = await freePort();
  const address = `127.0.0.1:${port}`;
  const config = {
    version: "0.1",
    log: { level: "warn" },
    storage: { filesystem: { rootdirectory: join(folder, "data") } },
    http: { addr: address, secret: "test" },
    auth: { htpasswd: { realm: "test", path: join(folder, "htpasswd") } },
  };
  await writeFile(join(folder, "htpasswd"), `${USER}:${HASH}\n`);
  await writeFile(join(folder, "config.yml"), JSON.stringify(config));
  const log = await open(join(folder, "log"), "w");
  const child = spawn(program, ["serve", join(folder, "config.yml")], {
    stdio: ["ignore", log.fd, log.fd],
  });
  const ended = once(child, "exit");
  const readLog = (): Promise<string> => readFile(join(folder, "log"), "utf8");
  const stop = async (): Promise<void> => {
    child.kill("SIGKILL");
    await ended;
    await log.close();
    await rm(folder, { recursive: true, force: true });
  };
  try {
    await waitUntil(async () => (await fetch(`http://${address}/v2/`)).status === 401, {
      what: "the registry",
      deadlineMs: READY_DEADLINE_MS,
    });
  } catch (cause) {
    const said = await readLog();
    await stop();
    throw new Error(`the registry did not start:\n${said}`, { cause });
  }
  return {
    address,
    loggedIn: await writeAuth(join(folder, "auth.json"), address, PASSWORD),
    wrongPassword: await writeAuth(join(folder, "wrong.json"), address, "wrong"),
    requests: async () => {
      return [...(await readLog()).matchAll(/"([A-Z]+ \/v2\/\S*) HTTP/g)].map(
        ([, line = ""]) => line,
      );
    },
    stop,
  };
}

async function writeAuth(path: string, address: string, password: string): Promise<string> {
  const auth = Buffer.from(`${USER}:${password}`).toString("base64");
  await writeFile(path, JSON.stringify({ auths: { [address]: { auth } } }));
  return path;
}
