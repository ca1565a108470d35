// Public face of the S3 protocol: pure parsers and renderers without HTTP and without a store.
export { parseClaim, verifyClaim } from "./claim.ts";
export type { Claim } from "./claim.ts";
export { isRefusal, refuse, statusOf } from "./refusal.ts";
export type { Refusal, S3ErrorCode } from "./refusal.ts";
export { presign, PRESIGNED_SECONDS_MAX, signingKeyOf } from "./signature.ts";
export type { PresignRequest, Signer, SigningHashes } from "./signature.ts";
export { parseTarget, uriEncode, uriEncodePath } from "./target.ts";
export type { HeaderMap, RequestHead } from "./target.ts";
