// Knative Serving from its published Go module, in the version that go/go.mod names.
import { join } from "node:path";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";
import { buildGoProgram } from "#test/support/go-program.ts";

const module = join(import.meta.dirname, "go");

/** Path of the CRD of Knative Services. */
export async function serviceCrdPath(): Promise<string> {
  const argv = ["go", "mod", "download", "-json", "knative.dev/serving"];
  const { stdout } = await check(hostRunner, argv, { cwd: module });
  const { Dir: folder } = JSON.parse(stdout) as { readonly Dir: string };
  return join(folder, "config", "core", "300-resources", "service.yaml");
}

/** Builds Knative's validation. It returns the errors and warnings about a Service, or "". */
export async function buildValidation(): Promise<(service: object) => Promise<string>> {
  const say = (line: string): void => void process.stderr.write(`knative: ${line}\n`);
  const program = await buildGoProgram({ name: "knative-validation", module, main: "." }, say);
  return async (service) =>
    (await check(hostRunner, [program], { input: JSON.stringify(service) })).stdout;
}
