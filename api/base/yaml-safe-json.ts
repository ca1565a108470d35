/** JSON allows these unescaped, but a YAML parser refuses them or takes them as line breaks. */
const NOT_IN_YAML = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g;

/**
 * JSON text that means the same when parsed as YAML, which is how the API server reads a
 * server-side apply.
 */
export function yamlSafeJson(value: unknown): string {
  return JSON.stringify(value).replace(
    NOT_IN_YAML,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
