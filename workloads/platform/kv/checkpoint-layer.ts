import type { Checkpoint, Layer } from "#workloads/core/grid/store/index.ts";
import { byteText, textBytes } from "#workloads/core/grid/store/index.ts";

const AFTER_ALL = "\u00ff".repeat(1_600);

/** Presents the checkpoint as the oldest layer of a merged read. */
export function checkpointLayer(checkpoint: Checkpoint): Layer {
  return {
    page: ({ start, end }, options, isHidden) =>
      checkpoint
        .page(
          { start: textBytes(start), end: textBytes(end ?? AFTER_ALL) },
          options,
          isHidden && ((key) => isHidden(byteText(key))),
        )
        .map(({ key, sealed }) => ({ text: byteText(key), key, sealed })),
  };
}
