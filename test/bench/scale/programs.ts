// Builds the programs under test once per run.
import { join } from "node:path";

import { build, stop } from "esbuild";

import { scratch } from "#test/conformance/odgm/support/odgm-process.ts";
import { checkSource } from "#workloads/runner/check.ts";

import { bundle, nodeArgs } from "../odgm/subject.ts";
import { CLASS_SOURCE } from "./objects.ts";

/** How one program is started. */
export interface Program {
  readonly main: string;
  readonly nodeArgs: readonly string[];
}

/** All programs, each with the probe preloaded. */
export interface Programs {
  readonly odgm: Program;
  readonly gateway: Program;
  readonly runner: Program;
  /** The folder with the compiled class. */
  readonly compiled: string;
}

/** Data pod and gateway are bundled as in their images. `clearAll` and `removeBundles` clean up. */
export async function buildPrograms(): Promise<Programs> {
  const compiled = scratch();
  await checkSource(CLASS_SOURCE, "cart.ts", join(compiled, "class.mjs"));
  // A probe in TypeScript would load Node's type stripper into every program, and add its memory.
  const outfile = join(scratch(), "probe.mjs");
  await build({ entryPoints: [join(import.meta.dirname, "probe.ts")], outfile, format: "esm" });
  const preload = ["--import", outfile];
  const bundled = async (workload: "odgm" | "gateway"): Promise<Program> => ({
    main: await bundle(workload),
    nodeArgs: [...nodeArgs(workload), ...preload],
  });
  const [odgm, gateway] = [await bundled("odgm"), await bundled("gateway")];
  await stop();
  const main = join(import.meta.dirname, "..", "..", "..", "workloads", "runner", "main.ts");
  return { odgm, gateway, runner: { main, nodeArgs: preload }, compiled };
}
