// A push starts every image with --help, so a program that ignores the option stops a release.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

import { expect, it } from "@jest/globals";

import { discoverImages } from "#hack/images/discover.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");

it.each(await discoverImages(ROOT))("the program of $name answers --help", async ({ folder }) => {
  const args = [join(ROOT, folder, "main.ts"), "--help"];
  const { stdout } = await promisify(execFile)(process.execPath, args, {
    env: {},
    timeout: 60_000,
  });
  expect(stdout.trim()).not.toBe("");
});
