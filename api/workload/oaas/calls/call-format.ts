// The format of stored calls. Format 2 adds holders of objects, ordered sends and receipts with
// owners. Ordinary traffic writes them, and a release that knows only format 1 then refuses the
// data. So members write format 2 only if their generation allows it.

/** The newest format, which this release's members and runners support. */
export const CALL_FORMAT = 2;

/** The format that every release reads. Generations and reports state it as 0, or not at all. */
export const FIRST_CALL_FORMAT = 1;

/**
 * The key that a nested call has under format 1. Its caller may have run under that format without
 * leaving a record, so the target continues a call that it knows by this key. Only classes set it.
 */
export const FORMER_KEY_HEADER = "x-oprc-former-key";

/** Whether a generation allows {@link CALL_FORMAT}, or a member or runner supports it. */
export function hasCallFormat(of: { readonly callFormat?: number | undefined }): boolean {
  return (of.callFormat ?? 0) >= CALL_FORMAT;
}
