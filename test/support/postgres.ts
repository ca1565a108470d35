// Provides PostgreSQL. If it is missing, it is installed like the cluster's own programs.
import { existsSync, readdirSync } from "node:fs";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { ensureHostPrograms } from "#hack/cluster/host-packages.ts";

/** The folder in which Debian and Ubuntu install PostgreSQL, with a subfolder for each version. */
const VERSIONS = "/usr/lib/postgresql";

/** Returns the folder with the programs of the newest PostgreSQL version. */
export async function databasePrograms(): Promise<string> {
  const program = {
    program: "postgres",
    places: versions().map((version) => `${VERSIONS}/${version}/bin/postgres`),
    package: "postgresql",
    purpose: "is the database on a volume",
  };
  await ensureHostPrograms(hostRunner, (line) => process.stderr.write(`${line}\n`), [program]);
  return `${VERSIONS}/${versions().at(-1) ?? ""}/bin`;
}

function versions(): readonly string[] {
  if (!existsSync(VERSIONS)) return [];
  return readdirSync(VERSIONS).sort((a, b) => Number(a) - Number(b));
}
