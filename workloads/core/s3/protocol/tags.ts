// The tags of an object, from the header x-amz-tagging or from a Tagging document.
// Source: Amazon S3 User Guide, "Categorizing your objects using tags".
import { refuse, type Refusal } from "./refusal.ts";
import { uriDecode, type HeaderMap } from "./target.ts";
import type { XmlNode } from "./xml.ts";

type Tag = readonly [key: string, value: string];

const TAGS_MAX = 10;
/** As in S3, lengths count units of UTF-16. */
const KEY_LENGTH_MAX = 128;
const VALUE_LENGTH_MAX = 256;
const TAG_TEXT = /^[\p{L}\p{M}\p{N}\p{Z}_.:/=+@-]*$/u;

/** The tags of x-amz-tagging, which is encoded like a query, ordered by key. */
export function parseTagHeader(headers: HeaderMap): readonly Tag[] | Refusal {
  const tags: Tag[] = [];
  for (const pair of (headers.get("x-amz-tagging") ?? "").replaceAll("+", " ").split("&")) {
    if (pair === "") continue;
    const [first = "", ...rest] = pair.split("=");
    const [key, value] = [uriDecode(first), uriDecode(rest.join("="))];
    if (key === undefined || value === undefined) {
      return refuse("InvalidArgument", "x-amz-tagging must be percent-encoded UTF-8, as a=1&b=2.");
    }
    tags.push([key, value]);
  }
  return checked(tags);
}

/** The tags of a Tagging document, ordered by key. */
export function parseTagDocument(root: XmlNode): readonly Tag[] | Refusal {
  const [set, other] = root.children;
  if (root.name !== "Tagging" || set?.name !== "TagSet" || other !== undefined) {
    return refuse("MalformedXML", "The document must be a Tagging with one TagSet.");
  }
  const tags: Tag[] = [];
  for (const { name, children } of set.children) {
    const [key, value] = ["Key", "Value"].map(
      (wanted) => children.find((one) => one.name === wanted && one.children.length === 0)?.text,
    );
    if (name !== "Tag" || children.length !== 2 || key === undefined || value === undefined) {
      return refuse("MalformedXML", "Each Tag of the TagSet must have one Key and one Value.");
    }
    tags.push([key, value]);
  }
  return checked(tags);
}

function checked(tags: readonly Tag[]): readonly Tag[] | Refusal {
  const invalid = (message: string): Refusal => refuse("InvalidTag", message);
  if (tags.length > TAGS_MAX) return invalid(`An object may have at most ${TAGS_MAX} tags.`);
  const keys = new Set<string>();
  for (const [key, value] of tags) {
    if (key === "" || key.length > KEY_LENGTH_MAX) {
      return invalid(`A tag's key must have 1 to ${KEY_LENGTH_MAX} characters.`);
    }
    if (value.length > VALUE_LENGTH_MAX) {
      return invalid(`A tag's value may have at most ${VALUE_LENGTH_MAX} characters.`);
    }
    if (!TAG_TEXT.test(key) || !TAG_TEXT.test(value)) {
      const allowed = "letters, digits, spaces and _ . : / = + - @";
      return invalid(`The tag ${JSON.stringify(key)} may contain only ${allowed}.`);
    }
    if (key.startsWith("aws:")) return invalid(`The tag "${key}" must not begin with aws:.`);
    if (keys.has(key)) return invalid(`The tag "${key}" may appear only once.`);
    keys.add(key);
  }
  return tags.toSorted(([left], [right]) => (left < right ? -1 : 1));
}
