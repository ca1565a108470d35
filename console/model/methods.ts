// Reads the methods of a class from its package's OpenAPI document, and makes their arguments from
// the fields of a form. Limits and patterns are left to the class, which validates every call.
import { parseJson } from "#api/base/index.ts";

/** The part of JSON Schema that a form uses. */
export interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly enum?: readonly unknown[];
  readonly description?: string;
  readonly default?: unknown;
  readonly minimum?: number;
  readonly maximum?: number;
}

interface Operation {
  readonly "x-oaas-class"?: string;
  readonly "x-oaas-function"?: string;
  readonly "x-oaas-readonly"?: boolean;
  readonly "x-oaas-durable"?: boolean;
  readonly "x-oaas-input-problem"?: string;
  readonly requestBody?: {
    readonly content?: Readonly<Record<string, { readonly schema?: Schema }>>;
  };
}

/** The part of an OpenAPI document that describes methods. */
export interface ApiDocument {
  readonly paths?: Readonly<Record<string, { readonly post?: Operation }>>;
  readonly components?: { readonly schemas?: Readonly<Record<string, Schema>> };
}

/** One property of an argument. All controls but `text` hold JSON. */
export interface Field {
  readonly name: string;
  readonly control: "text" | "number" | "choice" | "json";
  readonly choices: readonly unknown[];
  readonly isRequired: boolean;
  readonly hint: string;
}

/** A method has fields if its input schema describes an object. */
export interface Method {
  readonly name: string;
  readonly hint: string;
  readonly needsObject: boolean;
  readonly fields: readonly Field[];
}

/** The methods of the class "package.Class". */
export function methodsOf(document: ApiDocument, cls: string): readonly Method[] {
  const resolve = (schema: Schema): Schema => ({
    ...document.components?.schemas?.[schema.$ref?.replace("#/components/schemas/", "") ?? ""],
    ...schema,
  });
  return Object.entries(document.paths ?? {}).flatMap(([path, { post }]) => {
    const name = post?.["x-oaas-function"];
    if (name === undefined || post?.["x-oaas-class"] !== cls) return [];
    if (!/\/invokes\/[^/]+$/.test(path)) return [];
    const input = resolve(post.requestBody?.content?.["application/json"]?.schema ?? {});
    const fields = Object.entries(input.properties ?? {}).map(([key, schema]) =>
      fieldOf(key, resolve(schema), input.required?.includes(key) ?? false),
    );
    const hints = [
      post["x-oaas-readonly"] && "Changes nothing.",
      post["x-oaas-durable"] && "Durable: the call is retried until it ends.",
      post["x-oaas-input-problem"],
    ];
    const hint = hints.filter(Boolean).join(" ");
    return [{ name, hint, needsObject: path.includes("/objects/{"), fields }];
  });
}

function fieldOf(name: string, schema: Schema, isRequired: boolean): Field {
  const { type, minimum = -Infinity, maximum = Infinity } = schema;
  const choices = schema.enum ?? (type === "boolean" ? [true, false] : []);
  const control = choices.length > 0 ? "choice" : controlOf(type);
  const hints = [
    schema.description,
    control === "json" && `JSON ${[type ?? "value"].flat().join(" or ")}`,
    control === "number" && type,
    minimum > Number.MIN_SAFE_INTEGER && `at least ${minimum}`,
    maximum < Number.MAX_SAFE_INTEGER && `at most ${maximum}`,
    schema.default !== undefined && `default ${JSON.stringify(schema.default)}`,
  ];
  return { name, control, choices, isRequired, hint: hints.filter(Boolean).join(", ") };
}

function controlOf(type: Schema["type"]): Field["control"] {
  if (type === "string") return "text";
  return type === "number" || type === "integer" ? "number" : "json";
}

/** The validation error for the text of a field, if any. */
export function fieldErrorOf({ control, isRequired }: Field, text: string): string | undefined {
  if (control === "text") return undefined;
  if (text === "") return isRequired ? "Enter a value." : undefined;
  if (control === "number" && typeof parseJson(text) !== "number") return "Enter a number.";
  return jsonErrorOf(text);
}

/** The validation error for an optional JSON text, if any. */
export function jsonErrorOf(text: string): string | undefined {
  if (text === "" || parseJson(text) !== undefined) return undefined;
  return 'Enter JSON, such as {"count": 1} or "text" with its quotes.';
}

/** Joins the fields as text, so that long numbers keep their digits. */
export function encodeArgument(
  fields: readonly Field[],
  texts: ReadonlyMap<string, string>,
): string {
  const members = fields.flatMap(({ name, control, isRequired }) => {
    const text = texts.get(name) ?? "";
    if (text === "" && !(control === "text" && isRequired)) return [];
    return [`${JSON.stringify(name)}: ${control === "text" ? JSON.stringify(text) : text}`];
  });
  return `{${members.join(", ")}}`;
}
