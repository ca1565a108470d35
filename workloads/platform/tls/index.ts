// The public exports for mutual TLS between our own programs.
export { CallerCredentials } from "./caller.ts";
export { CredentialReader, parseAuthorities } from "./caller-reader.ts";
export type { SaidCaller } from "./caller-reader.ts";
export { exposeExpiry } from "./expiry.ts";
export { isAdmitted, uriNames } from "./identity.ts";
export {
  openTlsFolder,
  readMaterial,
  sameMaterial,
  serverCheck,
  TlsError,
  TlsFolder,
} from "./folder.ts";
export type { TlsFolderOptions, TlsMaterial } from "./folder.ts";
export { allowAddressesAsServerNames } from "./address-names.ts";
