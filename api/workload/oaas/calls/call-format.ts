// The format of stored calls. Format 2 adds holders of objects, ordered sends and receipts with
// owners. Format 3 adds seeds, canonical keys and the notices of workflows. Ordinary traffic writes
// these records, and a release that does not know their format then refuses the data. So members
// write a format only if their generation allows it.

/** The newest format, which this release's members and runners support. */
export const CALL_FORMAT = 3;

/** The newest format that release 0.2.0 reads. */
export const SECOND_CALL_FORMAT = 2;

/** The format that every release reads. Generations and reports state it as 0, or not at all. */
export const FIRST_CALL_FORMAT = 1;

/**
 * The key that a nested call has under format 1. Its caller may have run under that format without
 * leaving a record, so the target continues a call that it knows by this key. Only classes set it.
 * Under format 3 the header carries another key; see derived-keys.ts.
 */
export const FORMER_KEY_HEADER = "x-oprc-former-key";

/** The format that a generation allows, a member or runner supports, or a backup's file has. */
export function callFormatOf(of: { readonly callFormat?: number | undefined }): number {
  return Math.max(FIRST_CALL_FORMAT, of.callFormat ?? 0);
}
