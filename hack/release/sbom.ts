// The software bill of materials: npm's own, of the packages in package-lock.json that images may
// contain. Time and serial number are left out, so that equal sources give an equal file.
import { check } from "#hack/cluster/run.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";

const DEADLINE_MS = 120_000;

interface Bom {
  readonly metadata: { readonly component: object; readonly [key: string]: unknown };
  readonly [key: string]: unknown;
}

/** The software bill of materials, as CycloneDX JSON. */
export async function sbomOf(root: string, name: string, version: string): Promise<string> {
  const argv = ["npm", "sbom", "--sbom-format=cyclonedx", "--package-lock-only", "--omit=dev"];
  const { stdout } = await check(hostRunner, argv, { cwd: root, timeoutMs: DEADLINE_MS });
  const { serialNumber: _, metadata: all, ...bom } = JSON.parse(stdout) as Bom;
  const { timestamp: __, ...metadata } = all;
  // Drop the package URL, because the project is not in a package registry.
  const about = { name, version, type: "application", purl: undefined };
  const component = { ...metadata.component, ...about };
  return `${JSON.stringify({ ...bom, metadata: { ...metadata, component } }, undefined, 2)}\n`;
}
