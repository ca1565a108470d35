// The decisions about a chain of layers, without any storage. A chain is an array, oldest first.
// The index `chain.length` stands for the live object. layer-port.ts describes the whole scheme.
import { LAYERS_MAX, type LayerIdentity, type LayerState, type NewLayer } from "./layer-port.ts";

/** The fields of a layer that the decisions about its chain need. */
export interface ChainLayer extends LayerIdentity {
  readonly state: LayerState;
}

/** The decision on a request to create a layer. */
export type LayerPlan =
  | { readonly kind: "insert"; readonly index: number }
  | { readonly kind: "exists" }
  | { readonly kind: "refused"; readonly message: string };

/**
 * The most layers that may be awaiting deletion. It bounds the length of a chain while deletions
 * lag behind.
 */
const DELETING_MAX = LAYERS_MAX;

/** Decides whether and where a layer joins the chain of a live object of `liveBytes`. */
export function planLayer(
  chain: readonly ChainLayer[],
  liveBytes: number,
  wanted: NewLayer,
): LayerPlan {
  const same = chain.find(({ name }) => name === wanted.name);
  const problem =
    same === undefined ? problemOfPlace(chain, liveBytes, wanted) : problemOfRepeat(same, wanted);
  if (problem !== undefined)
    return { kind: "refused", message: `layer ${wanted.name}: ${problem}` };
  if (same !== undefined) return { kind: "exists" };
  const above = chain.findIndex(({ sequence }) => sequence > wanted.sequence);
  return { kind: "insert", index: above === -1 ? chain.length : above };
}

function problemOfRepeat(same: ChainLayer, wanted: NewLayer): string | undefined {
  if (same.state === "deleting") return "it is being deleted; use a new name";
  if (same.sequence !== wanted.sequence || same.sizeBytes !== wanted.sizeBytes) {
    return "it exists with another sequence or sizeBytes; use a new name";
  }
  const isUnfinished = same.state === "filling" && wanted.state === "complete";
  return isUnfinished ? "it exists and is still being filled" : undefined;
}

function problemOfPlace(
  chain: readonly ChainLayer[],
  liveBytes: number,
  { sequence, sizeBytes, state }: NewLayer,
): string | undefined {
  const kept = chain.filter((layer) => layer.state !== "deleting");
  const older = kept.findLast((layer) => layer.sequence <= sequence);
  const newer = kept.find((layer) => layer.sequence > sequence);
  if (kept.length >= LAYERS_MAX) return `an object has at most ${LAYERS_MAX} layers; delete one`;
  if (chain.length - kept.length >= DELETING_MAX) return "too many deletions are still running";
  if (older?.sequence === sequence) return `sequence: layer ${older.name} has it already`;
  const top = chain.at(-1);
  if (state === "complete" && top !== undefined && top.sequence > sequence) {
    return `sequence: a complete layer must be newer than layer ${top.name}`;
  }
  const [least, most] = [older?.sizeBytes ?? 0, newer?.sizeBytes ?? liveBytes];
  if (sizeBytes >= least && sizeBytes <= most) return undefined;
  return `sizeBytes: must be from ${least} to ${most} at this place in the chain`;
}

/**
 * The layers to ask, newest first, before the member at `index` changes a grain. If none of them
 * holds the grain, it is copied into the last one, which is the only one that is not being deleted.
 * Empty if no older layer needs the grain.
 */
export function keepersOf<T extends ChainLayer>(chain: readonly T[], index: number): readonly T[] {
  const keeper = chain.findLastIndex((layer, at) => at < index && layer.state !== "deleting");
  return keeper === -1 ? [] : chain.slice(keeper, index).reverse();
}

/** The layer at `index` and all newer ones below `base`; see `TargetLayer.heldRanges`. */
export function membersBetween<T extends ChainLayer>(
  chain: readonly T[],
  index: number,
  base: string | undefined,
): readonly T[] {
  const end = chain.findIndex(
    (layer, at) => at > index && layer.name === base && layer.state !== "deleting",
  );
  return chain.slice(index, end === -1 ? chain.length : end);
}
