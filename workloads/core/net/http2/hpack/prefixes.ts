// The bit patterns of the first byte of a representation (RFC 7541 section 6).

/** Starts an indexed field. */
export const INDEXED = 0x80;
/** The bits of its index. */
export const INDEXED_MASK = 0x7f;
/** Starts a literal that enters the dynamic table. */
export const INCREMENTAL = 0x40;
/** The bits of the index of its name. */
export const INCREMENTAL_MASK = 0x3f;
/** Starts an update of the size of the dynamic table. */
export const SIZE_UPDATE = 0x20;
/** The bits of that size. */
export const SIZE_UPDATE_MASK = 0x1f;
/** The bits of the index of the name, in a literal that does not enter the table. */
export const LITERAL_MASK = 0x0f;
