// An S3 server on the host, whose files a test can read, and at which it can stop a Job.
import { once } from "node:events";
import { mkdir, mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";

import { ensureCondaProgram } from "#test/support/conda.ts";
import { startDaemon } from "#test/support/daemon.ts";
import { freePort } from "#test/support/free-ports.ts";

const BUCKET = "backups";
const LOOPBACK = "127.0.0.1";
/** The credentials that the server accepts. */
export const BUCKET_KEYS = {
  AWS_ACCESS_KEY_ID: "bank",
  AWS_SECRET_ACCESS_KEY: "only-for-this-test",
};

/** The manifest of the Secret that a namespace needs for the bucket. */
export const BUCKET_SECRET = JSON.stringify({
  apiVersion: "v1",
  kind: "Secret",
  metadata: { name: "s3" },
  stringData: BUCKET_KEYS,
});

/** A running bucket. */
export interface BackupBucket {
  /** The field `s3` of a target or source. */
  readonly s3: { readonly bucket: string; readonly endpoint: string; readonly secretRef: object };
  /** Runs `act` when the next Job connects, and lets that Job wait for its end. */
  duringNextJob(act: () => Promise<void>): Promise<void>;
  /** The uncompressed text of all files in a folder whose names end like this. */
  textOf(folder: string, ending?: string): Promise<string>;
  close(): Promise<void>;
}

/** Serves an empty bucket at this address of the host. */
export async function serveBucket(host: string): Promise<BackupBucket> {
  const root = await mkdtemp(join(tmpdir(), "bucket-"));
  await mkdir(join(root, BUCKET));
  const rclone = await ensureCondaProgram("rclone", "rclone=1.73.3");
  const port = await freePort();
  const key = `--auth-key=${Object.values(BUCKET_KEYS).join(",")}`;
  const argv = [rclone, "serve", "s3", root, `--addr=${LOOPBACK}:${port}`, key] as const;
  const stop = await startDaemon({ host: LOOPBACK, port, logPath: join(root, "s3.log"), argv });
  let gate: Promise<unknown> = Promise.resolve();
  const relay = createServer({ noDelay: true }, (client: Socket) => {
    const server = connect({ host: LOOPBACK, port, noDelay: true });
    client.on("error", () => server.destroy());
    server.on("error", () => client.destroy());
    void gate.then(() => client.pipe(server).pipe(client));
  });
  await once(relay.listen(0, host), "listening");
  const endpoint = `http://${host}:${(relay.address() as AddressInfo).port}`;
  return {
    s3: { bucket: BUCKET, endpoint, secretRef: { name: "s3" } },
    duringNextJob: (act) => {
      const acting = once(relay, "connection").then(act);
      gate = Promise.allSettled([acting]);
      return acting;
    },
    textOf: async (folder, ending = "") => {
      const entries = await readdir(join(root, BUCKET, folder), {
        recursive: true,
        withFileTypes: true,
      });
      let text = "";
      for (const { parentPath, name } of entries.filter(
        (one) => one.isFile() && one.name.endsWith(ending),
      )) {
        const bytes = await readFile(join(parentPath, name));
        text += (name.endsWith(".gz") ? gunzipSync(bytes) : bytes).toString();
      }
      return text;
    },
    close: async () => {
      relay.close();
      await stop();
      await rm(root, { recursive: true });
    },
  };
}
