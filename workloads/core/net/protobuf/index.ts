// Reads and writes protobuf fields without generated message classes.
export { scanFields, WireReader, WireWriter } from "./wire.ts";
