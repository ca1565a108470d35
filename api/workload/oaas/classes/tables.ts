// How the tables of a class are stored: each row is the entry `field/key` of its object.

/** Separates the name of a table from the key of a row. */
export const ROW_SEPARATOR = "/";
/** Rows of all tables of one object. Deletion and slot moves handle an object as a whole. */
export const ROWS_MAX = 100_000;
/** A read of a whole object is refused if it would return more rows of tables than this. */
export const WHOLE_READ_ROWS_MAX = 10_000;
/** The same limit for the bytes of those rows, which must fit into one gRPC message. */
export const WHOLE_READ_BYTES_MAX = 12 * 1024 * 1024;

/** The JSON value that marks a table. It is stored in the entry that has the table's name. */
export const TABLE_MARKER = '{"$table":true}';
