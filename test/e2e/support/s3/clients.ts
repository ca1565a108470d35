// Five S3 clients, each with its own retries. Their timeouts are shorter than by default, because a
// connection to a lost node stays silent. They get no environment but the entries of a key's
// Secret.
import { execFile } from "node:child_process";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { Agent } from "node:https";
import { setPriority } from "node:os";
import { basename, join } from "node:path";
import { promisify } from "node:util";

import { GetObjectCommand, paginateListObjectsV2, S3Client } from "@aws-sdk/client-s3";
import { Upload } from "@aws-sdk/lib-storage";

import { s3KeyEntries } from "#api/workload/s3/s3.ts";
import { ensureCondaProgram } from "#test/support/conda.ts";

const ATTEMPTS = 12;
const CONNECT_SECONDS = 3;
const SILENCE_SECONDS = 30;
const COMMAND_MS = 300_000;
/** The clients' nice level. On a small machine, they must leave the processors to the cluster. */
const NICENESS = 10;

/** Copies a folder without subfolders to a prefix of the bucket, and back into an empty folder. */
export interface Client {
  readonly name: string;
  upload(folder: string, prefix: string): Promise<void>;
  download(prefix: string, folder: string): Promise<void>;
}

/** The bucket that the clients use, and how they reach it. */
export interface Access {
  readonly bucket: string;
  /** The entries of the Secret, with an endpoint that this host reaches. */
  readonly secret: Readonly<Record<string, string>>;
  /** An empty folder, in place of the user's home. */
  readonly home: string;
}

/** The command lines of the clients that are programs. */
export type Programs = Readonly<Record<"aws" | "boto3" | "rclone" | "restic", Argv>>;

type Argv = readonly [string, ...string[]];

/** Installs the programs unless they are there. */
export async function ensurePrograms(): Promise<Programs> {
  // The script `aws` names the folder in which it was installed, and that folder is then renamed.
  const aws = await ensureCondaProgram("python", "awscli=2.36.47");
  const boto3 = await ensureCondaProgram("python", "boto3=1.43.107");
  return {
    aws: [aws, "-m", "awscli"],
    boto3: [boto3, join(import.meta.dirname, "boto3-client.py")],
    rclone: [await ensureCondaProgram("rclone", "rclone=1.73.3")],
    restic: [await ensureCondaProgram("restic", "restic=0.18.1")],
  };
}

/** Opens all five S3 clients and creates restic's repository in the bucket. */
export async function openClients(programs: Programs, access: Access): Promise<readonly Client[]> {
  return [
    awsCli(programs.aws, access),
    boto3(programs.boto3, access),
    javaScript(access),
    rclone(programs.rclone, access),
    await restic(programs.restic, access),
  ];
}

async function run(
  [program, ...args]: Argv,
  { secret, home }: Access,
  { env: more = {}, cwd = home }: { env?: Readonly<Record<string, string>>; cwd?: string } = {},
): Promise<void> {
  const own = { HOME: home, AWS_EC2_METADATA_DISABLED: "true", AWS_MAX_ATTEMPTS: `${ATTEMPTS}` };
  const env = { ...secret, ...own, ...more };
  const running = promisify(execFile)(program, args, { env, cwd, timeout: COMMAND_MS });
  if (running.child.pid !== undefined) setPriority(running.child.pid, NICENESS);
  await running;
}

function entryOf({ secret }: Access, entry: keyof typeof s3KeyEntries): string {
  const value = secret[s3KeyEntries[entry]];
  if (value === undefined) throw new Error(`the key's Secret lacks ${s3KeyEntries[entry]}`);
  return value;
}

/** Returns the client that uses aws-cli. */
export function awsCli(program: Argv, access: Access): Client {
  const limits = [
    `--cli-connect-timeout=${CONNECT_SECONDS}`,
    `--cli-read-timeout=${SILENCE_SECONDS}`,
  ];
  const sync = (from: string, to: string): Promise<void> =>
    run([...program, ...limits, "s3", "sync", "--only-show-errors", from, to], access);
  return {
    name: "aws-cli",
    upload: (folder, prefix) => sync(folder, `s3://${access.bucket}/${prefix}`),
    download: (prefix, folder) => sync(`s3://${access.bucket}/${prefix}`, folder),
  };
}

function boto3(program: Argv, access: Access): Client {
  const { bucket } = access;
  return {
    name: "boto3",
    upload: (folder, prefix) => run([...program, "upload", bucket, prefix, folder], access),
    download: (prefix, folder) => run([...program, "download", bucket, prefix, folder], access),
  };
}

/** The JavaScript SDK's own client. The caller destroys it. */
export function sdkOf(access: Access, httpsAgent = new Agent()): S3Client {
  return new S3Client({
    endpoint: entryOf(access, "endpoint"),
    region: entryOf(access, "region"),
    credentials: {
      accessKeyId: entryOf(access, "accessKeyId"),
      secretAccessKey: entryOf(access, "secretAccessKey"),
    },
    forcePathStyle: true,
    maxAttempts: ATTEMPTS,
    requestHandler: {
      httpsAgent,
      connectionTimeout: CONNECT_SECONDS * 1000,
      socketTimeout: SILENCE_SECONDS * 1000,
    },
  });
}

function javaScript(access: Access): Client {
  const { bucket: Bucket } = access;
  const withSdk = async (act: (client: S3Client) => Promise<void>): Promise<void> => {
    const client = sdkOf(access);
    await act(client).finally(() => client.destroy());
  };
  return {
    name: "javascript",
    upload: (folder, prefix) =>
      withSdk(async (client) => {
        for (const name of await readdir(folder)) {
          const Body = await readFile(join(folder, name));
          await new Upload({ client, params: { Bucket, Key: `${prefix}/${name}`, Body } }).done();
        }
      }),
    download: (prefix, folder) =>
      withSdk(async (client) => {
        const pages = paginateListObjectsV2({ client }, { Bucket, Prefix: `${prefix}/` });
        for await (const { Contents = [] } of pages) {
          for (const { Key = "" } of Contents) {
            await writeFile(join(folder, basename(Key)), await getObject(client, Bucket, Key));
          }
        }
      }),
  };
}

/** The SDK repeats a request until its answer begins, and leaves a broken body to its caller. */
async function getObject(client: S3Client, Bucket: string, Key: string): Promise<Uint8Array> {
  for (let attempt = 1; ; attempt += 1) {
    const { Body } = await client.send(new GetObjectCommand({ Bucket, Key }));
    if (Body === undefined) throw new Error(`${Key} came without a body`);
    try {
      return await Body.transformToByteArray();
    } catch (cause: unknown) {
      const isCut = (cause as NodeJS.ErrnoException).code === "ECONNRESET";
      if (!isCut || attempt === ATTEMPTS) throw cause;
    }
  }
}

function rclone(program: Argv, access: Access): Client {
  const env = {
    RCLONE_CONFIG_STORE_TYPE: "s3",
    RCLONE_CONFIG_STORE_PROVIDER: "Other",
    RCLONE_CONFIG_STORE_ENDPOINT: entryOf(access, "endpoint"),
    RCLONE_CONFIG_STORE_ACCESS_KEY_ID: entryOf(access, "accessKeyId"),
    RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY: entryOf(access, "secretAccessKey"),
  };
  const limits = [`--contimeout=${CONNECT_SECONDS}s`, `--timeout=${SILENCE_SECONDS}s`];
  const sync = (from: string, to: string): Promise<void> =>
    run([...program, "sync", ...limits, "--s3-upload-cutoff=8M", from, to], access, { env });
  return {
    name: "rclone",
    upload: (folder, prefix) => sync(folder, `store:${access.bucket}/${prefix}`),
    download: (prefix, folder) => sync(`store:${access.bucket}/${prefix}`, folder),
  };
}

/** A prefix is the tag of a snapshot. Each backup ends with a check of all data. */
async function restic(program: Argv, access: Access): Promise<Client> {
  const env = {
    RESTIC_REPOSITORY: `s3:${entryOf(access, "endpoint")}/${access.bucket}/restic`,
    RESTIC_PASSWORD: "only-for-this-test",
  };
  const flags = ["--no-cache", `--stuck-request-timeout=${SILENCE_SECONDS}s`];
  const command = (args: readonly string[], cwd = access.home): Promise<void> =>
    run([...program, ...flags, ...args], access, { env, cwd });
  await command(["init"]);
  return {
    name: "restic",
    upload: async (folder, prefix) => {
      await command(["backup", `--tag=${prefix}`, "."], folder);
      await command(["check", "--read-data"]);
    },
    download: (prefix, folder) =>
      command(["restore", "latest", `--tag=${prefix}`, `--target=${folder}`]),
  };
}
