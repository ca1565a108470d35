// The change feed of an index: the effects of its committed batches, in their order. The journal
// copies them to the store's disks. See docs/design/s3.md.
import type { IndexBatch } from "./port.ts";

/** A point in the order of an index's batches. */
export interface IndexPosition {
  /** Names one line of states. An index that was created again or restored has another one. */
  readonly history: string;
  /** Grows with every batch that changes something, by one or more. All replicas agree on it. */
  readonly sequence: number;
  /**
   * Identifies the content. An index that is started from older copies of its volumes keeps its
   * history and uses sequences again. So a position that has lost its digest gets a gap.
   */
  readonly digest?: string | undefined;
}

/** What a committed batch has changed. Removals follow the entries. */
export type IndexEffect = Pick<IndexBatch, "set" | "remove">;

/**
 * - changes: the effects of all batches after the given position, up to `through`. Together they
 *   are within `INDEX_LIMITS.batchBytes`. With `more` false, they include every batch that had
 *   taken effect when the call began.
 * - gap: the index does not have all those effects. `head` includes every batch that had taken
 *   effect when the call began, and every later read sees all batches up to it.
 */
export type IndexChanges =
  | {
      readonly kind: "changes";
      readonly effects: readonly IndexEffect[];
      readonly through: IndexPosition;
      readonly more: boolean;
    }
  | { readonly kind: "gap"; readonly head: IndexPosition };

/** An index that remembers its recent batches. */
export interface IndexFeed {
  /** Answers at once, and always with a gap if `after` is undefined. Throws IndexError. */
  changes(after: IndexPosition | undefined): Promise<IndexChanges>;
}
