// The S3 protocol: pure parsers and renderers, without HTTP and without a store.
export { checkKeyLength, parseAddress, parseCopySource } from "./address.ts";
export type { Address } from "./address.ts";
export {
  CHECKSUM_ALGORITHMS,
  checksumHeaderOf,
  combineCrcs,
  CRCS,
  isCrc,
  parseAlgorithm,
  parseChecksumScheme,
  parseStatedChecksum,
} from "./checksum.ts";
export type { ChecksumAlgorithm, StatedChecksum } from "./checksum.ts";
export { ChunkedDecoder } from "./chunked.ts";
export { NOT_SIGNED, parseClaim, parseFormClaim, verifyClaim, verifyFormClaim } from "./claim.ts";
export type { Claim } from "./claim.ts";
export { judgeConditions, parseCopyRange, parseRange, unquoted } from "./conditions.ts";
export type { ByteRange } from "./conditions.ts";
export { corsHeadersOf } from "./cors.ts";
export {
  parseCompleteDocument,
  parseDeleteDocument,
  parsePartNumber,
  parseVersioningDocument,
} from "./documents.ts";
export type { ListedPart } from "./documents.ts";
export { checkEncryption, encryptionHeadersOf } from "./encryption.ts";
export { parseFormFields, parseFormHeaders } from "./form-fields.ts";
export type { FormFields } from "./form-fields.ts";
export { checkFormPolicy, parseFormPolicy } from "./form-policy.ts";
export type { SizeRange } from "./form-policy.ts";
export { checkHeaders, parseOverrides, parseStoredHeaders, withQueryHeaders } from "./headers.ts";
export { parsePayload } from "./payload.ts";
export type { Payload } from "./payload.ts";
export { isRefusal, refuse, statusOf } from "./refusal.ts";
export type { Refusal, S3ErrorCode } from "./refusal.ts";
export { isPlainRead, parseOperation } from "./routes.ts";
export type { Operation } from "./routes.ts";
export { presign, PRESIGNED_SECONDS_MAX, signingKeyOf } from "./signature.ts";
export type { PresignRequest, Signer, SigningHashes } from "./signature.ts";
export { parseTagDocument, parseTagHeader } from "./tags.ts";
export { parseTarget, uriEncode, uriEncodePath } from "./target.ts";
export type { HeaderMap, RequestHead } from "./target.ts";
export {
  element,
  field,
  renderDocument,
  renderError,
  renderTextDocument,
  XML_DECLARATION,
} from "./xml.ts";
export type { Xml, XmlChildren, XmlNode } from "./xml.ts";
