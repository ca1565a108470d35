// The meaning of an import of a .wasm file, in a bundle and in `oaas test`.

/** A module whose default export is the compiled `WebAssembly.Module` of these bytes. */
export function wasmModuleText(bytes: Buffer): string {
  const base64 = bytes.toString("base64");
  return `export default new WebAssembly.Module(Buffer.from("${base64}", "base64"));`;
}
