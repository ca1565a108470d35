// `mds reconstruct`: lists the volumes that the targets have, and with --write stores their maps.
import { errorMessage } from "#api/base/index.ts";

import { clusterOf } from "../program.ts";
import { inStoringOrder, wholeIdOf } from "./plan.ts";
import { editMaps, findVolumes, ReconstructError, storeMap } from "./reconstruct.ts";
import { asComplete, incompleteStores, withMissingMarks } from "./s3-stores.ts";
import { volumeTable } from "./table.ts";

/** The flags of the command, including the program's own. */
export interface ReconstructFlags {
  readonly keyFile: string;
  readonly kubeconfig?: string;
  readonly write?: boolean;
  readonly without: readonly string[];
  /** The volumes to reconstruct, each with all its stripes. Empty means all volumes. */
  readonly volume: readonly string[];
}

/** Returns the exit code: 0 if every map exists, or would exist after --write. */
export async function reconstruct(
  flags: ReconstructFlags,
  print: (text: string) => void = (text) => process.stdout.write(`${text}\n`),
): Promise<number> {
  const { keyFile, without, volume: wanted, write: isWritten = false } = flags;
  try {
    const cluster = clusterOf(flags.kubeconfig);
    const all = await findVolumes({ cluster, keyFile, without });
    const unknown = wanted.filter((id) => all.every((one) => one.id !== id));
    if (unknown.length > 0) {
      throw new ReconstructError(`--volume: no target has ${unknown.join(", ")}`);
    }
    const wholeIds = new Set(all.filter(({ id }) => wanted.includes(id)).map(wholeIdOf));
    const volumes = wanted.length === 0 ? all : all.filter((one) => wholeIds.has(wholeIdOf(one)));
    print(volumeTable(volumes));
    const due = volumes.filter(({ step }) => step.kind === "create" || step.kind === "correct");
    const refused = volumes.filter(({ step }) => step.kind === "refuse").length;
    const incomplete = incompleteStores(all, due);
    if (isWritten) {
      for (const volume of inStoringOrder(due)) await storeMap(cluster, volume);
      const byId = new Map(all.map((one) => [one.id, one]));
      await editMaps(cluster, (map) => withMissingMarks(map, byId.get(map.metadata.name ?? "")));
      await editMaps(cluster, (map) => asComplete(map, incomplete));
    }
    const done = isWritten ? "stored" : "to be stored: run it again with --write";
    const total = volumes.filter(({ step }) => step.kind !== "skip").length;
    print(`\n${due.length} of ${total} maps ${done}`);
    for (const store of incomplete) print(`S3Store ${store} still lacks some of its maps`);
    return refused === 0 ? 0 : 1;
  } catch (cause: unknown) {
    print(`error: ${errorMessage(cause)}`);
    return 1;
  }
}
