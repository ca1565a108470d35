// Keeps OaaS and Rawstor apart: a file of one product imports no file of the other. S3 is built on
// both, so it belongs to neither, like shared code, the command line, the console, tests and tools.
// Source: docs/ARCHITECTURE.md, "Layers".
import type { FileFacts, Finding } from "../model.ts";
import { isTestOnly, resolveImport } from "./layers.ts";

const PRODUCTS = [
  {
    name: "OaaS",
    folders: [
      ...["api/convert", "api/oaas", "api/workload/oaas", "operators/oaas"],
      ...["controllers/class-runtime", "controllers/environment", "controllers/issuer"],
      ...["controllers/odgm-backup", "controllers/odgm-collection", "controllers/opackage"],
      ...["workloads/core/grid", "workloads/gateway", "workloads/odgm"],
      ...["workloads/runner", "workloads/sdk"],
    ],
  },
  {
    name: "Rawstor",
    folders: [
      ...["api/rawstor", "api/workload/rawstor", "operators/rawstor"],
      ...["controllers/ost-target", "controllers/rawstor-volume"],
      ...["workloads/core/rawstor", "workloads/csi-driver", "workloads/mds"],
      ...["workloads/ost", "workloads/rawstor"],
    ],
  },
] as const;

/** The files of S3 that lie in Rawstor's folders, because its kinds are in the group rawstor.io. */
const S3_FILE = /^(api|operators)\/rawstor\/(.*\/)?s3[-/.]/;

/** Imports from one product into the other, imports of types included. */
export function checkProducts(files: readonly FileFacts[]): readonly Finding[] {
  return files.flatMap(({ path, syntax }) => {
    const own = productOf(path);
    if (own === undefined) return [];
    return (syntax?.imports ?? []).flatMap(({ specifier, line }): readonly Finding[] => {
      const target = resolveImport(path, specifier);
      if (target === undefined) return [];
      const other = productOf(target);
      if (other === undefined || other === own) return [];
      const message = `${own} may not import ${other} (${target})`;
      return [{ rule: "products", path, line, message }];
    });
  });
}

function productOf(path: string): string | undefined {
  if (isTestOnly(path) || S3_FILE.test(path)) return undefined;
  return PRODUCTS.find(({ folders }) => folders.some((one) => path.startsWith(`${one}/`)))?.name;
}
