// Writes manifests whose texts kubectl reads back unchanged. It parses YAML 1.1 with Go's number
// syntax, in which `no`, `0o7` and `0X1F` are not texts, and U+0085 is a line break.
import { Document, Scalar, visit } from "yaml";

/** Go's integers and floats. kubectl removes underscores before it parses them. */
const NUMBER = /^[-+]?(0x[\da-f]+|0o[0-7]+|0b[-+]?[01]+|(\.\d+|\d+(\.\d*)?)(e[-+]?\d+)?)$/i;
/** Characters that kubectl changes or refuses, and that the library does not escape. */
const UNSAFE = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g;

/** One YAML document, without aliases or folded lines. */
export function kubectlYaml(manifest: object): string {
  const document = new Document(manifest, { aliasDuplicateObjects: false, compat: "yaml-1.1" });
  visit(document, {
    Scalar(_key, node) {
      if (typeof node.value === "string" && needsQuotes(node.value))
        node.type = Scalar.QUOTE_DOUBLE;
    },
  });
  return document.toString({ lineWidth: 0 }).replaceAll(UNSAFE, escaped);
}

function needsQuotes(text: string): boolean {
  // kubectl takes a tab at the start of a block for indentation.
  if (/^\s/.test(text)) return true;
  return NUMBER.test(text.replaceAll("_", "")) || text.search(UNSAFE) >= 0;
}

function escaped(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}
