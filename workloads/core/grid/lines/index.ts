// Public face of the JSON lines format.
export { LineError } from "./line-error.ts";
export { LineReader } from "./reader.ts";
export type { LineClass, ReadPiece } from "./reader.ts";
export { LineSplitter } from "./splitter.ts";
export type { NumberedLine } from "./splitter.ts";
export { decodeValue } from "./values.ts";
export { LineWriter } from "./writer.ts";
