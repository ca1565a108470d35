// pgBackRest backs up a running PostgreSQL to an encrypted store over HTTPS, archives its WAL
// there, and restores both. The database listens only on a socket in the test's folder.
import { execFile } from "node:child_process";
import { appendFileSync, chownSync, existsSync, rmSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { ensureHostPrograms, PGBACKREST_PROGRAMS } from "#hack/cluster/host-packages.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { databasePrograms } from "#test/support/postgres.ts";
import { waitUntil } from "#test/support/wait.ts";

import { KEY, startClientBed, type ClientBed } from "./client-bed.ts";

const DEADLINE_MS = 300_000;
/** PostgreSQL refuses to run as root, so a test run by root uses an unprivileged account. */
const USER = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;
let bed: ClientBed;
let programs: string;

const pathOf = (name: string): string => join(bed.folder, name);
const sql = (text: string) => run("psql", "-XAt", "-d", "postgres", "-c", text);
const start = () => run("pg_ctl", "start", "--log", pathOf("postgres.log"));
const crash = () => run("pg_ctl", "stop", "--mode=immediate");

async function run(program: string, ...args: string[]): Promise<string> {
  const env = {
    PATH: [programs, process.env["PATH"]].join(delimiter),
    PGDATA: pathOf("data"),
    PGHOST: bed.folder,
    PGBACKREST_CONFIG: pathOf("backup.conf"),
    PGBACKREST_STANZA: "main",
  };
  const options = { ...USER, cwd: bed.folder, env, timeout: DEADLINE_MS };
  return (await promisify(execFile)(program, args, options)).stdout.trim();
}

beforeAll(async () => {
  bed = await startClientBed();
  programs = await databasePrograms();
  const say = (line: string): void => void process.stderr.write(`${line}\n`);
  await ensureHostPrograms(hostRunner, say, PGBACKREST_PROGRAMS, "");
  if (USER !== undefined) chownSync(bed.folder, USER.uid, USER.gid);
  writeFileSync(
    pathOf("backup.conf"),
    `[global]
repo1-type=s3
repo1-path=/repo
repo1-bundle=y
repo1-retention-full=1
repo1-s3-bucket=own
repo1-s3-region=rawstor
repo1-s3-uri-style=path
repo1-s3-key=${KEY.accessKeyId}
repo1-s3-key-secret=${KEY.secretAccessKey}
repo1-s3-endpoint=127.0.0.1:${bed.tlsPort}
# Older versions do not match a certificate against an IP address.
repo1-storage-verify-tls=n
compress-type=lz4
start-fast=y
lock-path=${pathOf("locks")}
spool-path=${pathOf("spool")}
log-level-file=off
log-level-console=off
log-level-stderr=warn
[main]
pg1-path=${pathOf("data")}
pg1-socket-path=${bed.folder}
`,
  );
  await run("initdb", "--no-sync", "--wal-segsize=1");
  appendFileSync(
    pathOf("data/postgresql.conf"),
    `listen_addresses = ''
port = 5432
unix_socket_directories = '${bed.folder}'
fsync = off
archive_mode = on
archive_command = 'pgbackrest archive-push %p'
`,
  );
}, DEADLINE_MS);

afterAll(async () => {
  if (existsSync(pathOf("data/postmaster.pid"))) await crash();
  await bed.close();
});

it(
  "restores the rows of the backup, and those that only the archived WAL holds",
  async () => {
    const summary = "SELECT count(*), md5(string_agg(x::text, ',' ORDER BY x)) FROM numbers";
    await start();
    await run("pgbackrest", "stanza-create");
    await sql("CREATE TABLE numbers AS SELECT random() AS x FROM generate_series(1, 10000)");
    await run("pgbackrest", "backup", "--type=full");
    await sql("INSERT INTO numbers SELECT random() FROM generate_series(1, 40000)");
    // This ends the current file of the WAL, and waits until it is in the store.
    await run("pgbackrest", "check");
    const before = await sql(summary);
    expect(before).toMatch(/^50000\|/);
    await crash();
    rmSync(pathOf("data"), { recursive: true });

    await run("pgbackrest", "restore", "--archive-mode=off");
    await start();
    const isRecovered = async () => (await sql("SELECT pg_is_in_recovery()")) === "f";
    await waitUntil(isRecovered, { what: "the end of the recovery", deadlineMs: 120_000 });
    expect(await sql(summary)).toBe(before);
  },
  DEADLINE_MS,
);
