// An image with this machine's Python, upstream's SDK, Zenoh's runtime and the Python samples.
import { readdir } from "node:fs/promises";
import { join } from "node:path";

import type { Cluster } from "#hack/cluster/index.ts";
import { check } from "#hack/cluster/run.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { sdkPackages } from "#test/conformance/python/sdk.ts";
import { pythonPackages } from "#test/support/services/python.ts";

import { loadToolImage } from "./tool-image.ts";

/** The folder of the samples. */
export const SAMPLES = join(import.meta.dirname, "..", "..", "..", "config", "samples", "python");

const ZENOH = join(import.meta.dirname, "..", "..", "conformance", "zenoh", "requirements.txt");
/** Python looks for its library beside its program, so both paths must be free of links. */
const WHERE = `import os, sys
print(os.path.realpath(sys.executable))
print(os.path.realpath(os.path.dirname(os.__file__)))`;
/** Large parts of the standard library that no sample needs. */
const UNUSED = /^(test|site-packages|idlelib|ensurepip|config-.*|_tkinter.*|__pycache__)$/;

/** Loads the image on every node, and returns its reference. Its entry point is Python. */
export async function loadPythonImage(cluster: Cluster): Promise<string> {
  const { stdout } = await check(hostRunner, ["python3", "-c", WHERE]);
  const [python = "", library = ""] = stdout.split("\n");
  const packages = [await sdkPackages(), await pythonPackages(ZENOH)];
  const files = (await Promise.all([library, ...packages].map(filesIn))).flat();
  const start = `cd /app && PYTHONPATH='${packages.join(":")}' exec "$0" "$@"`;
  return await loadToolImage(cluster, {
    name: "python",
    programs: [python, ...files.filter((file) => file.endsWith(".so"))],
    files,
    appFiles: await filesIn(SAMPLES),
    entrypoint: ["/bin/sh", "-c", start, python],
  });
}

async function filesIn(folder: string): Promise<readonly string[]> {
  const files: string[] = [];
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (UNUSED.test(entry.name)) continue;
    if (entry.isDirectory()) files.push(...(await filesIn(path)));
    else if (entry.isFile()) files.push(path);
  }
  return files;
}
