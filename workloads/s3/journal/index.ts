// The public exports of the journal.
export { JOURNAL_TUNING, type JournalTuning } from "./context.ts";
export { Journal, type JournalOptions } from "./journal.ts";
export { journalKeyCheck } from "./state.ts";
