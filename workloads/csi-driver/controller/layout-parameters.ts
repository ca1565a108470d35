// The parameters of a StorageClass that spread its volumes over several targets.
import { CHUNK_SIZES, type ChunkSize, type StoragePolicy } from "#api/rawstor/v1alpha1/index.ts";
import { STRIPES_MAX } from "#api/workload/rawstor/volume/volume-stripes.ts";

import { invalid } from "../refusals.ts";

/** How the volumes of a class are divided into chunks and stripes. */
export interface ClassLayout {
  readonly chunkSize?: ChunkSize;
  /** The number of stripes; 0 lets the operator choose. */
  readonly targets?: number;
}

/** Throws INVALID_ARGUMENT that names the first bad parameter. */
export function parseLayout(parameters: Readonly<Record<string, string>>): ClassLayout {
  const { chunkSize: text, targets } = parameters;
  const chunkSize = CHUNK_SIZES.find((one) => one === text);
  if (text !== undefined && chunkSize === undefined) {
    const valid = "Whole nor a power of two from 1Mi to 1Ti, such as 4Mi";
    throw invalid(`parameters.chunkSize: "${text}" is neither ${valid}`);
  }
  if (targets !== undefined && (!/^\d\d?$/.test(targets) || Number(targets) > STRIPES_MAX)) {
    const valid = `a number from 0 to ${String(STRIPES_MAX)}`;
    throw invalid(`parameters.targets: "${targets}" is not ${valid}`);
  }
  if (Number(targets) > 1 && (chunkSize ?? "Whole") === "Whole") {
    throw invalid("parameters.targets: a whole copy is on one target; also set chunkSize");
  }
  return {
    ...(chunkSize === undefined ? {} : { chunkSize }),
    ...(targets === undefined ? {} : { targets: Number(targets) }),
  };
}

/** The layout as fields of a RawstorVolume's policy. */
export function layoutPolicyOf({
  chunkSize,
  targets,
}: ClassLayout): Pick<StoragePolicy, "chunkSize" | "distribution"> {
  return {
    ...(chunkSize === undefined ? {} : { chunkSize }),
    ...(targets === undefined ? {} : { distribution: { targets } }),
  };
}
