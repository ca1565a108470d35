// The OpenAPI document of all REST routes. It says nothing about the classes that are served.
import { CLASS_OPERATIONS } from "./class-operations.ts";
import type { ApiDocument, Operation, Part, Paths } from "./model.ts";
import { API_VERSION, json, OPTIONAL_BEARER, SECURITY_SCHEMES } from "./model.ts";
import { PARAMETERS, parameters, pathParameters } from "./parameters.ts";
import { READ_ERRORS, RESPONSES } from "./responses.ts";
import { SCHEMAS, TEXT } from "./schemas.ts";

/** The base paths of a class, each with the suffix of its operation ids. */
const BASES = {
  "/api/class/{cls}": "",
  "/api/class/{cls}/{pid}": "InPartition",
  "/api/namespaces/{ns}/class/{cls}": "InNamespace",
  "/api/namespaces/{ns}/class/{cls}/{pid}": "InNamespacePartition",
};

const DOCUMENT = {
  description: "An OpenAPI 3.1 document.",
  content: json({ type: "object", required: ["openapi", "info", "paths"] }),
};

function plain(description: string): Part {
  return { description, content: { "text/plain": { schema: TEXT } } };
}

function own(operation: Operation): Paths[string] {
  return { get: { tags: ["Gateway"], ...operation } };
}

const HEALTH = { summary: "Check that the process runs", responses: { 200: plain("It runs.") } };

const OWN_PATHS: Paths = {
  "/health": own({ operationId: "getHealth", ...HEALTH }),
  "/healthz": own({ operationId: "getHealthz", ...HEALTH }),
  "/readyz": own({
    operationId: "getReadiness",
    summary: "Check that the gateway is ready",
    responses: { 200: plain("It is ready."), 503: plain("Why it is not ready.") },
  }),
  "/api/openapi.json": own({
    operationId: "getGatewayDocument",
    summary: "Read this document",
    responses: { 200: DOCUMENT },
  }),
  "/api/namespaces/{ns}/packages/{package}/openapi.json": own({
    operationId: "getPackageDocument",
    summary: "Read the document of a package's functions",
    parameters: parameters("ns", "package"),
    responses: { 200: DOCUMENT, ...READ_ERRORS },
    security: OPTIONAL_BEARER,
  }),
};

/** The document, which is the same for every gateway of a release. */
export function renderGatewayDocument(): ApiDocument {
  const ofClasses = Object.entries(BASES).flatMap(([base, idSuffix]) => pathsAt(base, idSuffix));
  return {
    openapi: "3.1.0",
    info: {
      title: "OaaS gateway",
      version: API_VERSION,
      description: "Objects, functions and stored calls. Every GET route also answers HEAD.",
    },
    paths: { ...Object.fromEntries(ofClasses), ...OWN_PATHS },
    components: {
      schemas: SCHEMAS,
      parameters: PARAMETERS,
      responses: RESPONSES,
      securitySchemes: SECURITY_SCHEMES,
    },
  };
}

function pathsAt(base: string, idSuffix: string): readonly [string, Paths[string]][] {
  const headers = base.includes("{ns}")
    ? parameters("timeout")
    : parameters("timeout", "namespace");
  const complete = (operation: Operation, path: string, tag: string): Operation => ({
    ...operation,
    operationId: operation.operationId + idSuffix,
    tags: [tag],
    parameters: [...pathParameters(path), ...(operation.parameters ?? []), ...headers],
    security: OPTIONAL_BEARER,
  });
  return Object.entries(CLASS_OPERATIONS).flatMap(([tag, paths]) =>
    Object.entries(paths).map(([suffix, operations]): [string, Paths[string]] => {
      const path = base + suffix;
      const verbs = Object.entries(operations);
      return [
        path,
        Object.fromEntries(verbs.map(([verb, one]) => [verb, complete(one, path, tag)])),
      ];
    }),
  );
}
