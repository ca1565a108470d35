// PostgreSQL in a StatefulSet of one pod on a claim, from the programs of this machine.
import { existsSync } from "node:fs";
import { basename, dirname } from "node:path";

import type { DatabaseAddress } from "#test/support/commits.ts";
import { databasePrograms } from "#test/support/postgres.ts";

import { claimUser } from "./claim-user.ts";
import { loadToolImage } from "./tool-image.ts";
import type { World } from "./world.ts";

const NAME = "database";

/** The volume is formatted once. An unfinished database initialisation is started again. */
const SCRIPT = `set -e
if [ ! -e /data/main ]; then
  rm -rf /data/new
  BIN/initdb -D /data/new -U postgres --auth=trust --no-locale -E UTF8 -k --wal-segsize=1
  echo 'host all all all trust' >> /data/new/pg_hba.conf
  sync
  mv /data/new /data/main
fi
# The kubelet opens the folder to fsGroup at every mount, which PostgreSQL refuses.
chmod 700 /data/main
rm -f /data/main/postmaster.pid
exec BIN/postgres -D /data/main -c 'listen_addresses=*' -c unix_socket_directories=/tmp \\
  -c shared_buffers=16MB -c max_wal_size=16MB -c min_wal_size=2MB -c checkpoint_timeout=30s \\
  -c jit=off -c log_checkpoints=off`;

/** The pod's name. */
export const DATABASE_POD = `${NAME}-0`;

/** Starts a database and returns its address. */
export async function startDatabase(world: World): Promise<DatabaseAddress> {
  const start = await prepareDatabases(world);
  return await start(NAME);
}

/** Loads the image. Returns a function that starts the pod `NAME-0` on the claim `data-NAME-0`. */
export async function prepareDatabases({
  cluster,
  kube,
}: World): Promise<(name: string) => Promise<DatabaseAddress>> {
  const folder = dirname(await databasePrograms());
  const version = basename(folder);
  const library = (name: string): string => `${folder}/lib/${name}.so`;
  const image = await loadToolImage(cluster, {
    name: "postgres",
    programs: [
      ...["initdb", "postgres"].map((name) => `${folder}/bin/${name}`),
      ...["dict_snowball", "plpgsql"].map(library),
    ],
    files: ["UTC", "GMT"].map((zone) => `/usr/share/zoneinfo/${zone}`).filter(existsSync),
    folders: [`/usr/share/postgresql/${version}`],
  });
  const script = SCRIPT.replaceAll("BIN", `${folder}/bin`);
  return async (name) => {
    await kube.apply(JSON.stringify(claimUser({ name, image, script, size: "256Mi" })));
    return {
      psql: `${folder}/bin/psql`,
      host: async () => {
        const address = (await kube.get("pod", `${name}-0`))?.status?.["podIP"];
        if (typeof address === "string") return address;
        throw new Error(`${name}-0 has no address`);
      },
    };
  };
}
