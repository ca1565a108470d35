// JSON.parse rounds numbers to 53 bits, but an entry can hold an Integer of 64. So a property with
// such a number is stored with the text that its writer gave it.
import { utf8Decode } from "#api/base/index.ts";

/** Every number with fewer digits survives JSON.parse. */
const LONG_NUMBER = /\d{16}/;

/** The JSON text of each property that may contain a long number. `payload` is a JSON object. */
export function textsWithLongNumbers(payload: Uint8Array): ReadonlyMap<string, string> {
  const json = utf8Decode(payload) ?? "";
  const texts = new Map<string, string>();
  if (!LONG_NUMBER.test(json)) return texts;
  let [depth, start, colon] = [0, json.indexOf("{") + 1, 0];
  for (let at = start; at < json.length; at += 1) {
    const char = json[at];
    if (char === '"') at = closingQuote(json, at);
    else if (char === "{" || char === "[") depth += 1;
    else if (depth > 0) depth -= char === "}" || char === "]" ? 1 : 0;
    else if (char === ":") colon = at;
    else if (char === "," || char === "}") {
      const key = JSON.parse(json.slice(start, colon)) as string;
      const text = json.slice(colon + 1, at).trim();
      // If a key is repeated, its last value wins.
      if (LONG_NUMBER.test(text) && !text.startsWith('"')) texts.set(key, text);
      else texts.delete(key);
      start = at + 1;
    }
  }
  return texts;
}

function closingQuote(json: string, opening: number): number {
  let at = opening + 1;
  while (at < json.length && json[at] !== '"') at += json[at] === "\\" ? 2 : 1;
  return at;
}
