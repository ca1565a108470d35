// PostgreSQL on a mounted volume of two copies while its targets are killed in turn, without a
// cluster. Needs root, /dev/fuse and loop devices.
import { execFile, spawn, type ChildProcess } from "node:child_process";
import { chmod, mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { Commits } from "#test/support/commits.ts";
import { LocalVolume } from "#test/support/local-volume.ts";
import { databasePrograms } from "#test/support/postgres.ts";
import { waitUntil } from "#test/support/wait.ts";

const run = promisify(execFile);
/** The system user `nobody`: PostgreSQL refuses to run as root, and needs a named user. */
const USER = { uid: 65_534, gid: 65_534 };
const PORT = "54997";
const STATES_MS = 120_000;

let folder: string;
let mounted: string;
let programs: string;
let volume: LocalVolume;
let server: ChildProcess;
let commits: Commits;

beforeAll(async () => {
  programs = await databasePrograms();
  folder = await mkdtemp(join(tmpdir(), "database-"));
  await chmod(folder, 0o755);
  mounted = join(folder, "mounted");
  await mkdir(mounted);
  volume = await LocalVolume.start({ folder, copies: 2, sizeBytes: 192 << 20 });
  await run("mkfs.ext4", ["-q", "-m", "0", volume.path]);
  await run("mount", [volume.path, mounted]);
  const data = join(mounted, "main");
  await mkdir(data, { mode: 0o700 });
  await run("chown", [`${String(USER.uid)}:${String(USER.gid)}`, data]);
  const options = ["--auth=trust", "--no-locale", "-E", "UTF8", "-k", "--wal-segsize=1"];
  await run(join(programs, "initdb"), ["-D", data, "-U", "postgres", ...options], USER);
  server = startServer();
  commits = new Commits({
    psql: join(programs, "psql"),
    port: PORT,
    host: () => Promise.resolve("127.0.0.1"),
  });
  await commits.start();
}, 300_000);

afterAll(async () => {
  await commits?.stop();
  await endServer("SIGINT");
  await run("umount", [mounted]);
  await volume?.stop();
  await rm(folder, { recursive: true });
}, 120_000);

function startServer(): ChildProcess {
  const settings = { port: PORT, listen_addresses: "127.0.0.1", unix_socket_directories: "" };
  const small = { shared_buffers: "16MB", max_wal_size: "16MB", min_wal_size: "2MB", jit: "off" };
  const args = Object.entries({ ...settings, ...small }).flatMap(([key, value]) => [
    "-c",
    `${key}=${value}`,
  ]);
  const program = join(programs, "postgres");
  return spawn(program, ["-D", join(mounted, "main"), ...args], { ...USER, stdio: "ignore" });
}

async function endServer(signal: NodeJS.Signals): Promise<void> {
  if (server === undefined || server.exitCode !== null || server.signalCode !== null) return;
  const closed = new Promise((resolve) => server.once("close", resolve));
  server.kill(signal);
  await closed;
}

it("has every commit after each target was killed, written past it, and was filled again", async () => {
  for (const at of [0, 1]) {
    await commits.more();
    await volume.killTarget(at);
    const out = volume.states.map((_, copy) => (copy === at ? "Out" : "Current")).join();
    const left = { what: `target ${String(at)} to be left out`, deadlineMs: STATES_MS };
    await waitUntil(() => volume.states.join() === out, left);
    await commits.more();
    await volume.startTarget(at);
    const back = { what: `target ${String(at)} to be current again`, deadlineMs: STATES_MS };
    await waitUntil(() => volume.states.join() === "Current,Current", back);
    expect(await commits.differences()).toEqual([]);
  }
}, 400_000);

it("has them when the database recovers from a crash on a file system that was mounted again", async () => {
  await commits.stop();
  await endServer("SIGKILL");
  // The child processes notice that their parent is gone, and exit.
  await waitUntil(
    async () =>
      run("umount", [mounted]).then(
        () => true,
        () => false,
      ),
    {
      what: "the volume to be free",
      deadlineMs: 60_000,
    },
  );
  await run("mount", [volume.path, mounted]);
  server = startServer();
  expect(await commits.differences()).toEqual([]);
  expect(commits.count).toBeGreaterThan(0);
}, 200_000);
