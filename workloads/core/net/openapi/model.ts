// The parts of OpenAPI 3.1 (https://spec.openapis.org/oas/v3.1.0) that both documents use.

/** A JSON object: a schema, a parameter, a response or a reference to one. */
export type Part = Readonly<Record<string, unknown>>;

/** Parts by name, media type or status. */
export type Parts = Readonly<Record<string, Part>>;

/** One HTTP method of a path. */
export interface Operation {
  readonly operationId: string;
  readonly summary: string;
  readonly tags?: readonly string[];
  readonly parameters?: readonly Part[];
  readonly requestBody?: Part;
  readonly responses: Parts;
  readonly security?: readonly Part[];
  readonly [extension: `x-${string}`]: unknown;
}

/** Operations by path and lower-case HTTP method. */
export type Paths = Readonly<Record<string, Readonly<Record<string, Operation>>>>;

/** A whole document. It names no server, so its paths are those of the host that served it. */
export interface ApiDocument {
  readonly openapi: "3.1.0";
  readonly info: { readonly title: string; readonly version: string; readonly description: string };
  readonly paths: Paths;
  readonly components: Readonly<
    Record<"schemas" | "parameters" | "responses" | "securitySchemes", Parts>
  >;
}

/** `info.version`: that of the API group oaas.io. */
export const API_VERSION = "v1alpha1";

/** The only supported authentication scheme. */
export const SECURITY_SCHEMES: Parts = {
  bearer: {
    type: "http",
    scheme: "bearer",
    description: "An OIDC token, a service account token or an API key, for protected classes.",
  },
};

/**
 * Marks the bearer token as optional, because the rules of a class decide whether a caller needs
 * one.
 */
export const OPTIONAL_BEARER: readonly Part[] = [{ bearer: [] }, {}];

/** A reference to a schema of the document. */
export function schemaRef(name: string): { readonly $ref: string } {
  return { $ref: `#/components/schemas/${name}` };
}

/** The content of a JSON body. */
export function json(schema: Part): Parts {
  return { "application/json": { schema } };
}
