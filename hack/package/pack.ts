import { exec } from "node:child_process";
import { mkdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import { promisify } from "node:util";

/** Packs the built package in `folder` into one new file in `out`, and returns the file's path. */
export async function packFolder(folder: string, out: string): Promise<string> {
  await mkdir(out, { recursive: true });
  // Windows starts npm only through a shell, so the paths stay out of the command line.
  const env = { ...process.env, npm_config_pack_destination: resolve(out) };
  const { stdout } = await promisify(exec)("npm pack --loglevel=error", { cwd: folder, env });
  return join(out, stdout.trim());
}
