// Numbers as Java writes them: a double has an exponent (`9.9E-01`) or a fraction (`1.0`) also
// where it is whole. They are rewritten digit for digit, so nothing is rounded.

/**
 * A number with a larger exponent is outside every range, and expanding it would only waste memory.
 */
const EXPONENT_MAX = 400;

/** The number without exponent: "9.9E-01" is "0.99". Any other text is returned as it is. */
export function withoutExponent(text: string): string {
  const match = /^(-?)([0-9]+)(?:\.([0-9]*))?[eE]([-+]?[0-9]+)$/.exec(text);
  if (match === null) return text;
  const [, sign = "", whole = "", fraction = "", exponent = ""] = match;
  if (Math.abs(Number(exponent)) > EXPONENT_MAX) return text;
  const point = whole.length + Number(exponent);
  const digits = "0".repeat(Math.max(0, -point)) + (whole + fraction).padEnd(point, "0");
  const before = digits.slice(0, Math.max(0, point)).replace(/^0+/, "") || "0";
  const after = digits.slice(Math.max(0, point)).replace(/0+$/, "");
  return after === "" ? sign + before : `${sign}${before}.${after}`;
}
