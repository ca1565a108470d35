// Parses JSON from outside, and checks the shape of its values.

/** Levels of arrays and objects that recursive code, such as the codec of classes, can follow. */
export const JSON_DEPTH_MAX = 1000;

/** The index of the first bracket beyond {@link JSON_DEPTH_MAX}, if any. Accepts any text. */
export function tooDeepAt(json: string): number | undefined {
  if (json.length <= JSON_DEPTH_MAX) return undefined;
  let depth = 0;
  let isInString = false;
  for (let at = 0; at < json.length; at += 1) {
    const character = json[at];
    if (character === '"') isInString = !isInString;
    else if (isInString) at += Number(character === "\\");
    else if (character === "[" || character === "{") depth += 1;
    else if (character === "]" || character === "}") depth -= 1;
    if (depth > JSON_DEPTH_MAX) return at;
  }
  return undefined;
}

/** The value of a JSON text. Returns undefined, which JSON cannot express, for invalid text. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause: unknown) {
    if (cause instanceof SyntaxError) return undefined;
    throw cause;
  }
}

/** Whether the value is a JSON object. */
export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Whether the value is an array of strings. */
export function isTextList(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((one) => typeof one === "string");
}
