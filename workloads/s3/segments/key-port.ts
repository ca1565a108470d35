// What a store needs from encrypted segments to wrap its root key and to change the passphrase.
import type { KeyRing } from "#workloads/rawstor/index.ts";

/** The key checks in the first blocks of the journal's volumes. */
export interface JournalChecks {
  /** Distinct, from the newest volume to the oldest. */
  readonly checks: readonly string[];
  /** Why a volume could not be asked; undefined if all were. */
  readonly failure?: Error | undefined;
}

/** The keys of one gateway. */
export interface SegmentKeys {
  readonly ring: KeyRing;
  /** `spec.passphraseChange` of the store when this gateway started. */
  readonly changeId: string | undefined;
  /** The answer may be some seconds old. */
  readJournalChecks(): Promise<JournalChecks>;
  /** Sets what a read awaits when it lacks the key of a chunk, before it tries once more. */
  onMissingKey(load: () => Promise<void>): void;
}
