// OpenTofu keeps its state in an encrypted store, with `encrypt` and `use_lockfile`. It uses only
// its built-in provider and none of the user's settings, so it reaches nothing but the gateway.
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { ensureCondaProgram } from "#test/support/conda.ts";
import { waitUntil } from "#test/support/wait.ts";

import { KEY, startClientBed, type ClientBed } from "./client-bed.ts";

const DEADLINE_MS = 300_000;
let bed: ClientBed;
let program: string;

beforeAll(async () => {
  bed = await startClientBed();
  program = await ensureCondaProgram("tofu", "opentofu=1.11.5");
}, DEADLINE_MS);
afterAll(() => bed.close());

function tofu(...args: string[]) {
  const env = {
    HOME: bed.folder,
    CHECKPOINT_DISABLE: "1",
    AWS_EC2_METADATA_DISABLED: "true",
    AWS_ENDPOINT_URL: bed.origin,
    AWS_REGION: "rawstor",
    AWS_ACCESS_KEY_ID: KEY.accessKeyId,
    AWS_SECRET_ACCESS_KEY: KEY.secretAccessKey,
  };
  return promisify(execFile)(program, args, { cwd: bed.folder, env, timeout: DEADLINE_MS });
}

it(
  "stores its state, and refuses a second run while the first holds the lock",
  async () => {
    const s3 = {
      bucket: "own",
      key: "state",
      endpoints: { s3: bed.origin },
      encrypt: true,
      use_lockfile: true,
      use_path_style: true,
      skip_credentials_validation: true,
      skip_region_validation: true,
      skip_requesting_account_id: true,
    };
    const resource = { terraform_data: { greeting: { input: "hello" } } };
    const module = { terraform: { backend: { s3 } }, resource };
    writeFileSync(join(bed.folder, "main.tf.json"), JSON.stringify(module));
    await tofu("init");

    // This run holds the lock while it asks for approval.
    const first = tofu("apply");
    try {
      const isLocked = async () => (await bed.read("state.tflock")).length > 0;
      await Promise.race([first, waitUntil(isLocked, { what: "the lock", deadlineMs: 120_000 })]);
      await expect(tofu("plan")).rejects.toThrow("PreconditionFailed");
    } finally {
      first.child.stdin?.end("yes\n");
      await first;
    }
    expect(String(await bed.read("state"))).toContain("hello");
    expect((await tofu("plan")).stdout).toContain("No changes");
    await expect(bed.read("state.tflock")).rejects.toMatchObject({ name: "NoSuchKey" });
  },
  DEADLINE_MS,
);
