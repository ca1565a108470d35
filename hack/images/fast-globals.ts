// Bundled into every program, where these exports replace the globals of the same names. Node
// defines those as accessors, which V8 calls on every use, and a call uses them dozens of times.
export { Buffer } from "node:buffer";
export { performance } from "node:perf_hooks";
