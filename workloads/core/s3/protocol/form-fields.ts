// The fields of a POST form, which stand for the key and the headers of a PUT.
// Source: Amazon S3 API Reference, "POST Object".
import { checkKeyLength } from "./address.ts";
import { HEADER_NAME, parseHeaderValue, SIGNING } from "./headers.ts";
import { isRefusal, refuse, type Refusal } from "./refusal.ts";
import { CONTENT_HEADERS } from "./routes.ts";
import type { HeaderMap } from "./target.ts";

/** The text of the fields before the file, by lower-case name. */
export type FormFields = ReadonlyMap<string, string>;

/** The fields as the policy judges them: with `${filename}` replaced, and with the URL's bucket. */
export function parseFormFields(
  sent: FormFields,
  fileName: string,
  bucket: string,
): FormFields | Refusal {
  const tooLong = checkKeyLength(fileName, "The file's name");
  if (tooLong !== undefined) return tooLong;
  const fields = new Map<string, string>();
  for (const [name, text] of sent) fields.set(name, text.split("${filename}").join(fileName));
  if ((fields.get("key") ?? "") === "") {
    return refuse("InvalidArgument", "The form needs a field key with text, before its file.");
  }
  if ((fields.get("bucket") ?? bucket) !== bucket) {
    return refuse("AccessDenied", `The form's field bucket must be ${bucket}, as in its URL.`);
  }
  return fields.set("bucket", bucket);
}

/** The headers that the fields stand for. They still need the checks of any request's headers. */
export function parseFormHeaders(fields: FormFields): HeaderMap | Refusal {
  const headers = new Map<string, string>();
  for (const [field, text] of fields) {
    const name = field === "acl" ? "x-amz-acl" : field;
    const isHeader = /^(x-amz-|if-|content-md5$)/.test(name) || CONTENT_HEADERS.includes(name);
    if (!isHeader || SIGNING.test(name)) continue;
    if (!HEADER_NAME.test(name)) {
      return refuse("InvalidArgument", `The field ${field} must be named like an HTTP header.`);
    }
    const value = parseHeaderValue(field, text);
    if (isRefusal(value)) return value;
    headers.set(name, value);
  }
  return headers;
}
