// The everyday commands of mc, s5cmd and rclone, on keys that each client encodes in its own way.
// Some of these clients exit with 0 after an error, so every step compares the whole content.
import { execFile } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { promisify } from "node:util";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { ensureCondaProgram } from "#test/support/conda.ts";

import { KEY, startClientBed, type ClientBed } from "./client-bed.ts";

const DEADLINE_MS = 300_000;
/** A wrong decoding turns each of these names into another one of them. */
const NAMES = [
  ...["a b.txt", "a+b.txt", "a%20b.txt", "a%2Bb.txt", "a%2520b.txt", "100%.txt"],
  ...["café.txt", "caf%C3%A9.txt", "d e/x&y=z#1.txt", "d+e/x&y=z#1.txt"],
];
const contentOf = (names: readonly string[]) =>
  Object.fromEntries(names.map((name) => [name, `content of ${name}`]));
const WITHOUT_SPACE = NAMES.filter((name) => name !== "a b.txt");
let bed: ClientBed;

beforeAll(async () => {
  bed = await startClientBed();
  for (const [name, text] of Object.entries(contentOf(NAMES))) {
    const path = join(bed.folder, "source", name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }
});
afterAll(() => bed.close());

/** Returns a function that runs the client, and fails if the client prints an error. */
async function clientOf(name: string, spec: string, settings: Record<string, string>) {
  const program = await ensureCondaProgram(name, spec);
  const env = {
    HOME: bed.folder,
    PATH: process.env["PATH"],
    AWS_EC2_METADATA_DISABLED: "true",
    AWS_REGION: "rawstor",
    AWS_ACCESS_KEY_ID: KEY.accessKeyId,
    AWS_SECRET_ACCESS_KEY: KEY.secretAccessKey,
    ...settings,
  };
  return async (...args: string[]): Promise<string> => {
    const options = { cwd: bed.folder, env, timeout: 60_000 };
    const { stdout, stderr } = await promisify(execFile)(program, args, options);
    expect(stderr).not.toMatch(/error/i);
    return stdout;
  };
}

async function stored(Prefix: string): Promise<Record<string, string>> {
  const { Contents = [] } = await bed.s3.listObjectsV2({ Bucket: "own", Prefix });
  const entries = Contents.map(async ({ Key = "" }) => [
    Key.slice(Prefix.length),
    String(await bed.read(Key)),
  ]);
  return Object.fromEntries(await Promise.all(entries));
}

function downloaded(name: string): Record<string, string> {
  const folder = join(bed.folder, name);
  const files = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
  return Object.fromEntries(
    files.map((path) => [relative(folder, path), readFileSync(path, "utf8")]),
  );
}

/** The commands of a client, each with a source and a destination, or with one place. */
interface Commands {
  readonly run: (...args: string[]) => Promise<string>;
  readonly root: string;
  readonly sync: (from: string, to: string) => string[];
  readonly move: string;
  readonly removeAll: (folder: string) => string[];
}

async function work(name: string, { run, root, sync, move, removeAll }: Commands): Promise<void> {
  const at = (path: string): string => `${root}${name}/${path}`;
  await run(...sync("source/", at("up/")));
  expect(await stored(`${name}/up/`)).toEqual(contentOf(NAMES));
  await run(...sync(at("up/"), at("copy/")));
  expect(await stored(`${name}/copy/`)).toEqual(contentOf(NAMES));
  await run(...sync(at("copy/"), `${name}/`));
  expect(downloaded(name)).toEqual(contentOf(NAMES));
  for (const key of NAMES) expect(await run("cat", at(`up/${key}`))).toBe(`content of ${key}`);

  await run(move, at("up/a b.txt"), at("moved/a b.txt"));
  expect(await stored(`${name}/moved/`)).toEqual(contentOf(["a b.txt"]));
  expect(await stored(`${name}/up/`)).toEqual(contentOf(WITHOUT_SPACE));
  await run(...removeAll(at("copy/d e/")));
  const kept = NAMES.filter((key) => !key.startsWith("d e/"));
  expect(await stored(`${name}/copy/`)).toEqual(contentOf(kept));
  await run(...removeAll(at("copy/")));
  expect(await stored(`${name}/copy/`)).toEqual({});
}

it(
  "mc mirrors with metadata, moves and removes, and sees a private bucket",
  async () => {
    const host = bed.origin.replace("//", `//${KEY.accessKeyId}:${KEY.secretAccessKey}@`);
    const settings = { MC_HOST_store: host, MC_UPDATE: "off" };
    const run = await clientOf("mc", "minio-client=2025.08.13.08.35.41", settings);
    await work("mc", {
      run,
      root: "store/own/",
      sync: (from, to) => ["mirror", "--preserve", from, to],
      move: "mv",
      removeAll: (folder) => ["rm", "--recursive", "--force", folder],
    });
    expect(await run("stat", "store/own")).toContain("Anonymous: Disabled");
    expect(await run("ilm", "rule", "ls", "store/monthly")).toContain("expiryDays");
  },
  DEADLINE_MS,
);

it(
  "s5cmd syncs, moves and removes",
  async () => {
    await work("s5cmd", {
      run: await clientOf("s5cmd", "s5cmd=2.3.0", { S3_ENDPOINT_URL: bed.origin }),
      root: "s3://own/",
      sync: (from, to) => ["sync", `${from}*`, to],
      move: "mv",
      removeAll: (folder) => ["rm", `${folder}*`],
    });
  },
  DEADLINE_MS,
);

it(
  "rclone syncs with metadata, moves and removes",
  async () => {
    const settings = {
      RCLONE_CONFIG_STORE_TYPE: "s3",
      RCLONE_CONFIG_STORE_PROVIDER: "Other",
      RCLONE_CONFIG_STORE_ENDPOINT: bed.origin,
      RCLONE_CONFIG_STORE_ACCESS_KEY_ID: KEY.accessKeyId,
      RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY: KEY.secretAccessKey,
    };
    await work("rclone", {
      run: await clientOf("rclone", "rclone=1.73.3", settings),
      root: "store:own/",
      sync: (from, to) => ["sync", "--metadata", from, to],
      move: "moveto",
      removeAll: (folder) => ["delete", folder],
    });
  },
  DEADLINE_MS,
);
