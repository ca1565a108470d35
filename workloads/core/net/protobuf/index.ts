// Reads and writes protobuf fields without generated message classes, and encodes whole messages.
export { encoded } from "./messages.ts";
export { scanFields, WireReader, WireWriter } from "./wire.ts";
