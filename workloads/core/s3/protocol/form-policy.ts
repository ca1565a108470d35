// The policy of a POST form. Only the policy is signed, so its conditions must cover every field.
// Source: Amazon S3 API Reference, "POST Policy".
import type { FormFields } from "./form-fields.ts";
import { refuse, type Refusal } from "./refusal.ts";

/** The sizes that a form's file may have, both inclusive. */
export interface SizeRange {
  readonly minBytes: number;
  readonly maxBytes: number;
}

interface Match {
  readonly operator: "eq" | "starts-with";
  /** The field's name, in lower case. */
  readonly name: string;
  readonly value: string;
}

/** A parsed policy. Its range is the intersection of all its content-length-range conditions. */
export interface FormPolicy extends SizeRange {
  readonly expiresMs: number;
  readonly matches: readonly Match[];
}

const EXPIRATION = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,9})?(Z|\+00:00)$/;
const NEEDS_NO_CONDITION = /^(policy$|x-amz-signature$|x-ignore-)/;
/** The escapes that a policy has beyond those of JSON. */
const ESCAPES: Readonly<Record<string, string>> = { "\\$": "$", "\\v": "\\u000b" };

/** Parses the text of a policy. An unknown element or condition is refused, never ignored. */
export function parseFormPolicy(text: string): FormPolicy | Refusal {
  const invalid = (rule: string): Refusal => refuse("InvalidPolicyDocument", `The policy${rule}.`);
  let document: unknown;
  try {
    document = JSON.parse(text.replace(/\\./g, (escape) => ESCAPES[escape] ?? escape));
  } catch {
    return invalid(" must be JSON in UTF-8, encoded as base64");
  }
  const { expiration, conditions, ...others } = (document ?? {}) as Record<string, unknown>;
  if (!Array.isArray(conditions) || Object.keys(others).length > 0) {
    return invalid(" must have an expiration and a list of conditions, and nothing else");
  }
  const isTime = typeof expiration === "string" && EXPIRATION.test(expiration);
  const expiresMs = isTime ? Date.parse(expiration) : NaN;
  if (Number.isNaN(expiresMs)) return invalid("'s expiration must be YYYY-MM-DDTHH:MM:SSZ");
  const matches: Match[] = [];
  let [minBytes, maxBytes] = [0, Infinity];
  for (const given of conditions) {
    const condition = parseCondition(given);
    if (condition === undefined) {
      return invalid(
        `'s conditions[${conditions.indexOf(given)}] must be {"FIELD": "TEXT"}, ` +
          '["eq" or "starts-with", "$FIELD", "TEXT"] or ["content-length-range", MIN, MAX]',
      );
    }
    if ("operator" in condition) matches.push(condition);
    else {
      minBytes = Math.max(minBytes, condition.minBytes);
      maxBytes = Math.min(maxBytes, condition.maxBytes);
    }
  }
  return { expiresMs, matches, minBytes, maxBytes };
}

function parseCondition(given: unknown): Match | SizeRange | undefined {
  if (typeof given !== "object" || given === null) return undefined;
  const terms: readonly unknown[] = Array.isArray(given)
    ? given
    : Object.entries(given).flatMap(([name, value]): unknown[] => ["eq", `$${name}`, value]);
  const texts = terms.filter((term) => typeof term === "string" || typeof term === "number");
  if (terms.length !== 3 || texts.length !== 3) return undefined;
  const [kind = "", left = "", right = ""] = texts.map(String);
  const operator = kind.toLowerCase();
  if (operator === "content-length-range") {
    const areSizes = /^\d+$/.test(left) && /^\d+$/.test(right);
    return areSizes ? { minBytes: Number(left), maxBytes: Number(right) } : undefined;
  }
  if ((operator !== "eq" && operator !== "starts-with") || !left.startsWith("$")) return undefined;
  return { operator, name: left.slice(1).toLowerCase(), value: right };
}

/** Undefined if the policy admits these fields now. The caller checks the file's size. */
export function checkFormPolicy(
  { expiresMs, matches }: FormPolicy,
  fields: FormFields,
  nowMs: number,
): Refusal | undefined {
  if (nowMs > expiresMs) return refuse("AccessDenied", "The form's policy has expired.");
  const failed = matches.find((match) => !holds(match, fields.get(match.name)));
  if (failed !== undefined) {
    const condition = JSON.stringify([failed.operator, `$${failed.name}`, failed.value]);
    return refuse("AccessDenied", `The form does not meet its policy's condition ${condition}.`);
  }
  const covered = new Set(matches.map(({ name }) => name));
  const extra = [...fields.keys()].find(
    (one) => !covered.has(one) && !NEEDS_NO_CONDITION.test(one),
  );
  if (extra === undefined) return undefined;
  return refuse("AccessDenied", `The policy needs a condition for the form's field ${extra}.`);
}

function holds({ operator, name, value }: Match, given: string | undefined): boolean {
  if (given === undefined) return false;
  if (operator === "eq") return given === value;
  // A browser obeys the last of several content types, so each one must match.
  const items = name === "content-type" ? given.split(",").map((one) => one.trim()) : [given];
  return items.every((item) => item.startsWith(value));
}
