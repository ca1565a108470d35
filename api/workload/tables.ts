// How the tables of a class are stored: each row is the entry `field/key` of its object.

/** Separates the name of a table from the key of a row. */
export const ROW_SEPARATOR = "/";
/** Rows of all tables of one object. Deletion and slot moves handle an object as a whole. */
export const ROWS_MAX = 100_000;
