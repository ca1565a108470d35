// The header x-amz-server-side-encryption. A store encrypts all objects or none, so the header
// chooses nothing: it is accepted where the store does what it asks for.
import { refuse, type Refusal } from "./refusal.ts";
import type { Operation } from "./routes.ts";
import type { HeaderMap } from "./target.ts";

const HEADER = "x-amz-server-side-encryption";
const ALGORITHM = "AES256";
const UPLOADS: readonly Operation[] = [
  "PutObject",
  "PostObject",
  "CopyObject",
  "CreateMultipartUpload",
  "UploadPart",
  "UploadPartCopy",
  "CompleteMultipartUpload",
];

/** Refuses a request for encryption that the store would not fulfil. */
export function checkEncryption(
  headers: HeaderMap,
  operation: Operation,
  isEncrypted: boolean,
): Refusal | undefined {
  const asked = headers.get(HEADER);
  if (asked === undefined) return undefined;
  if (!UPLOADS.includes(operation)) {
    return refuse("InvalidArgument", `${HEADER} is for uploads. Leave it out of ${operation}.`);
  }
  if (asked === ALGORITHM && isEncrypted) return undefined;
  return refuse(
    "NotImplemented",
    isEncrypted
      ? `${HEADER} must be ${ALGORITHM}, which is what the store's policy.encryption provides.`
      : `This store does not encrypt. Leave out ${HEADER}, or send ${ALGORITHM} ` +
          "to an S3Store that was created with spec.policy.encryption.",
  );
}

/** The headers with which a successful answer reports encryption, whether asked for or not. */
export function encryptionHeadersOf(
  operation: Operation,
  isEncrypted: boolean,
): Readonly<Record<string, string>> {
  const isRead = operation === "GetObject" || operation === "HeadObject";
  return isEncrypted && (isRead || UPLOADS.includes(operation)) ? { [HEADER]: ALGORITHM } : {};
}
