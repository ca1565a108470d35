// Deletes objects by mistake, and brings them back by the commands of the runbook.
import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import { expect } from "@jest/globals";

import { commandBlocks, fillIn } from "../runbook.ts";
import type { Access, Programs } from "./clients.ts";

const PAGE = join(import.meta.dirname, "../../../../docs/runbooks/deleted-s3-objects.md");
const COMMAND_MS = 300_000;

/** A deletion of all objects under a prefix. */
export interface Mistake {
  readonly prefix: string;
  /** When it began, as the runbook wants it. */
  readonly since: string;
}

/** A shell with aws-cli and the Secret of a key. */
export class AwsShell {
  readonly #aws: Programs["aws"];
  readonly #access: Access;

  constructor(aws: Programs["aws"], access: Access) {
    this.#aws = aws;
    this.#access = access;
  }

  /** Runs `aws s3 rm --recursive`, and checks that it has left nothing. */
  async remove(prefix: string): Promise<Mistake> {
    const { bucket } = this.#access;
    const since = new Date().toISOString().slice(0, 19);
    await this.#run(`aws s3 rm --recursive --only-show-errors 's3://${bucket}/${prefix}'`);
    const list = `aws s3api list-objects-v2 --bucket ${bucket} --prefix '${prefix}'`;
    expect(await this.#run(`${list} --output json --query Contents`)).toBe("null");
    return { prefix, since };
  }

  /** Follows "Undo a deletion", and returns the number of markers that it has removed. */
  async undo({ prefix, since }: Mistake): Promise<number> {
    const collect = (): Promise<string> =>
      this.runBlock("> markers.json", { PREFIX: prefix, SINCE: since });
    const markers = Number(await collect());
    expect(await this.runBlock("delete-objects")).toMatch(/^null(\nnull)*$/u);
    expect(await collect()).toBe("0");
    return markers;
  }

  /** Runs the one block of the runbook that contains `text`, and returns its output. */
  async runBlock(text: string, values: Readonly<Record<string, string>> = {}): Promise<string> {
    const blocks = commandBlocks(await readFile(PAGE, "utf8")).filter((one) => one.includes(text));
    expect(blocks).toHaveLength(1);
    return await this.#run(fillIn(blocks.join(), { BUCKET: this.#access.bucket, ...values }));
  }

  async #run(commands: string): Promise<string> {
    const { secret, home } = this.#access;
    const aws = this.#aws.map((part) => `'${part}'`).join(" ");
    const script = `set -euo pipefail\naws() { command ${aws} "$@"; }\n${commands}`;
    const own = { HOME: home, PATH: process.env["PATH"], AWS_EC2_METADATA_DISABLED: "true" };
    const options = { env: { ...secret, ...own }, cwd: home, timeout: COMMAND_MS };
    return (await promisify(execFile)("bash", ["--norc", "-c", script], options)).stdout.trim();
  }
}
